#pragma once

// Watches that some ephemeral znodes exist and belong to one session, and reports when that ends (T-05, T-24).

#include <cstdint>
#include <functional>
#include <quorate/holding.hpp>
#include <string>
#include <vector>

#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

class Ownership {
 public:
  // Runs at most once after each successful confirm(). It may destroy this object.
  using OnLost = std::function<void(zk::Loss::Reason, const std::string& message)>;

  Ownership(Session& session, OnLost on_lost) : on_lost_(std::move(on_lost)), scope_(session) {}

  // Watches the znodes, which must have been created by one multi, and passes their czxid to `done`. If they are lost
  // before that, OnLost does not run and `done` gets no_node, session_expired, closed or auth_failed.
  void confirm(const std::vector<std::string>& paths, std::int64_t session_id, zk::Callback<std::int64_t> done);
  void stop();

 private:
  void watch(const std::string& path, bool is_first);
  void lose(const zk::Error& error);

  OnLost on_lost_;
  zk::Callback<std::int64_t> done_;  // The callback of confirm(), until all znodes are confirmed.
  std::int64_t session_id_ = 0;
  std::int64_t czxid_ = 0;
  std::size_t unconfirmed_ = 0;
  Scope scope_;
};

}  // namespace quorate::client::recipes
