#include "simulation/sim/models/transaction_model.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <utility>
#include <variant>

#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/client/lock_line.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::sim {
namespace {

using tree::testing::ModelZnode;
using tree::testing::TreeModel;

// The steps of one list, on a copy of the tree. Every simulated znode of the HTTP API has the ACL of the root.
class ModelSteps {
 public:
  ModelSteps(TreeModel copy, const tree::ApplyContext& context) : tree_(std::move(copy)), context_(context) {}

  // Returns the changed tree, or nothing if a step fails.
  std::optional<TreeModel> run(std::span<const wire::PlannedStep> steps, std::span<const tree::Operation> operations) {
    for (std::size_t at = 0; at < steps.size(); ++at) {
      const auto found = tree_.znodes.find(path_in(operations[at]));
      if (steps[at].czxid >= 0 && (found == tree_.znodes.end() || raw(found->second.czxid) != steps[at].czxid)) {
        return std::nullopt;
      }
    }
    for (std::size_t at = 0; at < steps.size(); ++at) {
      if (!run_step(steps[at].kind, operations[at])) {
        return std::nullopt;
      }
    }
    return std::move(tree_);
  }

 private:
  static std::string path_in(const tree::Operation& operation) {
    return std::visit([](const auto& each) { return std::string(each.path); }, operation);
  }

  bool run_step(wire::StepKind kind, const tree::Operation& operation) {
    const std::string path = path_in(operation);
    switch (kind) {
      case wire::StepKind::get:
      case wire::StepKind::stat:
        return true;
      case wire::StepKind::holds:
        return first_in_queue(tree_, path) == raw(context_.session);
      case wire::StepKind::put:
        return put(std::get<tree::Create>(operation));
      default:
        break;
    }
    const bool checks_key = std::holds_alternative<tree::Check>(operation) && path.contains(wire::lock_mark);
    return succeeds(operation) && (!checks_key || first_in_queue(tree_, std::string(tree::parent_of(path))) ==
                                                      tree_.stat(path).ephemeral_owner);
  }

  bool put(const tree::Create& wanted) {
    const auto present = tree_.znodes.find(wanted.path);
    if (present == tree_.znodes.end()) {
      for (std::size_t end = wanted.path.find('/', 1); end != std::string_view::npos;
           end = wanted.path.find('/', end + 1)) {
        (void)succeeds(tree::Create{.path = wanted.path.substr(0, end), .data = empty_bytes, .acl = {}});
      }
      return succeeds(wanted);
    }
    const ModelZnode& znode = present->second;
    const bool is_same_kind = tree::has_ttl(wanted.mode)
                                  ? znode.kind == ModelZnode::Kind::ttl && znode.owner_or_ttl == wanted.ttl
                                  : znode.kind == ModelZnode::Kind::persistent;
    if (!is_same_kind) {
      return succeeds(tree::Delete{.path = wanted.path}) && succeeds(wanted);
    }
    return succeeds(tree::SetData{.path = wanted.path, .data = wanted.data});
  }

  bool succeeds(tree::Operation operation) {
    static constexpr tree::AclEntry open{.permissions = tree::permission::all, .identity = {"world", "anyone"}};
    if (auto* const create = std::get_if<tree::Create>(&operation)) {
      create->acl = {&open, 1};
    }
    return tree_.apply(context_, operation).status == tree::Status::ok;
  }

  TreeModel tree_;
  const tree::ApplyContext& context_;
};

}  // namespace

void TransactionModel::apply(TreeModel& tree, const tree::ApplyContext& context, const wire::MultiRequest& request) {
  const wire::TransactionPlan plan = *wire::decode_plan(request.plan, request.operations);
  if (plan.sequence > 0) {
    std::int64_t& highest = sequences_[context.session];
    if (plan.sequence <= highest) {
      return;
    }
    highest = plan.sequence;
  }
  const std::span steps(plan.steps);
  const std::size_t middle = plan.else_from.value_or(steps.size());
  std::optional<TreeModel> changed =
      ModelSteps(tree, context).run(steps.first(middle), request.operations.first(middle));
  if (!changed && plan.else_from) {
    changed = ModelSteps(tree, context).run(steps.subspan(middle), request.operations.subspan(middle));
  }
  if (changed) {
    tree = std::move(*changed);
  }
}

std::int64_t first_in_queue(const TreeModel& tree, const std::string& lock) {
  std::pair<std::int64_t, std::int64_t> first{INT64_MAX, 0};
  for (const std::string& name : tree.children(lock)) {
    if (const auto number = wire::sequence_number(name); number && *number < first.first) {
      first = {*number, tree.znodes.at(child_path(lock, name)).owner_or_ttl};
    }
  }
  return first.second;
}

}  // namespace quorate::sim
