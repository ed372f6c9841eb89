#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "client/scope.hpp"

namespace quorate::client::recipes {

// A TreeCache's place in the server's history, so that after a reconnect it reloads only what has changed (H-603).
//
// A server sends the watch events of a change before any reply that lies beyond it. So while the cache's watch is in
// force and its copy is verified, the end of the history is a position before which the cache has missed nothing.
class CacheCursor {
 public:
  using Paths = std::set<std::string>;

  // `is_verified` tells whether the cache has compared all that it holds with the server since the last reconnect.
  CacheCursor(Session& session, std::string root, std::function<bool()> is_verified)
      : root_(std::move(root)), is_verified_(std::move(is_verified)), scope_(session) {}

  // The watch is in force again. `done` gets the paths whose data, ACL or children have changed since the position. It
  // gets nullopt, perhaps at once, if that cannot be told or they are more than `paths_max`: on ZooKeeper, an older
  // Quorate or another cluster, at a gap, or if a change is withheld.
  void resume(std::size_t paths_max, std::move_only_function<void(std::optional<Paths>)> done);
  // The watch may miss events from now on. It drops the callback of resume().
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
