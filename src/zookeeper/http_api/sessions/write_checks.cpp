#include "zookeeper/http_api/sessions/write_checks.hpp"

#include <fmt/format.h>
#include <optional>
#include <tuple>
#include <utility>

#include "zookeeper/history/tree_images.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"

namespace quorate::http_api {

HttpRefusal refusal_of(const zk::Error& error, subtree::Cause cause) {
  std::string message = as_sentence(error.message);
  int status = http_status_of(tree::Status{std::to_underlying(error.code)});
  std::string_view code = zk::name_of(error.code);
  switch (cause) {
    case subtree::Cause::recreated:
      std::tie(status, code) = std::pair(409, "Recreated");
      break;
    case subtree::Cause::ephemeral:
      std::tie(status, code) = std::pair(409, "Ephemeral");
      break;
    case subtree::Cause::conflict:
      std::tie(status, code) = std::pair(409, "Conflict");
      break;
    case subtree::Cause::plan_changed:
      std::tie(status, code) = std::pair(409, "PlanChanged");
      break;
    case subtree::Cause::upgrade_pending:
      std::tie(status, code) = std::pair(409, "Refused");
      break;
    case subtree::Cause::too_large:
      std::tie(status, code) = std::pair(413, "TooLarge");
      message += error.code == zk::Code::limit_reached ? " Use the quorate command for more." : "";
      break;
    case subtree::Cause::keeps_changing:
      std::tie(status, code) = std::pair(409, "Conflict");
      message += " Stop its writers. `quorate cp -r --allow-inconsistent` copies it while it changes.";
      break;
    case subtree::Cause::hidden_acl:
      message += " Leave the ACLs out, or use another login.";
      break;
    case subtree::Cause::less_guarded:
      std::tie(status, code) = std::pair(409, "LessGuarded");
      message += " Give the new path the same grants first, or consent with drop_protection.";
      break;
    case subtree::Cause::missing_parent:
      message += " Create the parent first.";
      break;
    default:
      break;
  }
  const bool is_unanswered = error.code == zk::Code::connection_loss || error.code == zk::Code::deadline_exceeded ||
                             error.code == zk::Code::session_expired;
  if (error.outcome == zk::Outcome::unknown) {
    std::tie(status, code) = std::pair(unknown_outcome_status, "ConnectionLoss");
    message = (is_unanswered ? "" : message + " ") + "A change was not confirmed. It may or may not take effect.";
  } else if (is_unanswered) {
    code = "Unavailable";
    message = "The server did not answer in time.";
  }
  return {.status = status, .code = code, .message = std::move(message)};
}

HttpRefusal out_of_order(wire::StepFailure::Reason reason) {
  if (reason == wire::StepFailure::Reason::superseded) {
    return {409, "Superseded", "The session has made a write with a higher sequence, so this request has no effect."};
  }
  return {409, "SequenceReused",
          "The session has made another write with this sequence, so this request has no effect. Use a higher one."};
}

HttpRefusal level_is_too_low() {
  return {
      409, "Refused",
      fmt::format("Nothing was changed, because sequence, else, put, get and stat need feature level {}. The cluster "
                  "reaches it once every server runs this release without a lower maxFeatureLevel.",
                  wire::transactions_level)};
}

HttpRefusal ttls_are_off() {
  return {409, "Refused", "Nothing was changed, because ttl_ms needs extendedTypesEnabled=true on the servers."};
}

zk::Result<wire::TransactionReply> planned_reply_in(const zk::Result<std::string>& body) {
  if (!body) {
    return std::unexpected(body.error());
  }
  std::optional<wire::TransactionReply> reply = wire::decode_transaction_reply(*body);
  if (!reply) {
    return zk::error(zk::Code::marshalling_error, "the server's reply does not decode", zk::Outcome::unknown);
  }
  return std::move(*reply);
}

zk::Acl chosen_acl(const ApiCall& call) {
  if (call.parameter("acl").value_or("parent") == "parent") {
    return {};
  }
  return {call.parameter("acl") == "open" ? zk::AclEntry{} : zk::AclEntry{.scheme = "auth", .id = ""}};
}

zk::Result<zk::Acl> read_whole_acl(const tree::Tree& tree, const Caller& caller, const std::string& path) {
  if (!caller.may_know(tree, path)) {
    return zk::error(zk::Code::no_auth, path + ": this login has no grant for it");
  }
  std::optional<tree::ZnodeState> state = tree.state_of(path);
  if (!state) {
    return zk::error(zk::Code::no_node, path + ": there is no such znode");
  }
  state->data = {};
  return history::image_of_state(*state).acl;
}

bool is_recreated(const tree::Tree& tree, const Caller& caller, const client::Guard& znode) {
  const std::optional<tree::ZnodeView> found = tree.find(znode.path);
  return found && raw(found->stat.czxid) != znode.czxid && caller.may_know(tree, znode.path);
}

}  // namespace quorate::http_api
