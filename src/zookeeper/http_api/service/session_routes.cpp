#include <expected>
#include <utility>

#include "zookeeper/http_api/service/service.hpp"
#include "zookeeper/http_api/sessions/lock_calls.hpp"
#include "zookeeper/http_api/sessions/removal_call.hpp"
#include "zookeeper/http_api/sessions/session_calls.hpp"
#include "zookeeper/http_api/sessions/transaction_call.hpp"

namespace quorate::http_api {

namespace {

// Refuses the call and returns nullopt if the token is wrong.
std::optional<SessionToken> session_parameter(const ApiCall& call) {
  const auto token = decode_session_token(call.parameter("session").value_or(""), call.caller());
  if (!token) {
    call.fail(token.error());
    return std::nullopt;
  }
  return *token;
}

// `verb` is empty for a transaction, whose operations name their own.
void submit_writes(Gateway& gateway, const ApiCall& call, std::string_view verb) {
  const bool has_session = call.parameter("session").has_value();
  const std::optional<SessionToken> token = has_session ? session_parameter(call) : std::nullopt;
  if (has_session && !token) {
    return;
  }
  if (std::expected<Transaction, HttpRefusal> wanted = read_transaction(call, verb)) {
    gateway.submit(std::make_shared<TransactionCall>(gateway.host(), call, token, std::move(*wanted)));
  } else {
    call.fail(wanted.error());
  }
}

void submit_removal(Gateway& gateway, CallTurns& turns, const ApiCall& call) {
  if (const std::expected<Transaction, HttpRefusal> wanted = read_transaction(call, "delete"); !wanted) {
    call.fail(wanted.error());
  } else if (call.parameter("session")) {
    call.fail(400, "BadArguments", "The delete of a subtree takes many writes, so it cannot be made in a session.");
  } else {
    gateway.submit(std::make_shared<RemovalCall>(gateway.host(), call, call.text("path")), turns);
  }
}

// A request that finds no slot to wait in may still take a free lock or join the queue. Each of those in progress holds
// a copy of `surplus`. They get only half of the remaining connections, so that the holder's keep-alives get through.
void submit_acquire(Gateway& gateway, FeedWaiters& waiters, const FeedWaiters::Token& surplus, const ApiCall& call) {
  const auto token = session_parameter(call);
  const auto path = call.path();
  if (!token || !path) {
    return;
  }
  if (const zk::Result<void> checked = client::recipes::check_recipe_path(*path); !checked) {
    call.fail(400, "BadArguments", as_sentence(checked.error().message));
    return;
  }
  const Settings& settings = gateway.host().settings();
  const FeedWaiters::Token slot = waiters.take_place();
  if (!slot && std::cmp_greater(surplus.use_count(), (settings.requests_max - settings.waiting_max) / 2)) {
    call.fail(503, "Busy",
              "Too many requests for locks are in progress at this server. A session that has a place in the queue "
              "keeps it, so ask again later, or ask another server.");
    return;
  }
  gateway.submit(std::make_shared<AcquireCall>(gateway.host(), call, *token, *path, waiters, slot ? slot : surplus,
                                               slot != nullptr));
}

void add_write_routes(Handlers& routes, Gateway& gateway) {
  routes.emplace("txn", [&gateway](const ApiCall& call) { submit_writes(gateway, call, ""); });
  routes.emplace("znode/create", [&gateway](const ApiCall& call) { submit_writes(gateway, call, "create"); });
  routes.emplace("znode/set", [&gateway](const ApiCall& call) {
    submit_writes(gateway, call, call.flag("create") ? "put" : "set");
  });
  routes.emplace("znode/delete",
                 [&gateway, deletes = std::make_shared<CallTurns>(gateway.host())](const ApiCall& call) {
                   if (call.integer("descendants") == 0 && !call.parameter("unchanged_since")) {
                     submit_writes(gateway, call, "delete");
                   } else {
                     submit_removal(gateway, *deletes, call);
                   }
                 });
}

}  // namespace

void add_session_routes(Handlers& routes, Gateway& gateway, FeedWaiters& waiters) {
  using Subject = GatewayCall::Subject;
  add_write_routes(routes, gateway);
  routes.emplace("session/open", [&gateway](const ApiCall& call) {
    const SessionToken wanted{.timeout_ms = static_cast<std::int32_t>(call.integer("timeout_ms"))};
    gateway.submit(std::make_shared<LeaseCall>(gateway.host(), call, wanted, Subject{.operation = "openSession"}));
  });
  routes.emplace("session/keepalive", [&gateway](const ApiCall& call) {
    if (const auto token = session_parameter(call)) {
      gateway.submit(std::make_shared<LeaseCall>(gateway.host(), call, token, Subject{}));
    }
  });
  routes.emplace("session/close", [&gateway](const ApiCall& call) {
    if (const auto token = session_parameter(call)) {
      gateway.submit(std::make_shared<CloseCall>(gateway.host(), call, token, Subject{.operation = "closeSession"}));
    }
  });
  routes.emplace("lock/acquire", [&gateway, &waiters, surplus = FeedWaiters::Token(std::make_shared<char>())](
                                     const ApiCall& call) { submit_acquire(gateway, waiters, surplus, call); });
  routes.emplace("lock/release", [&gateway](const ApiCall& call) {
    const auto token = session_parameter(call);
    const auto key = call.path("key");
    if (key && !key->contains(client::recipes::lock_mark)) {
      call.fail(400, "BadArguments", "The parameter 'key' must be the key in the answer of POST lock/acquire.");
    } else if (token && key) {
      gateway.submit(std::make_shared<ReleaseCall>(gateway.host(), call, token,
                                                   Subject{.operation = "releaseLock", .path = *key}));
    }
  });
}

}  // namespace quorate::http_api
