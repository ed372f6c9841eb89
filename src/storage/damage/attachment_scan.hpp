#pragma once

// AttachmentScan rereads each attached file of a running member once, past the page cache, and reports damage to the
// AttachmentKeeper. A pass may take longer than many snapshots live, so it follows the files and not the
// snapshots: it takes them in the order of their checksums, under whichever names they have by then.

#include <cstdint>
#include <optional>
#include <tuple>

#include "storage/directory/attachments.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::storage {

class AttachmentScan {
 public:
  explicit AttachmentScan(DataDirectory& directory)
      : directory_(directory), is_done_(!directory.format().has_attachments) {}

  // Reads one piece, and returns its bytes. After an error of the environment it goes on with the next file.
  Result<std::uint64_t> step();
  [[nodiscard]] bool is_done() const { return is_done_; }

 private:
  using Key = std::tuple<std::uint64_t, std::uint64_t>;  // A file's checksum and its inode.

  Result<void> open_next();
  Result<void> report(const std::string& fault);

  DataDirectory& directory_;
  bool is_done_;
  std::optional<Key> key_;  // Of the file that is being read, or was read last.
  std::string path_;
  std::optional<FileChecksum> file_;
};

}  // namespace quorate::storage
