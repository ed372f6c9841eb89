#include "zookeeper/replica/common/access_reports.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::replica {
namespace {

std::string list_rules(const tree::AccessTable& access) {
  JsonWriter json = json_line();
  json.key("rules").begin_array();
  access.for_each([&json](const tree::AccessRule& rule) {
    json.begin_object();
    write_rule(json, rule);
    json.end();
  });
  return json.finish();
}

std::string explain_grants(const tree::Tree& tree, tree::CredentialsView login, std::string_view path) {
  const tree::AccessTable& access = tree.access();
  if (access.is_revoked(login)) {
    return "The identity is revoked, so it cannot log in.";
  }
  if (access.is_operator(login)) {
    return "The identity is an operator, so neither grants nor ACLs limit it.";
  }
  if (path.starts_with("/zookeeper/quota/")) {
    return "A quota needs the grant of its subtree. Changing it also needs that of its own path, if that is guarded.";
  }
  if (const std::optional<tree::AccessRule> grant = access.grant_for(login, path)) {
    return std::string("The grant for ") + public_name(grant->identity) + " to " + std::string(name_of(grant->kind)) +
           " at " + std::string(grant->target) + " applies.";
  }
  const std::string guard(access.guard_of(path));
  if (guard.empty()) {
    return "The path is not guarded, so only ACLs protect it.";
  }
  return tree.permits(login, path, tree::Right::read)
             ? "Every client may read this path."
             : "The subtree " + guard + " is guarded, and the identity has no grant at this path or above it.";
}

std::string explain_decision(const tree::Tree& tree, tree::CredentialsView login, const wire::AccessQuery& query) {
  const std::optional<tree::ZnodeView> znode = tree.find(query.target);
  std::string reason = explain_grants(tree, login, query.target);
  JsonWriter json = json_line();
  json.field("identity", public_name(query.identity)).field("path", query.target);
  for (const auto& [key, permission] :
       {std::pair("read", tree::permission::read), {"write", tree::permission::write}}) {
    const bool is_granted = tree.permits(login, query.target, tree::right_for(permission));
    const bool is_allowed = !znode || tree.allows(znode->acl, permission, login);
    if (is_granted && !is_allowed) {
      reason.append(" The ACL of the znode does not let this identity ").append(key).append(".");
    }
    json.field(key, is_granted && is_allowed);
  }
  return json.field("reason", reason).finish();
}

// Whether the common name or the principal's instance is the host of a member.
bool names_member(const tree::Tree& tree, const tree::Identity& identity) {
  std::string_view host;
  if (identity.scheme == "sasl" && identity.id.starts_with("zookeeper/")) {
    host = identity.id.substr(identity.id.find('/') + 1);
    host = host.substr(0, host.find('@'));
  }
  for (const std::string_view part : split(identity.scheme == "x509" ? identity.id : "", ',')) {
    host = part.starts_with("CN=") && host.empty() ? part.substr(3) : host;
  }
  const ByteView lines = tree.find(tree::members_path).value_or(tree::ZnodeView{}).data;
  return !host.empty() && lines.contains(std::string("=").append(with_brackets(host)).append(":"));
}

}  // namespace

std::expected<std::string, tree::Status> report_access(const tree::Tree& tree, tree::CredentialsView caller,
                                                       const wire::AccessQuery& query, const Owners& owners) {
  const tree::AccessTable& access = tree.access();
  const bool is_operator = access.is_operator(caller);
  if (query.target.empty() && is_operator) {
    return list_rules(access);
  }
  const auto own = std::ranges::find_if(caller, [&query](const tree::Identity& each) {
    return each == query.identity || tree::Identity{.scheme = each.scheme, .id = public_id(each)} == query.identity;
  });
  if (!is_operator && (query.target.empty() || own == caller.end())) {
    return std::unexpected(tree::Status::no_auth);
  }
  if (!tree::is_valid_path(query.target) || (!is_login(query.identity) && query.identity != tree::anyone)) {
    return std::unexpected(tree::Status::bad_arguments);
  }
  std::vector<tree::Identity> login{is_operator ? query.identity : *own};
  if (is_operator && std::ranges::count(owners.super_users, public_name(query.identity)) > 0) {
    login.push_back({.scheme = "super", .id = ""});
  } else if (is_operator) {
    // No listing shows a hash, so a user's name stands for the passwords that still work.
    for (const tree::AccessRule& rule : access.rules_of(query.identity)) {
      if (login.size() > 1 && access.is_revoked(tree::CredentialsView(login).last(1))) {
        login.pop_back();
      }
      if (std::ranges::count(login, rule.identity) == 0 &&
          (login.size() == 1 || !access.is_revoked({&rule.identity, 1}))) {
        login.push_back(rule.identity);
      }
    }
  }
  return explain_decision(tree, login, query);
}

tree::Status admit_access_change(const tree::Tree& tree, tree::CredentialsView caller, const tree::AccessChange& change,
                                 const Owners& owners) {
  if (tree.access().empty() && !tree.access().is_operator(caller)) {
    return tree::Status::no_auth;
  }
  if (!tree::AccessTable::fault_of(change).empty()) {
    return tree::Status::bad_arguments;
  }
  if (tree.access().empty() && change.removes) {
    return tree::Status::no_node;
  }
  if (change.removes || change.rule.kind != tree::AccessRule::Kind::revoked) {
    return tree::Status::ok;
  }
  const std::string name = public_name(change.rule.identity);
  tree::AccessTable trial;
  const bool is_protected =
      std::ranges::count(owners.super_users, name) + std::ranges::count(owners.servers, name) > 0 ||
      names_member(tree, change.rule.identity) ||
      (trial.change(change) == tree::Status::ok && trial.is_revoked(caller));
  if (!is_protected) {
    return tree::Status::ok;
  }
  return tree.access().is_operator(caller) ? tree::Status::bad_arguments : tree::Status::no_auth;
}

void write_rule(JsonWriter& json, const tree::AccessRule& rule) {
  const bool is_revocation = rule.kind == tree::AccessRule::Kind::revoked;
  json.field("kind", name_of(rule.kind));
  json.text_or_null("identity", rule.identity.scheme.empty() ? "" : public_name(rule.identity));
  json.text_or_null("path", is_revocation ? "" : rule.target);
  json.text_or_null("certificate", is_revocation ? rule.target : "");
}

std::string_view name_of(tree::AccessRule::Kind kind) {
  constexpr auto names = std::to_array<std::string_view>({"revoked", "operator", "closed", "read", "write"});
  return names.at(std::to_underlying(kind) - 1U);
}

}  // namespace quorate::replica
