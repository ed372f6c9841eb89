#include "zookeeper/http_api/sessions/write_checks.hpp"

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
  if (error.code == zk::Code::connection_loss || error.code == zk::Code::deadline_exceeded ||
      error.code == zk::Code::session_expired) {
    code = "ConnectionLoss";
    message = error.outcome == zk::Outcome::unknown ? "A change was not confirmed. It may or may not take effect."
                                                    : "The server did not answer in time.";
  }
  return {.status = status, .code = code, .message = std::move(message)};
}

zk::Acl chosen_acl(const ApiCall& call) {
  if (call.parameter("acl") == "parent") {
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
