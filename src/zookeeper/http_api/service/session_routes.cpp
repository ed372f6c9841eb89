#include <fmt/format.h>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/http_api/service/service.hpp"
#include "zookeeper/http_api/sessions/lock_calls.hpp"
#include "zookeeper/http_api/sessions/removal_call.hpp"
#include "zookeeper/http_api/sessions/session_calls.hpp"
#include "zookeeper/http_api/sessions/transaction_call.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::http_api {

namespace {

// The functions that read parameters refuse the call and return nullopt if those are wrong.

std::optional<std::string> data_parameter(const ApiCall& call, bool is_required) {
  const std::optional<std::string_view> text = call.parameter("data");
  const std::optional<std::string_view> hex = call.parameter("data_hex");
  if ((text && hex) || (is_required && !text && !hex)) {
    call.fail(400, "BadArguments", "Give either data or data_hex.");
    return std::nullopt;
  }
  std::optional<std::string> data = hex ? hex_to_bytes(*hex) : std::string(text.value_or(""));
  if (!data) {
    call.fail(400, "BadArguments", "data_hex must be an even number of hexadecimal digits.");
  }
  return data;
}

std::optional<SessionToken> session_parameter(const ApiCall& call) {
  const auto token = decode_session_token(call.parameter("session").value_or(""), call.caller());
  if (!token) {
    call.fail(token.error());
    return std::nullopt;
  }
  return *token;
}

zk::CreateOptions create_options_of(const ApiCall& call) {
  using enum zk::CreateMode;
  const auto mode = call.parameter("mode");
  zk::CreateOptions how{.mode = mode == "sequential"             ? persistent_sequential
                                : mode == "container"            ? container
                                : mode == "ephemeral"            ? ephemeral
                                : mode == "ephemeral_sequential" ? ephemeral_sequential
                                                                 : persistent};
  how.acl = chosen_acl(call);
  return how;
}

std::optional<zk::Op> operation_parameters(const ApiCall& call, std::string_view verb, bool has_session) {
  const std::optional<std::string> path = call.path();
  std::optional<std::string> data = data_parameter(call, verb == "set");
  if (!path || !data) {
    return std::nullopt;
  }
  const auto refuse = [&](std::string_view why) {
    call.fail(400, "BadArguments", fmt::format("{} {}.", *path, why));
    return std::nullopt;
  };
  const auto version = static_cast<std::int32_t>(call.integer("version", zk::any_version));
  if (call.parameter("mode").value_or("").starts_with("ephemeral") && !has_session) {
    return refuse("is to be ephemeral, so the request needs a session from POST session/open");
  }
  if (verb == "create") {
    return zk::Op::create(*path, std::move(*data), create_options_of(call));
  }
  if (verb == "set") {
    return zk::Op::set(*path, std::move(*data), version);
  }
  if (call.parameter("data") || call.parameter("data_hex")) {
    return refuse("has data, which only create and set take. To check a value, pass its version and czxid");
  }
  if (verb == "delete" && tree::is_protected(*path)) {
    return refuse("belongs to the server and cannot be deleted");
  }
  if (verb == "absent" && (call.parameter("version") || call.parameter("czxid"))) {
    return refuse("is to be absent, so it can have no version and no czxid");
  }
  return verb != "delete" ? zk::Op::check(*path, version) : zk::Op::remove(*path, version);
}

// `verb` is empty for a transaction, whose operations name their own.
void submit_writes(Gateway& gateway, const ApiCall& call, std::string_view verb) {
  const bool has_session = call.parameter("session").has_value();
  const std::optional<SessionToken> token = has_session ? session_parameter(call) : std::nullopt;
  if (has_session && !token) {
    return;
  }
  std::vector<TransactionCall::Step> steps;
  for (const ApiCall& item : verb.empty() ? call.items() : std::vector{call}) {
    const std::string op(item.parameter("op").value_or(verb));
    std::optional<zk::Op> operation = operation_parameters(item, op, has_session);
    if (!operation) {
      return;
    }
    steps.push_back({.verb = op, .operation = std::move(*operation), .czxid = item.integer("czxid", -1)});
  }
  const std::string_view name = verb.empty() ? "txn" : verb == "set" ? "setData" : verb;
  gateway.submit(std::make_shared<TransactionCall>(gateway.host(), call, token, name, std::move(steps)));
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
  routes.emplace("znode/set", [&gateway](const ApiCall& call) { submit_writes(gateway, call, "set"); });
  routes.emplace("znode/delete",
                 [&gateway, deletes = std::make_shared<CallTurns>(gateway.host())](const ApiCall& call) {
                   if (call.integer("descendants") == 0 && !call.parameter("unchanged_since")) {
                     submit_writes(gateway, call, "delete");
                   } else if (const std::optional<zk::Op> operation = operation_parameters(call, "delete", false)) {
                     gateway.submit(std::make_shared<RemovalCall>(gateway.host(), call, operation->path), *deletes);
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
