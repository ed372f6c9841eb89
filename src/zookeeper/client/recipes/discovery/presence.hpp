#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "zookeeper/client/recipes/common/readiness.hpp"
#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::GroupMember and service registration. It keeps one ephemeral znode in place, and creates
// it again after a deletion (T-24) or in a new session. The znode is ours only if the current session owns it (T-05).
class Presence {
 public:
  // See zk::MembershipListener. The listener must not destroy this object.
  using Listener = std::move_only_function<void(const zk::Result<void>&)>;

  Presence(Session& session, const std::string& group, const std::string& id, std::string data, Listener listener);
  Presence(const Presence&) = delete;
  Presence& operator=(const Presence&) = delete;
  ~Presence() { leave({}); }

  // Ready while the znode is in place.
  [[nodiscard]] Readiness& readiness() { return readiness_; }
  void set_data(std::string data);
  // Deletes the znode. The deletion is retried until it succeeds or the session ends, even after this object is
  // destroyed (T-03).
  void leave(zk::Callback<void> done);

 private:
  void create();
  void verify();
  void on_verified(const std::optional<zk::Stat>& stat);
  void on_state(const zk::StateChange& change);
  void on_error(const zk::Error& error);
  void report_loss(const std::string& why);
  void stop(const zk::Error& why);

  std::string path_;
  std::string data_;
  bool is_data_stored_ = false;
  bool may_exist_ = false;
  Listener listener_;
  Readiness readiness_;
  Handle silence_{};
  Scope life_;
  Retrying attempt_;
};

}  // namespace quorate::client::recipes
