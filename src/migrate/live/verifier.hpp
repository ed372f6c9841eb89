#pragma once

// Verifier compares the whole copy with a second snapshot of ZooKeeper, at one zxid (M-206).
//
// It holds the copy before it asks for the snapshot, so the snapshot cannot be older. It then lets the copy advance to
// the snapshot's zxid, compares the two in slices, and releases the copy. The follower's link is read all the while.

#include <cstdint>
#include <memory>
#include <optional>

#include "base/result.hpp"
#include "migrate/live/follower.hpp"

namespace quorate::migrate {

class Verifier {
 public:
  // The follower must be current.
  Verifier(const FollowSettings& settings, replica::Replica& replica, Follower& follower, const LinkOpener& open);
  ~Verifier() { follower_.hold_at(std::nullopt); }
  Verifier(const Verifier&) = delete;
  Verifier& operator=(const Verifier&) = delete;

  // Call it every turn, until it returns true or an error. True: the result has been applied to the replicated state.
  // An error means that nothing could be compared.
  Result<bool> turn();
  // Whether the next turn has work to do without further input.
  [[nodiscard]] bool has_work() const { return has_work_; }

 private:
  Result<void> await_snapshot();
  Result<void> compare();

  replica::Replica& replica_;
  Follower& follower_;
  const std::optional<std::uint32_t> epoch_;
  std::unique_ptr<Link> link_;
  std::shared_ptr<SourceCopy> copy_;
  bool has_work_ = false;
  bool has_result_ = false;
};

}  // namespace quorate::migrate
