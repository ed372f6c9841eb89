#pragma once

// Deletes the ephemeral znodes that a recipe no longer needs. A leftover znode would block other clients for as long as
// its session lives, so the deletion is retried in the background until it succeeds or the session ends (T-03).

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "zookeeper/client/recipes/common/retrier.hpp"

namespace quorate::client::recipes {

struct Removal {
  using Paths = std::vector<std::string>;

  std::int64_t session_id = 0;  // The session that owns the znodes.
  // The znodes to delete, in one multi. Empty if they are unknown, for example after the reply to a create was lost.
  Paths paths{};
  // Finds the znodes that still have to be deleted. It runs after a sync (T-11) if `paths` is empty or the multi failed
  // (T-24). It must not refer to the recipe, which may have been destroyed.
  std::function<void(const Retrier&, zk::Callback<Paths>)> find{};
  // A parent whose sequence counter is to be reset afterwards, if it is empty (T-08).
  std::string worn_parent{};
};

// `done` may be empty, and may run after the caller is destroyed. Errors: no_auth, auth_failed, reply_too_large.
void remove_in_background(Session& session, Removal removal, zk::Callback<void> done = {});

// Reports success asynchronously, like remove_in_background(), for a recipe that has nothing to delete.
void remove_nothing(Session& session, zk::Callback<void> done);

// A Removal::find for the children of `parent` whose names start with `prefix`, which is unique to one attempt.
[[nodiscard]] decltype(Removal::find) find_by_prefix(std::string parent, std::string prefix);

}  // namespace quorate::client::recipes
