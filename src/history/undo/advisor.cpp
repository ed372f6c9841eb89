#include "history/undo/advisor.hpp"

namespace quorate::history {
namespace {

UndoScope scope_of_deletes(const Run& run) {
  const zk::Change& change = run.newest;
  return {.path = run.top,
          .to = run.first.zxid - 1,
          .through = change.position.zxid,
          .session = change.author ? std::optional(change.author->session_id) : std::nullopt,
          .only = zk::ChangeType::deleted};
}

}  // namespace

std::optional<UndoAdvisor::Advice> UndoAdvisor::advise(const Run& run) {
  const zk::Change& change = run.newest;
  const std::int64_t zxid = change.position.zxid;
  advised_.erase(advised_.upper_bound(zxid), advised_.end());
  const bool is_lock = is_ephemeral_image(address_of(change.after ? change.after : change.before)) &&
                       (run.count == 1 || change.position.ordinal == 0);
  if (change.cause != zk::ChangeCause::request || is_lock ||
      (advised_.contains(zxid) && advised_.contains(run.first.zxid))) {
    return std::nullopt;
  }
  // A single create or setData is rarely part of a larger action, and each search takes several requests. Such changes
  // therefore get a smaller budget of searches.
  const bool is_lone = change.after && change.type != zk::ChangeType::acl_changed && change.position.ordinal == 0;
  std::size_t& left = is_lone ? lone_searches_left_ : searches_left_;
  zk::Result<Action> action = zk::error(zk::Code::limit_reached, "");
  if (left > 0) {
    --left;
    action = finder_.find(change.path, zxid);
  }
  if (!action && transactions_left_ > 0) {
    --transactions_left_;
    action = finder_.find_transaction(change.path, zxid);
  }
  if (!action || action->scope.to >= run.first.zxid || !action->scope.has_path(run.top)) {
    if (change.after) {
      // Suggest nothing, because a scope for this path could also undo unlisted changes that the transaction made below
      // it.
      return std::nullopt;
    }
    return Advice{.scope = scope_of_deletes(run), .may_be_partial = action && action->may_be_partial};
  }
  for (const Transaction* transaction : action->transactions) {
    advised_.insert(transaction->zxid);
  }
  if (action->changes == 1 && change.type == zk::ChangeType::counter_raised) {
    return std::nullopt;
  }
  return Advice{.scope = action->scope,
                .whole = action->changes == run.count ? "" : action->summary(),
                .may_be_partial = action->may_be_partial};
}

}  // namespace quorate::history
