#pragma once

// AttachmentScan rereads each snapshot attachment of a running member once, bypassing the page cache, and reports
// damage to the AttachmentKeeper. Snapshots may come and go during a scan, which changes the attachments'
// names. The scan therefore visits the files in the order of their checksums, and looks up the current name of each.

#include <cstdint>
#include <optional>
#include <tuple>

#include "replicated_log/storage/directory/attachments.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::storage {

class AttachmentScan {
 public:
  explicit AttachmentScan(DataDirectory& directory)
      : directory_(directory), is_done_(!directory.format().has_attachments) {}

  // Reads the next piece of a file, and returns the number of bytes read. After an environmental error, the next call
  // continues with the next file.
  Result<std::uint64_t> step();
  [[nodiscard]] bool is_done() const { return is_done_; }

 private:
  using Key = std::tuple<std::uint64_t, std::uint64_t>;  // A file's checksum and its inode.

  Result<void> open_next();
  Result<void> report(const std::string& fault);

  DataDirectory& directory_;
  bool is_done_;
  std::optional<Key> key_;  // The file that is being read, or was read last.
  std::string path_;
  std::optional<FileChecksum> file_;
};

}  // namespace quorate::storage
