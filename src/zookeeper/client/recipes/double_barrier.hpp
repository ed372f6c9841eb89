#pragma once

// One member of Curator's double barrier. Members are ephemeral children of the barrier's znode P. A member that sees
// enough of them creates P/ready. On leaving, the member with the lowest name waits for the highest and leaves last,
// and the others wait for the lowest.
//
// Two additions make the path safe to reuse (T-18). First, creating `ready` raises the version of P. Joining and
// deleting `ready` both check that version, so a slow member cannot affect a later round. Second, a member identifies
// its round by the czxid of `ready`, so it never waits for the members of the next round.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "zookeeper/client/recipes/common/ownership.hpp"
#include "zookeeper/client/recipes/common/retrier.hpp"

namespace quorate::client::recipes {

// Implements zk::DoubleBarrier. invalid_state and bad_arguments are reported synchronously.
class DoubleBarrier {
 public:
  DoubleBarrier(Session& session, std::string path, std::uint32_t members,
                std::function<void(const zk::Error&)> on_lost = {});
  ~DoubleBarrier() { withdraw(); }

  void enter(zk::Callback<void> done);
  void leave(zk::Callback<void> done);
  // Ends a pending enter() or leave() with this error, at once. Does nothing if there is none.
  void give_up(const zk::Error& error);

 private:
  enum class Phase : std::uint8_t { outside, entering, inside, lost, leaving };

  void start();
  void look_to_enter();
  void examine_to_enter(const zk::Children& listed);
  void wait_for_ready();
  void entered(std::int64_t round);
  void look_to_leave();
  void examine_to_leave(const zk::Children& listed);
  void wait_for_member(const std::string& name);
  void write(std::vector<zk::Op> operations);
  void look();
  void fail(const zk::Error& error);
  void finish(zk::Result<void> result);
  void withdraw();
  [[nodiscard]] Retrier calls() { return Retrier(scope_, phase_ == Phase::entering ? session_id_ : 0); }

  std::string path_;
  std::string ready_;
  std::uint32_t members_;
  std::function<void(const zk::Error&)> on_lost_;

  Phase phase_ = Phase::outside;
  zk::Callback<void> done_;
  std::int64_t session_id_ = 0;
  std::string name_;         // The name of this member's znode. Empty if the znode cannot exist.
  std::int64_t round_ = 0;   // The zxid that created `ready`.
  std::uint32_t tries_ = 0;  // The number of writes whose reply was lost, for the backoff.
  Ownership ownership_;
  Scope scope_;
};

}  // namespace quorate::client::recipes
