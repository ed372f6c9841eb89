#pragma once

// Helpers for the public lock, barrier and queue classes: conversions to the public types, and calls that need no state
// machine of their own.

#include <memory>
#include <optional>
#include <quorate/holding.hpp>
#include <string>
#include <utility>

#include "zookeeper/client/recipes/locks/tenure.hpp"
#include "zookeeper/client/runtime.hpp"

namespace quorate::client {

[[nodiscard]] zk::Grant to_grant(const recipes::Hold& hold);
// Returns nullopt if nothing is held, or if the hold's deadline has already passed.
[[nodiscard]] std::optional<zk::Grant> to_live_grant(const std::optional<recipes::Hold>& hold);
// Returns event handlers that run the user's callbacks on the callback thread.
[[nodiscard]] recipes::HoldEvents to_hold_events(zk::HolderCallbacks callbacks, const Deliverer& deliver);

// Returns an error with the message "PATH: timed out waiting for WHAT".
[[nodiscard]] zk::Error wait_timed_out(const std::string& path, std::string_view what,
                                       zk::Outcome outcome = zk::Outcome::not_executed);

// Runs `start(scope, finish)` with a scope that lasts for this call, and blocks as Runtime::wait() does.
template <class T, class Start>
zk::Result<T> wait_in_scope(Runtime& runtime, zk::Duration timeout, const zk::Error& on_timeout, Start start) {
  std::unique_ptr<Scope> scope;
  Finish<T> finish;
  zk::Result<T> result = runtime.wait<T>(
      timeout,
      [&](Session& session, Finish<T> given) {
        scope = std::make_unique<Scope>(session);
        finish = given;
        start(*scope, std::move(given));
      },
      [&](Session&) {
        finish(std::unexpected(on_timeout));
        scope.reset();
      });
  (void)runtime.run([&](Session&) {
    scope.reset();
    finish = {};
  });
  return result;
}

}  // namespace quorate::client
