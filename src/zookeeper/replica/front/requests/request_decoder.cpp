#include "zookeeper/replica/front/requests/request_decoder.hpp"

#include <algorithm>
#include <string_view>
#include <variant>

#include "zookeeper/replica/common/access_reports.hpp"
#include "zookeeper/replica/front/common/amplification.hpp"
#include "zookeeper/replica/front/connections/frames.hpp"
#include "zookeeper/tree/acl/scheme_ids.hpp"
#include "zookeeper/wire/zookeeper/parent_acl.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::replica {

tree::Status RequestDecoder::decode(const Connection& connection, wire::Opcode opcode, ByteView body) {
  const bool may_guard = connection.reads.has_discovered_quorate && !config_.keeper_extensions;
  const tree::Status status =
      wire::decode_request(opcode, body, scratch_, request_, may_guard ? wire::Dialect::guarded : dialect_of(config_));
  if (status != tree::Status::ok) {
    exceeds_limit_ =
        opcode == wire::Opcode::multi_read && scratch_.read_operations.size() == wire::multi_read_operations_max;
    return status;
  }
  // The most frequent reads cannot exceed a limit.
  const bool is_plain_read = std::holds_alternative<wire::PathWatchRequest>(request_);
  const tree::Status verdict = is_plain_read ? tree::Status::ok : check_limits(connection, body);
  exceeds_limit_ = verdict != tree::Status::ok;
  return verdict;
}

std::optional<ExcessiveOperation> RequestDecoder::excessive_operation(const Connection& connection) const {
  return find_excessive_operation(
      std::get<wire::MultiRequest>(request_),
      {.count = connection.credentials().size(), .bytes = connection.auth.credentials_bytes},
      ephemeral_room(connection));
}

std::size_t RequestDecoder::ephemeral_room(const Connection& connection) const {
  const std::size_t used = tree_.ephemeral_path_bytes(connection.session.id) + connection.writes.ephemeral_bytes;
  return config_.sizes.ephemeral_bytes_max - std::min(used, config_.sizes.ephemeral_bytes_max);
}

tree::Status RequestDecoder::check_limits(const Connection& connection, ByteView body) const {
  // The limit also counts the ephemerals of writes in flight, which may yet fail. The caller therefore repeats a failed
  // check after those writes are answered, and only that result is final.
  if (const std::size_t bytes = ephemeral_bytes_of(request_); bytes > 0 && bytes > ephemeral_room(connection)) {
    return tree::Status::bad_arguments;
  }
  if (const auto* change = std::get_if<tree::AccessChange>(&request_)) [[unlikely]] {
    return admit_access_change(tree_, connection.credentials(), *change, config_.owners);
  }
  if (const auto* multi = std::get_if<wire::MultiRequest>(&request_); multi != nullptr && !multi->plan.empty()) {
    const std::optional<wire::TransactionPlan> plan = wire::decode_plan(multi->plan, multi->operations);
    if (!plan || plan->result_bytes_max > wire::result_bytes_limit(config_.frame_bytes_max)) {
      return tree::Status::bad_arguments;
    }
  }
  if (body.size() <= harmless_request_bytes && connection.auth.credentials_bytes <= harmless_credentials_bytes) {
    return tree::Status::ok;
  }
  return judge_amplification(request_,
                             {.count = connection.credentials().size(), .bytes = connection.auth.credentials_bytes});
}

// As in ZooKeeper, a multi is checked only when it is applied.
tree::Status RequestDecoder::check_acls(const Connection& connection) {
  const auto parent = [](std::string_view path) { return path.substr(0, path.contains('/') ? path.rfind('/') : 0); };
  const auto check = [&](std::string_view path, std::int32_t permission, std::optional<tree::AclView> acl) {
    if (!tree_.permits(connection.credentials(), path, tree::Right::exists)) {
      return tree::Status::no_auth;  // The reply's zxid would otherwise tell whether the znode exists.
    }
    // A missing znode passes, because a write in flight may create it.
    if (const auto znode = tree_.find(path); znode && !tree_.allows(znode->acl, permission, connection.credentials())) {
      return tree::Status::no_auth;
    }
    // Do not validate an ACL with an optional scheme such as sasl. Only the replica knows whether that scheme is
    // allowed.
    const auto needs_permit = [](const tree::AclEntry& entry) { return tree::needs_permit(entry.identity.scheme); };
    const bool is_invalid =
        acl && std::ranges::none_of(*acl, needs_permit) &&
        tree::AclTable::normalise(*acl, connection.credentials(), acl_scratch_) == tree::Status::invalid_acl;
    return is_invalid ? tree::Status::invalid_acl : tree::Status::ok;
  };
  if (const auto* create = std::get_if<tree::Create>(&request_)) {
    return check(parent(create->path), tree::permission::create,
                 wire::asks_for_parent_acl(create->acl) ? std::nullopt : std::optional<tree::AclView>(create->acl));
  }
  if (const auto* remove = std::get_if<tree::Delete>(&request_)) {
    return check(parent(remove->path), tree::permission::remove, std::nullopt);
  }
  if (const auto* set_data = std::get_if<tree::SetData>(&request_)) {
    return check(set_data->path, tree::permission::write, std::nullopt);
  }
  const auto* set_acl = std::get_if<tree::SetAcl>(&request_);
  return set_acl != nullptr ? check(set_acl->path, tree::permission::admin, set_acl->acl) : tree::Status::ok;
}

}  // namespace quorate::replica
