#include "zookeeper/replica/common/audit.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <variant>

#include "zookeeper/replica/common/access_reports.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::replica {
namespace {

std::string audited_acl(tree::AclView acl) {
  namespace may = tree::permission;
  constexpr std::array<std::pair<std::int32_t, char>, 5> letters = {
      {{may::create, 'c'}, {may::remove, 'd'}, {may::read, 'r'}, {may::write, 'w'}, {may::admin, 'a'}}};
  std::string text;
  for (const tree::AclEntry& entry : acl) {
    text.append(text.empty() ? "" : ",").append(entry.identity.scheme).append(":");
    text.append(public_id(entry.identity)).append(":");
    for (const auto& [permission, letter] : letters) {
      text.append((entry.permissions & permission) != 0 ? 1 : 0, letter);
    }
  }
  return text;
}

void audit_access_change(const AuditSink& sink, AuditEvent event, const tree::AccessChange& change,
                         tree::Status status) {
  const tree::AccessRule& rule = change.rule;
  event.operation = change.removes ? "access:remove:" : "access:add:";
  event.operation += change.removes && rule.is_grant() ? "grant" : name_of(rule.kind);
  event.acl = rule.identity.scheme.empty() ? "" : public_name(rule.identity);
  if (rule.kind != tree::AccessRule::Kind::revoked) {
    event.znode = rule.target;
  } else if (!rule.target.empty()) {
    event.operation.append(":").append(rule.target);
  }
  event.result = status == tree::Status::ok ? "success" : "failure";
  sink(event);
}

// `Operations` is a single request or an element of a multi. Reads, checks and no-ops yield no event.
template <class Operations>
void audit_operation(const AuditSink& sink, AuditEvent event, const Operations& operation,
                     const tree::OperationResult& result) {
  constexpr auto modes = std::to_array<std::string_view>({"persistent", "ephemeral", "persistent_sequential",
                                                          "ephemeral_sequential", "container", "persistent_with_ttl",
                                                          "persistent_sequential_with_ttl", "container"});
  if (result.is_no_op) {
    return;
  }
  const bool is_ok = result.status == tree::Status::ok;
  if (const auto* create = std::get_if<tree::Create>(&operation)) {
    const auto mode = static_cast<std::size_t>(std::to_underlying(create->mode));
    event.operation = "create";
    event.znode = is_ok ? result.path : create->path;
    event.znode_type = mode < modes.size() ? modes[mode] : "";
  } else if (const auto* remove = std::get_if<tree::Delete>(&operation)) {
    event.operation = remove->mode == tree::DeleteMode::recursive ? "removeRecursive" : "delete";
    event.znode = remove->path;
  } else if (const auto* set_data = std::get_if<tree::SetData>(&operation)) {
    event.operation = "setData";
    event.znode = set_data->path;
  } else if (const auto* set_acl = std::get_if<tree::SetAcl>(&operation)) {
    event.operation = "setAcl";
    event.znode = set_acl->path;
    event.acl = audited_acl(set_acl->acl);
  } else if (const auto* raise = std::get_if<tree::RaiseCounter>(&operation)) {
    event.operation = "raiseCounter";
    event.znode = raise->path;
  } else {
    return;
  }
  event.result = is_ok ? "success" : "failure";
  sink(event);
}

}  // namespace

AuditEvent audit_event_of(SessionId session, tree::CredentialsView credentials) {
  AuditEvent event{.session = session};
  for (const tree::Identity& credential : credentials) {
    if (credential.scheme == "ip") {
      event.ip = credential.id;
    } else if (is_login(credential)) {
      event.user.append(public_id(credential)).append(",");
    }
  }
  event.user.append(event.ip);
  return event;
}

void audit_write(const AuditSink& sink, const AuditEvent& who, const wire::Request& request,
                 std::span<const tree::OperationResult> results) {
  const auto* multi = std::get_if<wire::MultiRequest>(&request);
  if (const auto* change = std::get_if<tree::AccessChange>(&request)) {
    audit_access_change(sink, who, *change, results.front().status);
  } else if (multi == nullptr) {
    audit_operation(sink, who, request, results.front());
  } else if (std::ranges::all_of(results, [](const auto& result) { return result.status == tree::Status::ok; })) {
    for (std::size_t i = 0; i < results.size(); ++i) {
      audit_operation(sink, who, multi->operations[i], results[i]);
    }
  } else {
    AuditEvent event = who;
    event.operation = "multiOperation";
    event.result = "failure";
    sink(event);
  }
}

void audit_session_end(const AuditSink& sink, AuditEvent who, const tree::Tree& tree) {
  who.operation = "ephemeralZNodeDeletionOnSessionCloseOrExpire";
  tree.for_each_ephemeral(who.session, [&](std::string_view path) {
    who.znode = path;
    sink(who);
    return true;
  });
}

}  // namespace quorate::replica
