#pragma once

// PartialFile is the name under which a backup is written until it is verified. The file is removed when the object is
// destroyed or a signal stops the process. After SIGKILL or a power failure, the next backup into that folder removes
// it.

#include <array>
#include <csignal>
#include <memory>
#include <string>
#include <utility>

#include "replicated_log/storage/disk.hpp"

namespace quorate::cli::backup {

// A process has at most one instance.
class PartialFile {
 public:
  // `target` is the absolute path of the backup.
  PartialFile(storage::Disk& disk, const std::string& target);
  ~PartialFile();
  PartialFile(const PartialFile&) = delete;
  PartialFile& operator=(const PartialFile&) = delete;

  // Creates the file. It is locked while it is open, which tells other backups that it is in use.
  Result<std::unique_ptr<storage::File>> open();
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  void remove_abandoned() const;

  storage::Disk& disk_;
  const std::string path_;
  std::array<std::pair<int, struct sigaction>, 4> signals_{{{SIGINT, {}}, {SIGTERM, {}}, {SIGHUP, {}}, {SIGQUIT, {}}}};
};

}  // namespace quorate::cli::backup
