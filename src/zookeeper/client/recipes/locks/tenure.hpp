#pragma once

// A Tenure tracks a grant until it is released or lost. Locks, semaphores, elections and queue claims all use it. The
// grant is valid while the holder owns its znodes (Ownership) and its deadline has not passed (HolderDeadline).

#include <cstdint>
#include <functional>
#include <optional>
#include <quorate/holding.hpp>
#include <string>
#include <vector>

#include "zookeeper/client/recipes/common/ownership.hpp"
#include "zookeeper/client/recipes/locks/holder_deadline.hpp"

namespace quorate::client::recipes {

// Hold, HoldLoss and HoldEvents are the internal forms of zk::Grant, zk::Loss and zk::HolderCallbacks. They use the
// session's clock.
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

// Each callback may be empty, and may release the hold. Only `on_lost` may destroy the recipe.
struct HoldEvents {
  std::function<void(const DeadlineTimes&)> on_deadline{};
  std::function<void(const HoldLoss&)> on_lost{};
  std::function<void(const std::string&)> on_warning{};
};

class Tenure {
 public:
  Tenure(Session& session, HoldEvents events);

  // Watches the znodes, the first of which becomes Hold::path, and syncs to get the first deadline. The sync also makes
  // the previous holder's writes visible (T-11). Fails with no_node if a znode is gone, or with the error that ended
  // the session.
  void begin(const std::vector<std::string>& paths, std::int64_t session_id, zk::Callback<Hold> done);
  // Ends the tenure, after which no callback runs. The caller must delete the znodes.
  void end();
  // nullopt before the grant, and after its end or loss.
  [[nodiscard]] std::optional<Hold> held() const;

 private:
  void sync();
  void grant_if_ready();
  void fail(const zk::Error& error);
  void lose(zk::Loss::Reason reason, const std::string& message);

  std::function<void(const HoldLoss&)> on_lost_;
  zk::Callback<Hold> done_;  // The callback of begin(), until the grant.
  Hold hold_;
  std::optional<MonoTime> synced_;
  bool is_held_ = false;
  Ownership ownership_;
  HolderDeadline deadline_;
  Scope scope_;
};

}  // namespace quorate::client::recipes
