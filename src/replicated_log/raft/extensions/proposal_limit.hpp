#pragma once

#include <cstddef>
#include <span>

#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/proposal_room.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Bounds the uncommitted commands in a leader's log.
//
// A leader that cannot reach a quorum would otherwise fill its memory with proposals. A proposal over the limit is
// refused before it gets an index, so the caller knows that it will never be committed.
class ProposalLimit {
 public:
  explicit ProposalLimit(State& state) : state_(state) {}

  // Call this on becoming the leader. It counts the uncommitted commands that earlier leaders left in the log.
  // Otherwise each of a series of short-lived leaders could add the full limit again.
  void begin();
  void end();

  // Counts the commands and returns true if they fit. If nothing is uncommitted, a proposal of any size fits.
  [[nodiscard]] bool take(std::span<const Blob> commands);
  // Stops counting the commands up to `index`. Call this before the commit index advances to it.
  void release_up_to(Index index);

  [[nodiscard]] ProposalRoom room() const;
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] bool is_empty() const { return entries_ == 0 && bytes_ == 0; }

 private:
  PartRef<State> state_;
  std::size_t bytes_ = 0;
  std::size_t entries_ = 0;
};

}  // namespace quorate::raft
