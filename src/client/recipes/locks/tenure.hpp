#pragma once

// The time from a grant to its release or loss, the same for locks, semaphores, elections and queue claims. The right
// lasts while the holder owns its znodes (Ownership) and its deadline has not passed (HolderDeadline).

#include <cstdint>
#include <functional>
#include <optional>
#include <quorate/holding.hpp>
#include <string>
#include <vector>

#include "client/recipes/common/ownership.hpp"
#include "client/recipes/locks/holder_deadline.hpp"

namespace quorate::client::recipes {

// zk::Grant, zk::Loss and zk::HolderCallbacks in the session's time.
struct Hold {
  std::int64_t fence = 0;
  std::string path{};
  std::int64_t session_id = 0;
  DeadlineTimes deadline{};
};

struct HoldLoss {
  zk::Loss::Reason reason = zk::Loss::Reason::deadline;
  std::string message{};
  DeadlineTimes deadline{};
};

// Each may be empty and may release. Only `on_lost` may destroy the recipe.
struct HoldEvents {
  std::function<void(const DeadlineTimes&)> on_deadline{};
  std::function<void(const HoldLoss&)> on_lost{};
  std::function<void(const std::string&)> on_warning{};
};

class Tenure {
 public:
  Tenure(Session& session, HoldEvents events);

  // Watches the znodes, of which the first becomes Hold::path, and gets the first deadline. Its sync also makes the
  // last holder's writes visible (T-11). Errors: no_node (one of them is gone), and those that end a session.
  void begin(const std::vector<std::string>& paths, std::int64_t session_id, zk::Callback<Hold> done);
  // No callback runs afterwards. The znodes are the caller's to delete.
  void end();
  // nullopt before the grant, and after its end or loss.
  [[nodiscard]] std::optional<Hold> held() const;

 private:
  void sync();
  void grant_if_ready();
  void fail(const zk::Error& error);
  void lose(zk::Loss::Reason reason, const std::string& message);

  std::function<void(const HoldLoss&)> on_lost_;
  zk::Callback<Hold> done_;  // Until the grant.
  Hold hold_;
  std::optional<MonoTime> synced_;
  bool is_held_ = false;
  Ownership ownership_;
  HolderDeadline deadline_;
  Scope scope_;
};

}  // namespace quorate::client::recipes
