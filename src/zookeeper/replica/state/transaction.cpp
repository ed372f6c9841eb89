#include "zookeeper/replica/state/transaction.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "support/base/ensure.hpp"
#include "support/base/text.hpp"
#include "zookeeper/replica/common/acl_inheritance.hpp"
#include "zookeeper/replica/common/lock_queue.hpp"
#include "zookeeper/tree/atomic_changes.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/client/lock_line.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::replica {
namespace {

using Reason = wire::StepFailure::Reason;
using StepOutcome = std::expected<wire::StepResult, wire::StepFailure>;
using tree::Status;

std::unexpected<wire::StepFailure> failure_of(Status status) {
  return std::unexpected(wire::StepFailure{.status = status});
}

std::unexpected<wire::StepFailure> failure_of(Reason reason) {
  return std::unexpected(wire::StepFailure{.reason = reason});
}

std::string_view path_of(const tree::Operation& operation) {
  return std::visit([](const auto& each) { return each.path; }, operation);
}

// Whether a step has found the znodes in another state than it expects. Any other failure is no reason to run the
// second list, because the caller would take a missing permission for a lost race.
bool is_unmet_condition(const wire::StepFailure& failure) {
  if (failure.reason != Reason::status) {
    return failure.reason == Reason::recreated || failure.reason == Reason::not_holder;
  }
  return failure.status == Status::no_node || failure.status == Status::node_exists ||
         failure.status == Status::bad_version || failure.status == Status::not_empty;
}

// Runs one list of steps, with all of their effects or none.
class StepList {
 public:
  StepList(tree::Tree& tree, const tree::ApplyContext& context, const wire::TransactionPlan& plan)
      : tree_(tree), context_(context), plan_(plan), changes_(tree, context), holders_(tree) {}

  // On success, the effects' reply holds only the results of the steps.
  std::expected<TransactionEffects, wire::StepFailure> run(std::span<const tree::Operation> operations,
                                                           std::size_t from, std::size_t to) {
    const auto failed = [](std::size_t at, wire::StepFailure failure) {
      failure.step = at;
      return std::unexpected(failure);
    };
    for (std::size_t at = from; at < to; ++at) {
      if (const StepOutcome same = compare_czxid(path_of(operations[at]), plan_.steps[at].czxid); !same) {
        return failed(at, same.error());
      }
    }
    for (std::size_t at = from; at < to; ++at) {
      const StepOutcome result = run_step(plan_.steps[at], operations[at]);
      if (!result) {
        return failed(at, result.error());
      }
      wire::append_step_result(effects_.reply, *result);
      if (is_too_large()) {
        return failed(at, {.reason = Reason::too_large});
      }
    }
    changes_.commit();
    return std::move(effects_);
  }

 private:
  [[nodiscard]] bool is_too_large() const {
    return std::cmp_greater(std::max(effects_.reply.size() + parent_bytes_, acl_bytes_), plan_.result_bytes_max);
  }

  [[nodiscard]] Status check_grant(std::string_view path, tree::Right right) const {
    if (!tree::is_valid_path(path)) {
      return Status::bad_arguments;
    }
    return tree_.permits(context_.credentials, path, right) ? Status::ok : Status::no_auth;
  }

  [[nodiscard]] StepOutcome compare_czxid(std::string_view path, std::int64_t czxid) const {
    if (czxid < 0) {
      return {};
    }
    if (const Status status = check_grant(path, tree::Right::exists); status != Status::ok) {
      return failure_of(status);
    }
    const std::optional<tree::ZnodeView> znode = tree_.find(path);
    if (!znode) {
      return failure_of(Status::no_node);
    }
    return raw(znode->stat.czxid) == czxid ? StepOutcome() : failure_of(Reason::recreated);
  }

  StepOutcome run_step(const wire::PlannedStep& step, const tree::Operation& operation) {
    const std::string_view path = path_of(operation);
    if (const auto* const wanted = std::get_if<tree::Create>(&operation)) {
      return step.kind == wire::StepKind::put ? put(*wanted, step.inherits_acl) : create(*wanted, step.inherits_acl);
    }
    if (step.kind == wire::StepKind::get || step.kind == wire::StepKind::stat) {
      return read(path, step.kind == wire::StepKind::get);
    }
    if (step.kind == wire::StepKind::holds) {
      return check_holder(path);
    }
    if (step.kind == wire::StepKind::release) {
      return release(path);
    }
    const auto* const condition = std::get_if<tree::Check>(&operation);
    return condition != nullptr ? check(*condition) : write(operation);
  }

  StepOutcome write(const tree::Operation& operation) {
    tree::OperationResult result = changes_.apply(operation);
    if (result.status != Status::ok) {
      return failure_of(result.status);
    }
    if (auto* const made = std::get_if<tree::Create>(&effects_.operations.emplace_back(operation))) {
      // The history records the ACL of each new znode, and an inherited one is not limited by the request's size.
      for (const tree::AclEntry& entry : made->acl) {
        acl_bytes_ += entry.identity.scheme.size() + entry.identity.id.size();
      }
      made->acl = {};
      result.path = effects_.paths.emplace_front(result.path);
    }
    effects_.results.push_back(result);
    return std::holds_alternative<tree::Delete>(operation) ? wire::StepResult{}
                                                           : wire::StepResult{.path = result.path, .stat = result.stat};
  }

  StepOutcome create(tree::Create wanted, bool inherits_acl) {
    if (inherits_acl && wanted.path.starts_with('/')) {
      const std::string_view parent = tree::parent_of(wanted.path);
      if (const Status status = check_grant(parent, tree::Right::exists); status != Status::ok) {
        return failure_of(status);
      }
      const std::optional<tree::ZnodeView> above = tree_.find(parent);
      if (!above) {
        return failure_of(Status::no_node);
      }
      wanted.acl = tree_.acls().entries(above->acl);
    }
    return write(wanted);
  }

  StepOutcome put(tree::Create wanted, bool inherits_acl) {
    if (const Status status = check_grant(wanted.path, tree::Right::write); status != Status::ok) {
      return failure_of(status);
    }
    const std::optional<tree::ZnodeView> present = tree_.find(wanted.path);
    if (!present) {
      const StepOutcome parents = create_parents(wanted.path);
      return parents ? create(wanted, inherits_acl) : parents;
    }
    if (!tree_.allows(present->acl, tree::permission::write, context_.credentials)) {
      return failure_of(Status::no_auth);
    }
    // A put changes no ACL, and the value must not get less protection than its caller has asked for.
    if (!inherits_acl && !is_same_acl(wanted.acl, tree_.acls().entries(present->acl))) {
      return failure_of(Status::node_exists);
    }
    if (has_lifetime_of(wanted, present->stat)) {
      return write(tree::SetData{.path = wanted.path, .data = wanted.data});
    }
    // A znode cannot change its kind. Keeping it would let the new value end with another session, or never.
    wanted.acl = tree_.acls().entries(present->acl);  // The ACL of a deleted znode lasts until the commit.
    const StepOutcome removed = write(tree::Delete{.path = wanted.path});
    return removed ? write(wanted) : removed;
  }

  [[nodiscard]] bool is_same_acl(tree::AclView wanted, tree::AclView present) const {
    std::vector<tree::AclEntry> entries;
    return tree::AclTable::normalise(wanted, context_.credentials, entries) == Status::ok &&
           std::ranges::equal(entries, present);
  }

  [[nodiscard]] bool has_lifetime_of(const tree::Create& wanted, const tree::Stat& present) const {
    if (tree::is_ephemeral(wanted.mode)) {
      return present.ephemeral_owner == raw(context_.session);
    }
    const tree::Expiry expiry = tree_.expiry_of(wanted.path);
    if (tree::has_ttl(wanted.mode)) {
      return expiry.ttl_ms > 0 && expiry.ttl_ms == wanted.ttl;
    }
    return present.ephemeral_owner == 0 && expiry.ttl_ms == 0 && expiry.is_container == tree::is_container(wanted.mode);
  }

  // The parents count against the limit on the results, because their paths grow with the square of the depth.
  StepOutcome create_parents(std::string_view path) {
    constexpr std::size_t bytes_a_parent = 100;
    const std::size_t existing = nearest_existing(tree_, path).size();
    for (std::size_t end = path.find('/', existing + 1); end != std::string_view::npos; end = path.find('/', end + 1)) {
      parent_bytes_ += bytes_a_parent + end;
      const StepOutcome made = is_too_large() ? failure_of(Reason::too_large)
                                              : create({.path = path.substr(0, end), .data = empty_bytes, .acl = {}},
                                                       /*inherits_acl=*/true);
      if (!made) {
        return made;
      }
    }
    return {};
  }

  [[nodiscard]] StepOutcome read(std::string_view path, bool with_data) const {
    // A check needs only the right to see a stat, which a grant also gives on its ancestors.
    if (const Status granted = check_grant(path, with_data ? tree::Right::read : tree::Right::exists);
        granted != Status::ok) {
      return failure_of(granted);
    }
    const Status status = tree_.check(context_.credentials, {.path = path});
    if (status != Status::ok && status != Status::no_node) {
      return failure_of(status);
    }
    const std::optional<tree::ZnodeView> znode = tree_.find(path);
    return znode ? wire::StepResult{.stat = znode->stat, .data = with_data ? znode->data : null_bytes}
                 : wire::StepResult{};
  }

  StepOutcome check(const tree::Check& condition) {
    if (const Status status = tree_.check(context_.credentials, condition); status != Status::ok) {
      return failure_of(status);
    }
    const std::expected<void, Reason> turn = holders_.check_key(condition.path);
    return turn ? StepOutcome() : failure_of(turn.error());
  }

  StepOutcome check_holder(std::string_view lock) {
    if (const Status status = check_grant(lock, tree::Right::exists); status != Status::ok) {
      return failure_of(status);
    }
    const std::expected<std::string, Reason> key = holders_.held_key(context_.session, lock);
    if (!key) {
      return failure_of(key.error());
    }
    const Status status = tree_.check(context_.credentials, {.path = *key});
    return status == Status::ok ? StepOutcome() : failure_of(status);
  }

  StepOutcome release(std::string_view key) {
    const std::optional<tree::ZnodeView> place = is_lock_key(key) ? tree_.find(key) : std::nullopt;
    if (!place || place->stat.ephemeral_owner != raw(context_.session)) {
      return {};
    }
    std::string bare = std::to_string(wire::sequence_number(key).value_or(0) - 1);
    bare.insert(0, wire::sequence_digits - bare.size(), '0');
    for (const std::string_view path :
         {key, std::string_view(effects_.paths.emplace_front(child_path(tree::parent_of(key), bare)))}) {
      if (changes_.give_up(path)) {
        effects_.operations.emplace_back(tree::Delete{.path = path});
        effects_.results.emplace_back();
      }
    }
    return wire::StepResult{.stat = place->stat};
  }

  const tree::Tree& tree_;
  const tree::ApplyContext& context_;
  const wire::TransactionPlan& plan_;
  tree::AtomicChanges changes_;
  HolderChecks holders_;
  TransactionEffects effects_;
  std::size_t parent_bytes_ = 0;
  std::size_t acl_bytes_ = 0;
};

TransactionEffects effects_of_error(const wire::TransactionReply& reply, Status status) {
  TransactionEffects effects;
  effects.reply = wire::encode_reply_start(reply);
  effects.results.emplace_back().status = status;
  return effects;
}

TransactionEffects run_steps(tree::Tree& tree, const tree::ApplyContext& context, const wire::TransactionPlan& plan,
                             std::span<const tree::Operation> operations) {
  wire::TransactionReply reply{.zxid = context.zxid};
  auto effects = StepList(tree, context, plan).run(operations, 0, plan.else_from.value_or(operations.size()));
  if (!effects && plan.else_from && is_unmet_condition(effects.error())) {
    reply.diversion = effects.error();
    effects = StepList(tree, context, plan).run(operations, *plan.else_from, operations.size());
  }
  if (!effects) {
    reply.error = effects.error();
    return effects_of_error(reply, effects.error().status);
  }
  effects->reply.insert(0, wire::encode_reply_start(reply));
  return std::move(*effects);
}

}  // namespace

// A session's receipt is the fingerprint of its last numbered write, followed by the reply.
TransactionEffects run_transaction(tree::Tree& tree, const tree::ApplyContext& context,
                                   const wire::MultiRequest& request, ByteView body) {
  const std::optional<wire::TransactionPlan> plan = wire::decode_plan(request.plan, request.operations);
  const tree::Session* const session = tree.sessions().find(context.session);
  if (!plan || session == nullptr) {
    fail("a transaction that is applied has a valid plan and a session");
  }
  if (plan->sequence == 0) {
    return run_steps(tree, context, *plan, request.operations);
  }
  std::string fingerprint;
  wire::Writer(fingerprint).write_long(wire::fingerprint_of(body));
  if (plan->sequence > session->sequence) {
    TransactionEffects effects = run_steps(tree, context, *plan, request.operations);
    tree.keep_receipt(context.session, plan->sequence, fingerprint + effects.reply);
    return effects;
  }
  if (plan->sequence == session->sequence && session->receipt.starts_with(fingerprint)) {
    TransactionEffects effects;
    effects.reply = session->receipt.substr(fingerprint.size());
    wire::mark_as_repeated(effects.reply);
    return effects;
  }
  const wire::StepFailure refusal{.reason = plan->sequence < session->sequence ? Reason::superseded
                                                                               : Reason::sequence_reused};
  return effects_of_error({.zxid = context.zxid, .error = refusal}, refusal.status);
}

}  // namespace quorate::replica
