#include "replicated_log/storage/disk_error.hpp"

#include <cerrno>

namespace quorate::storage {

ErrorCode code_of_errno(int number) {
  switch (number) {
    case EIO:
    case ENODATA:  // Direct I/O has met a medium error.
    case EILSEQ:   // The block layer's integrity check has failed.
    case EBADMSG:  // A checksum of ext4 or XFS has failed.
    case EBADE:    // A checksum of ZFS has failed.
    case EUCLEAN:
      return ErrorCode::io;
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
      return ErrorCode::no_space;
    case ENOENT:
      return ErrorCode::not_found;
    case EEXIST:
    case EXDEV:
      return ErrorCode::invalid;
    default:
      return ErrorCode::busy;
  }
}

bool is_environmental(const Error& error) {
  return error.code == ErrorCode::busy || error.code == ErrorCode::no_space;
}

bool is_unreadable(const Error& error) {
  return error.code == ErrorCode::io;
}

bool is_damage(const Error& error) {
  return error.code == ErrorCode::corrupt || error.code == ErrorCode::invalid || is_unreadable(error);
}

}  // namespace quorate::storage
