#include <fmt/format.h>
#include <string_view>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/http_api/sessions/transaction.hpp"
#include "zookeeper/http_api/sessions/write_checks.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::http_api {

namespace {

std::unexpected<HttpRefusal> bad_arguments(std::string message) {
  return std::unexpected(HttpRefusal{400, "BadArguments", std::move(message)});
}

std::expected<std::string, HttpRefusal> data_parameter(const ApiCall& call, bool is_required) {
  const std::optional<std::string_view> text = call.parameter("data");
  const std::optional<std::string_view> hex = call.parameter("data_hex");
  if ((text && hex) || (is_required && !text && !hex)) {
    return bad_arguments("Give either data or data_hex.");
  }
  std::optional<std::string> data = hex ? hex_to_bytes(*hex) : std::string(text.value_or(""));
  if (!data) {
    return bad_arguments("data_hex must be an even number of hexadecimal digits.");
  }
  return std::move(*data);
}

zk::CreateOptions create_options_of(const ApiCall& call) {
  using enum zk::CreateMode;
  const auto mode = call.parameter("mode");
  const zk::Duration ttl(call.integer("ttl_ms"));
  const bool has_ttl = ttl > zk::Duration::zero();
  return {.mode = mode == "sequential"             ? (has_ttl ? persistent_sequential_ttl : persistent_sequential)
                  : mode == "container"            ? container
                  : mode == "ephemeral"            ? ephemeral
                  : mode == "ephemeral_sequential" ? ephemeral_sequential
                                                   : (has_ttl ? persistent_ttl : persistent),
          .acl = chosen_acl(call),
          .ttl = ttl};
}

// Returns what is wrong with an operation, in words that follow its path, or "" if nothing is.
std::string fault_of(const ApiCall& call, std::string_view verb, bool has_session) {
  const auto has = [&call](std::string_view name) { return call.parameter(name).has_value(); };
  const std::string_view mode = call.parameter("mode").value_or("persistent");
  const bool creates = verb == "create" || verb == "put";
  for (const std::string_view name : {"mode", "acl", "ttl_ms"}) {
    if (has(name) && !creates) {
      return fmt::format("has the parameter '{}', which only create and put take", name);
    }
  }
  if ((has("data") || has("data_hex")) && !creates && verb != "set") {
    return "has data, which only create, put and set take. To check a value, pass its version and czxid";
  }
  if ((has("version") || has("czxid")) && verb != "check" && verb != "set" && verb != "delete") {
    return fmt::format("can have no version and no czxid in the operation {}", verb);
  }
  if (mode.starts_with("ephemeral") && !has_session) {
    return "is to be ephemeral, so the request needs a session from POST session/open";
  }
  if (verb == "holds" && !has_session) {
    return "is to be held, so the request needs the session that has acquired it";
  }
  if (has("ttl_ms") && mode != "persistent" && mode != "sequential") {
    return "has a ttl_ms, which only the modes persistent and sequential take";
  }
  if (verb == "put" && mode.ends_with("sequential")) {
    return "is to be sequential, so there is nothing that a put could replace. Use create";
  }
  return verb == "delete" && tree::is_protected(call.text("path")) ? "belongs to the server and cannot be deleted" : "";
}

std::expected<TransactionStep, HttpRefusal> step_of(const ApiCall& call, std::string_view verb, bool has_session) {
  std::optional<std::string> path = call.path();
  if (!path) {
    return bad_arguments("The path is not valid.");  // The call has been answered with more detail.
  }
  std::expected<std::string, HttpRefusal> data = data_parameter(call, verb == "set" || verb == "put");
  if (!data) {
    return std::unexpected(data.error());
  }
  if (const std::string fault = fault_of(call, verb, has_session); !fault.empty()) {
    return bad_arguments(fmt::format("{} {}.", *path, fault));
  }
  TransactionStep step{
      .verb = std::string(verb),
      .operation = zk::Op::check(std::move(*path), static_cast<std::int32_t>(call.integer("version", zk::any_version))),
      .czxid = call.integer("czxid", -1)};
  step.operation.data = std::move(*data);
  if (verb == "create" || verb == "put") {
    step.operation.kind = zk::Op::Kind::create;
    step.operation.options = create_options_of(call);
  } else if (verb == "set" || verb == "delete") {
    step.operation.kind = verb == "set" ? zk::Op::Kind::set : zk::Op::Kind::remove;
  }
  return step;
}

}  // namespace

std::expected<Transaction, HttpRefusal> read_transaction(const ApiCall& call, std::string_view verb) {
  if (verb == "set" && !call.parameter("version")) {
    return bad_arguments("The parameter 'version' is missing. Pass -1 to match any version, or create for a put.");
  }
  Transaction transaction{.lists_results = verb.empty(), .sequence = call.integer("sequence")};
  std::vector<ApiCall> items = verb.empty() ? call.items("operations") : std::vector{call};
  if (const std::vector<ApiCall> others = call.items("else"); !others.empty()) {
    transaction.else_from = items.size();
    items.append_range(others);
  }
  for (const ApiCall& item : items) {
    auto step = step_of(item, item.parameter("op").value_or(verb), call.parameter("session").has_value());
    if (!step) {
      return std::unexpected(step.error());
    }
    transaction.steps.push_back(std::move(*step));
  }
  return transaction;
}

}  // namespace quorate::http_api
