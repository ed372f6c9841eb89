#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

// A TreeCache's position in the server's history, so that after a reconnect it reloads only what has changed (H-603).
//
// A server sends the watch events of a change before any reply that reflects the change. So while the cache's watch is
// set and its contents are verified, the cache has seen everything up to the end of the history that the server
// reports.
class CacheCursor {
 public:
  using Paths = std::set<std::string>;

  // `is_verified` tells whether the cache has compared all that it holds with the server since the last reconnect.
  CacheCursor(Session& session, std::string root, std::function<bool()> is_verified)
      : root_(std::move(root)), is_verified_(std::move(is_verified)), scope_(session) {}

  // Call when the watch is set again. `done` gets the paths whose data, ACL or children have changed since the saved
  // position. It gets nullopt, possibly synchronously, if there are more than `paths_max` or the changes are unknown.
  // They are unknown on ZooKeeper or another cluster, at a gap in the history, or if the server
  // withholds a change.
  void resume(std::size_t paths_max, std::move_only_function<void(std::optional<Paths>)> done);
  // Call when the watch may start to miss events. Drops the callback of resume().
  void suspend() { scope_.reset(); }

 private:
  void catch_up(const zk::Position& from);
  void finish(bool is_complete);
  void advance();

  std::string root_;
  std::function<bool()> is_verified_;
  std::optional<zk::Position> position_;
  std::string cluster_id_;
  Paths changed_;
  std::size_t paths_max_ = 0;
  std::move_only_function<void(std::optional<Paths>)> done_;
  Scope scope_;
};

}  // namespace quorate::client::recipes
