#pragma once

// Follows the leader of an election, whose candidates are Locks of the kind `mutex`. It normally watches only the
// leader's znode, so other candidates do not wake it. While there is no leader, it watches the list of candidates.

#include <functional>
#include <optional>
#include <quorate/lock.hpp>
#include <string>
#include <vector>

#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

class ElectionObserver {
 public:
  // See zk::ElectionObserver::Listener. The listener may destroy the observer.
  using Listener = std::function<void(const zk::Result<std::optional<zk::Contender>>&)>;

  ElectionObserver(Session& session, std::string path, Listener listener);

 private:
  void start();
  void look();
  void follow(const std::string& leader);
  void report(const zk::Result<std::optional<zk::Contender>>& leader);

  std::string path_;
  Listener listener_;
  bool has_reported_ = false;
  std::optional<zk::Contender> reported_;
  Scope scope_;
};

}  // namespace quorate::client::recipes
