#include "zookeeper/replica/writes/growth.hpp"

#include <algorithm>
#include <string_view>
#include <variant>

#include "support/base/generic/collect.hpp"
#include "zookeeper/replica/common/acl_inheritance.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::replica {
namespace {

// The overhead of a znode: its header, its index slot, the bookkeeping in its parent or owning session, and rounding
// (docs/internals/architecture.md 7).
constexpr std::size_t znode_bytes = 192;
// The overhead of an ACL entry besides its text, assuming that no other znode has the same ACL.
constexpr std::size_t acl_entry_bytes = 64;

std::size_t acl_growth(tree::AclView acl) {
  return total_of<std::size_t>(acl, [&](const tree::AclEntry& entry) {
    return acl_entry_bytes + entry.identity.scheme.size() + entry.identity.id.size();
  });
}

std::size_t growth(const tree::Create& create, const tree::Tree& tree) {
  if (create.if_absent && tree.find(create.path)) {
    return 0;
  }
  const std::size_t name = create.path.size() - (create.path.rfind('/') + 1);
  return znode_bytes + name + create.data.size() + acl_growth(create.acl);
}

std::size_t growth(const tree::SetData& set, const tree::Tree& tree) {
  const auto found = tree.find(set.path);
  // If the znode is missing, count the whole value, because an earlier write in flight may create the znode.
  const std::size_t before = found ? found->data.size() : 0;
  return set.data.size() > before ? set.data.size() - before : 0;
}

std::size_t growth(const tree::SetAcl& set, const tree::Tree& /*tree*/) {
  return acl_growth(set.acl);
}

// All other operations only read or delete.
template <class Other>
std::size_t growth(const Other& /*other*/, const tree::Tree& /*tree*/) {
  return 0;
}

// The size of one step's result in a reply, or a little more.
std::size_t result_bytes_of(wire::StepKind kind, const tree::Operation& operation, std::string_view path,
                            const tree::Tree& tree) {
  constexpr std::size_t bare_bytes = 5;
  constexpr std::size_t with_stat_bytes = 96;
  if (kind == wire::StepKind::get) {
    return with_stat_bytes + tree.find(path).value_or(tree::ZnodeView{}).data.size();
  }
  if (std::holds_alternative<tree::Create>(operation)) {
    return with_stat_bytes + path.size();
  }
  return kind == wire::StepKind::stat || std::holds_alternative<tree::SetData>(operation) ? with_stat_bytes
                                                                                          : bare_bytes;
}

// What a plan adds to its operations: the parents that a put creates, and the reply that a receipt keeps. A small
// receipt counts as part of its session, so that a numbered delete still works when the tree is full.
std::size_t growth_by_plan(const wire::MultiRequest& multi, const tree::Tree& tree) {
  constexpr std::size_t small_receipt_bytes = 1024;
  const wire::TransactionPlan plan = wire::decode_plan(multi.plan, multi.operations).value_or(wire::TransactionPlan{});
  std::size_t bytes = 0;
  std::size_t receipt_bytes = 0;
  for (std::size_t at = 0; at < plan.steps.size(); ++at) {
    const std::string_view path = std::visit([](const auto& each) { return each.path; }, multi.operations[at]);
    if (plan.steps[at].kind == wire::StepKind::put && path.starts_with('/')) {
      const std::string_view missing = path.substr(nearest_existing(tree, path).size());
      bytes += znode_bytes * static_cast<std::size_t>(std::ranges::count(missing.substr(missing.empty() ? 0 : 1), '/'));
    }
    receipt_bytes += plan.sequence > 0 ? result_bytes_of(plan.steps[at].kind, multi.operations[at], path, tree) : 0;
  }
  return bytes + (receipt_bytes > small_receipt_bytes ? receipt_bytes : 0);
}

std::size_t growth(const wire::MultiRequest& multi, const tree::Tree& tree) {
  return (multi.plan.empty() ? 0 : growth_by_plan(multi, tree)) +
         total_of<std::size_t>(multi.operations, [&tree](const tree::Operation& operation) {
           return std::visit([&tree](const auto& each) { return growth(each, tree); }, operation);
         });
}

bool may_grow(wire::Opcode opcode) {
  switch (opcode) {
    case wire::Opcode::create:
    case wire::Opcode::create2:
    case wire::Opcode::create_container:
    case wire::Opcode::create_ttl:
    case wire::Opcode::create_if_not_exists:
    case wire::Opcode::set_data:
    case wire::Opcode::set_acl:
    case wire::Opcode::guarded_set_acl:
    case wire::Opcode::multi:
      return true;
    default:
      return false;
  }
}

}  // namespace

std::size_t used_budget(const tree::Tree& tree, std::size_t limit) {
  constexpr std::size_t tolerated_bytes_min = 16U << 20;
  const std::size_t idle = tree.idle_bytes();
  return tree.live_bytes() + idle - std::min(idle, std::max(tolerated_bytes_min, limit / 8));
}

std::size_t growth_of(const Submission& submission, const tree::Tree& tree, wire::DecodeScratch& scratch,
                      wire::Request& request) {
  if (submission.kind != wire::CommandKind::client_request || !may_grow(submission.opcode) ||
      wire::decode_request(submission.opcode, submission.request, scratch, request, wire::Dialect::keeper) !=
          tree::Status::ok) {
    return 0;
  }
  return std::visit([&tree](const auto& decoded) { return growth(decoded, tree); }, request);
}

}  // namespace quorate::replica
