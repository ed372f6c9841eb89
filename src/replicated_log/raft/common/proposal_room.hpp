#pragma once

#include <algorithm>
#include <cstddef>

#include "replicated_log/raft/common/entry.hpp"

namespace quorate::raft {

// How many more commands a leader would accept now. The host uses it to fill a batch. See ProposalLimit.
class ProposalRoom {
 public:
  ProposalRoom() = default;  // Nothing fits.
  // `tail_is_empty` says that nothing is uncommitted, in which case one command of any size fits.
  ProposalRoom(std::size_t bytes, std::size_t entries, bool tail_is_empty)
      : bytes_(bytes), entries_(entries), takes_any_(tail_is_empty) {}

  // Counts the command and returns true if it fits.
  bool take(std::size_t command_bytes) {
    const std::size_t cost = sizeof(Entry) + command_bytes;
    if (!takes_any_ && (entries_ == 0 || cost > bytes_)) {
      return false;
    }
    takes_any_ = false;
    bytes_ -= std::min(bytes_, cost);
    entries_ -= std::min<std::size_t>(entries_, 1);
    return true;
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  std::size_t bytes_ = 0;
  std::size_t entries_ = 0;
  bool takes_any_ = false;
};

}  // namespace quorate::raft
