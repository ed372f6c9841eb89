// A multi applies its operations directly and in order, so each sees the effects of the earlier ones. Every change is
// recorded in an undo log, and the first failure rolls all of them back (protocol 3.14, I-305).

#include <iterator>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "support/base/ensure.hpp"
#include "support/base/scratch.hpp"
#include "zookeeper/tree/atomic_changes.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/path_prefetch.hpp"
#include "zookeeper/tree/state.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {
namespace {

// A rollback returns a deleted child to its old position, because a paged listing may resume from there (S-225).
void move_last_child_before(ZnodeStore& znodes, Extra& family, SlotNumber successor) {
  if (successor == no_slot) {
    return;
  }
  Znode& first = znodes.at(family.first_child);
  const SlotNumber slot = first.previous;
  Znode& moved = znodes.at(slot);
  first.previous = moved.previous;
  znodes.at(moved.previous).next = no_slot;
  moved.next = successor;
  moved.previous = std::exchange(znodes.at(successor).previous, slot);
  (successor == family.first_child ? family.first_child : znodes.at(moved.previous).next) = slot;
}

}  // namespace

void TreeState::begin_undo() {
  ensure(!undoing && undo_log.empty() && pending_events.empty(), "multis do not nest");
  undoing = true;
  if (!undone_data.empty()) {
    undone_data = {};
  }
  digest_before_multi = znode_digest;
  data_size_before_multi = data_size;
  multi_removals = {};
}

void TreeState::commit() {
  undoing = false;
  for (const PendingEvent& event : pending_events) {
    announce(event.type, event.path, event.acl, event.parent_acl, event.zxid);
  }
  pending_events.clear();
  // The events referred to these znodes and ACLs, so they can be freed only now.
  for (const Undo& entry : undo_log) {
    if (entry.kind == Undo::Kind::erased) {
      acls.release(znodes.at(entry.slot).acl);
      znodes.release(entry.slot);
    } else if (entry.kind == Undo::Kind::acl) {
      acls.release(entry.acl);
    }
  }
  undo_log.clear();
  clear_scratch(undo_texts);
}

void TreeState::roll_back() {
  undoing = false;
  pending_events.clear();
  for (std::size_t i = undo_log.size(); i > 0; --i) {
    undo(undo_log[i - 1]);
  }
  undo_log.clear();
  clear_scratch(undo_texts);
  znode_digest = digest_before_multi;
  data_size = data_size_before_multi;
}

void TreeState::log_undo(const Undo& entry, std::string_view text) {
  Undo& logged = undo_log.emplace_back(entry);
  logged.text_at = undo_texts.size();
  logged.text_bytes = text.size();
  undo_texts += text;
}

void TreeState::undo(const Undo& entry) {
  const std::string_view text = std::string_view(undo_texts).substr(entry.text_at, entry.text_bytes);
  switch (entry.kind) {
    case Undo::Kind::created: {
      unlink(entry.slot, entry.key);
      acls.release(znodes.at(entry.slot).acl);
      znodes.release(entry.slot);
      Extra& family = znodes.extra(entry.parent);
      family.pzxid = entry.zxid;
      znodes.set_counter(entry.parent, family, entry.counter);
      break;
    }
    case Undo::Kind::erased: {
      // Later changes are already undone, so the znode's former next sibling exists.
      const SlotNumber successor = znodes.at(entry.slot).next;
      link(entry.slot, entry.key, entry.parent);
      move_last_child_before(znodes, znodes.extra(entry.parent), successor);
      znodes.extra(entry.parent).pzxid = entry.zxid;
      break;
    }
    case Undo::Kind::data: {
      exchange_data(entry.slot, entry.null_data ? null_bytes : text);
      Znode& znode = znodes.at(entry.slot);
      znode.mzxid = entry.zxid;
      znode.mtime = entry.mtime;
      znode.version = static_cast<std::int32_t>(entry.counter);
      break;
    }
    case Undo::Kind::acl: {
      acls.release(std::exchange(znodes.at(entry.slot).acl, entry.acl));
      znodes.extra(entry.slot).aversion = static_cast<std::int32_t>(entry.counter);
      break;
    }
    case Undo::Kind::counter:
      znodes.set_counter(entry.slot, znodes.extra(entry.slot), entry.counter);
      break;
    case Undo::Kind::quota_added:
      remove_quota_root(text);
      break;
    case Undo::Kind::quota_removed:
      add_quota_root(text);
      break;
  }
}

namespace {

struct RunOne {
  TreeState& state;
  const ApplyContext& context;
  OperationResult operator()(const Create& operation) const { return state.create(context, operation); }
  OperationResult operator()(const Delete& operation) const { return state.remove(context, operation); }
  OperationResult operator()(const SetData& operation) const { return state.set_data(context, operation); }
  OperationResult operator()(const SetAcl& operation) const { return state.set_acl(context, operation); }
  OperationResult operator()(const RaiseCounter& operation) const { return state.raise_counter(context, operation); }
  OperationResult operator()(const Check& operation) const { return state.check(context, operation); }
};

// Operations before the failed one report ok, and those after it report runtime_inconsistency (protocol 3.14).
void report_failure(std::size_t failed, Status status, std::size_t count, std::vector<OperationResult>& results) {
  results.assign(count, {});
  results[failed].status = status;
  for (std::size_t i = failed + 1; i < count; ++i) {
    results[i].status = Status::runtime_inconsistency;
  }
}

}  // namespace

void Tree::multi(const ApplyContext& context, std::span<const Operation> operations,
                 std::vector<OperationResult>& results) {
  TreeState& state = *state_;
  results.clear();
  results.reserve(operations.size());
  state.multi_paths.clear();
  PathPrefetch ahead(*this);
  if (PathPrefetch::is_worthwhile(*this)) {
    for (const Operation& operation : operations) {
      std::visit([&ahead](const auto& one) { ahead.add(one.path); }, operation);
    }
    ahead.finish();
  }
  state.begin_undo();
  ApplyContext hinted = context;
  for (const Operation& operation : operations) {
    hinted.hint = ahead.hint(results.size());
    const OperationResult result = std::visit(RunOne{state, hinted}, operation);
    if (result.status != Status::ok) {
      state.roll_back();
      if (context.changes != nullptr) {
        context.changes->drop_changes();
      }
      report_failure(results.size(), result.status, operations.size(), results);
      return;
    }
    if (!result.path.empty()) {
      state.multi_paths += result.path;
    }
    results.push_back(result);
  }
  state.commit();
  std::string_view paths = state.multi_paths;
  for (OperationResult& result : results) {  // The old path views dangle, but their lengths are right.
    result.path = {paths.data(), result.path.size()};
    paths.remove_prefix(result.path.size());
  }
}

AtomicChanges::AtomicChanges(Tree& tree, const ApplyContext& context) : state_(*tree.state_), context_(context) {
  state_.begin_undo();
}

AtomicChanges::~AtomicChanges() {
  if (state_.undoing) {
    state_.roll_back();
    if (context_.changes != nullptr) {
      context_.changes->drop_changes();
    }
  }
}

OperationResult AtomicChanges::apply(const Operation& operation) {
  return std::visit(RunOne{state_, context_}, operation);
}

bool AtomicChanges::give_up(std::string_view path) {
  const Located znode = state_.find(path);
  if (znode.slot == no_slot || state_.stat_of(znode.slot).ephemeral_owner != raw(context_.session)) {
    return false;
  }
  state_.remove_checked(znode.slot, znode.key, state_.find(parent_of(path)), path, context_);
  return true;
}

void AtomicChanges::commit() {
  state_.commit();
}

}  // namespace quorate::tree
