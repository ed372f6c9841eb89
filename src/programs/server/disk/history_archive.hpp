#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"

namespace quorate::server {

// Reads the journal of a running server piece by piece, as a tar archive with the folder `history`. Each file is taken
// at the length that it has when its turn comes, so the last one may end in a torn block, as after a crash.
class HistoryArchive {
 public:
  // A directory that does not exist gives an empty archive.
  static Result<HistoryArchive> open(const std::string& directory);

  // Returns an empty string after the last piece.
  Result<std::string> next_piece();

 private:
  Result<std::string> next_header();

  std::string directory_;
  std::vector<std::string> names_;  // The files that are left, the next one last.
  std::unique_ptr<storage::File> file_;
  std::uint64_t bytes_ = 0;
  std::uint64_t sent_ = 0;
  bool has_ended_ = false;
};

}  // namespace quorate::server
