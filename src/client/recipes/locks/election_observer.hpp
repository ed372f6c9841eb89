#pragma once

// Follows the leader of an election, whose candidates are Locks of the kind `mutex`. It watches the leader's znode, and
// the list of candidates only while that is empty, so candidates that come and go behind the leader do not wake it.

#include <functional>
#include <optional>
#include <quorate/lock.hpp>
#include <string>
#include <vector>

#include "client/scope.hpp"

namespace quorate::client::recipes {

class ElectionObserver {
 public:
  // As zk::ElectionObserver::Listener. It may destroy the observer.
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
