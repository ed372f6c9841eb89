#pragma once

// Deletes the ephemeral znodes that a recipe no longer needs. One that stayed would block others for as long as its
// session lives, so this goes on in the session's background until they are gone or the session is over (T-03).

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "client/recipes/common/retrier.hpp"

namespace quorate::client::recipes {

struct Removal {
  using Paths = std::vector<std::string>;

  std::int64_t session_id = 0;  // Their owner.
  // Deleted in one multi. Empty if it is not known what exists, as after a create without a reply.
  Paths paths{};
  // Says which of them exist. It runs after a sync (T-11) if `paths` is empty or the multi failed (T-24). It must not
  // refer to the recipe, which may be gone.
  std::function<void(const Retrier&, zk::Callback<Paths>)> find{};
  // A parent to delete afterwards if it is empty, so that its counter starts anew (T-08).
  std::string worn_parent{};
};

// `done` may be empty, and may run after the caller is destroyed. Errors: no_auth, auth_failed, reply_too_large.
void remove_in_background(Session& session, Removal removal, zk::Callback<void> done = {});

// Reports success in the same way, for a recipe that has nothing to delete.
void remove_nothing(Session& session, zk::Callback<void> done);

// A Removal::find for the children of `parent` whose names start with `prefix`, which is unique to one attempt.
[[nodiscard]] decltype(Removal::find) find_by_prefix(std::string parent, std::string prefix);

}  // namespace quorate::client::recipes
