#include "zookeeper/replica/common/access_reports.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/replica/common/access_check.hpp"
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
  return check_access(tree, caller, own == caller.end() ? nullptr : &*own, query, owners);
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
