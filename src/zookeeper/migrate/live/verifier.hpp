#pragma once

// Verifier compares Quorate's whole tree with a fresh snapshot from ZooKeeper, at the same zxid (M-206).
//
// It stops applying ZooKeeper's transactions before it requests the snapshot, so that the snapshot cannot be older than
// the tree. It then applies transactions up to the snapshot's zxid, compares the two in small steps, and resumes. The
// Follower keeps receiving and queueing transactions throughout.

#include <cstdint>
#include <memory>
#include <optional>

#include "support/base/result.hpp"
#include "zookeeper/migrate/live/follower.hpp"

namespace quorate::migrate {

class Verifier {
 public:
  // The follower must be up to date (see Follower::current_epoch()).
  Verifier(const FollowSettings& settings, replica::Replica& replica, Follower& follower, const LinkOpener& open);
  ~Verifier() { follower_.hold_at(std::nullopt); }

  // Call it in every event loop iteration. Returns true once the result has been applied to the replicated state, or an
  // error if the comparison could not be made.
  Result<bool> turn();
  // Returns whether the next turn() has work to do without further input.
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
