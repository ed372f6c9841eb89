#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "zookeeper/tree/tree.hpp"

namespace quorate::server {

// PublishedAccess gives the HTTP thread a copy of the operators and revocations, because it checks a login before it
// asks the main loop for anything. Paths are checked on the main loop, against the tree itself.
class PublishedAccess {
 public:
  using Logins = std::shared_ptr<const tree::AccessTable>;

  PublishedAccess();

  // Any thread may call these two. The pointer is never null, and changes only when the rules in it do.
  [[nodiscard]] Logins logins() const;
  [[nodiscard]] bool has_guards() const;

  // The main loop calls this in every turn. It is cheap unless operators or revocations have changed.
  void publish(const tree::AccessTable& rules);
  // `listener` gets each new copy, on the main loop. Set it before that runs.
  void on_change(std::function<void(const Logins&)> listener) { listener_ = std::move(listener); }

 private:
  mutable std::mutex mutex_;  // Only the main loop writes, so it reads without the lock.
  Logins logins_;
  bool has_guards_ = false;
  std::function<void(const Logins&)> listener_;
};

}  // namespace quorate::server
