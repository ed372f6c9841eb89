#include "history/undo/undo_search.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <string_view>

#include "base/text.hpp"
#include "history/undo/moves.hpp"
#include "tree/common/path.hpp"

namespace quorate::history {
namespace {

constexpr std::size_t examined_actions_max = 1000;
constexpr std::size_t left_out_lines_max = 1000;
constexpr std::size_t nearby_lines_max = 5;

std::string_view done_to(zk::ChangeType type) {
  return type == zk::ChangeType::created ? "created" : type == zk::ChangeType::deleted ? "deleted" : "changed";
}

// The part of a suggested scope that is within `path` and after `to`.
UndoScope limited(UndoScope scope, const std::string& path, std::int64_t to) {
  if (!scope.moved_to.empty() && !overlaps(path, true, scope.path)) {
    scope.path = std::exchange(scope.moved_to, {});
  } else if (!scope.moved_to.empty() && !is_within(scope.moved_to, path)) {
    scope.moved_to.clear();
    scope.only = zk::ChangeType::deleted;
  }
  scope.path = is_within(scope.path, path) ? scope.path : path;
  scope.to = std::max(scope.to, to);
  return scope;
}

// Returns one scope for everything from the transaction `first` through `action`, or nullopt if they do not belong
// together. `first` is the transaction right after the undo's target zxid. This is needed because a line of a history
// listing, or an undo command that version 0.3.0 printed, can cover several actions, such as the deletes of siblings.
std::optional<UndoScope> scope_of_run(const Transaction& first, const Action& action, const std::string& path) {
  const Transaction& last = *action.transactions.back();
  const bool is_whole = action.changes > 1 && last.changes.back().path == action.top;
  const bool may_be_wider = !is_whole && (last.session || last.changes.size() > 1);
  const zk::ChangeType type =
      action.kind == Action::Kind::removal ? zk::ChangeType::deleted : zk::ChangeType::acl_changed;
  if (first.zxid > action.scope.to || first.session != last.session || action.kind == Action::Kind::move) {
    return std::nullopt;
  }
  UndoScope run{.path = path, .to = first.zxid - 1, .through = last.zxid, .session = action.scope.session};
  if (first.is_all(type) && last.is_all(type) &&
      first.changes.back().acl_checksum == last.changes.back().acl_checksum && (action.top == path || may_be_wider)) {
    run.only = type;
    return run;
  }
  // A copy can end with ACL changes, because it sets restrictive ACLs after its writes.
  const bool is_copy =
      first.changes.size() > 1 && first.is_all(zk::ChangeType::created) && first.changes.front().path == path;
  return is_copy && last.session && action.kind == Action::Kind::acl_change ? std::optional(run) : std::nullopt;
}

}  // namespace

UndoSearch::UndoSearch(PageSource pages, UndoRequest request, std::string server_path, UndoLimits limits)
    : pages_(std::move(pages)),
      request_(std::move(request)),
      server_path_(std::move(server_path)),
      limits_(limits),
      scope_(request_.scope),
      finder_(pages_, limits) {}

zk::Result<void> UndoSearch::run(std::int64_t now) {
  zk::Result<void> result = scope_.validate();
  if (result && scope_.through > now) {
    return zk::error(zk::Code::bad_arguments, "the cluster has not reached " + hex_id(*scope_.through));
  }
  result = result && request_.action ? narrow_to_action(*request_.action) : result;
  result = result ? reader_.emplace(pages_, scope_, limits_).read(now) : result;
  result = result ? reader_->read_surroundings() : result;
  if (!result) {
    return result;
  }
  plan_ = plan_undo(reader_->changes(), {.path = scope_.path,
                                         .moved_to = scope_.moved_to,
                                         .server_path = server_path_,
                                         .on_conflict = request_.on_conflict,
                                         .has_hidden_deletes = reader_->has_hidden_deletes(),
                                         .above_exclusions = reader_->above_exclusions()});
  result = request_.action ? result : examine_plan();
  report(nearby_, "at about that time, perhaps by the same command", nearby_lines_max);
  notice_earlier_delete();
  add_doubts_about_plan();
  return result;
}

zk::Result<void> UndoSearch::check_permitted() const {
  const bool may_lack_changes = reader_->has_hidden() && (!scope_.through || reader_->has_hidden_deletes());
  if (plan_.withheld.empty() && (!may_lack_changes || reader_->has_exclusion())) {
    return {};
  }
  return zk::error(zk::Code::no_auth,
                   std::string(plan_.withheld.empty() ? scope_.path : plan_.withheld) +
                       ": some of the changes are hidden by an ACL or history.exclude, so the undo is incomplete");
}

// Warns about deletes just before the scope. A pause, a create or a new session may have split a recursive delete in
// two.
void UndoSearch::notice_earlier_delete() {
  const auto top = reader_->changes().paths().find(scope_.path);
  const bool is_top_deleted = top != reader_->changes().paths().end() && is_net_delete(top->second);
  if (!scope_.through || !cut_actions_.empty() ||
      (is_top_deleted ? top->second.before->counter == 0 : scope_.only != zk::ChangeType::deleted)) {
    return;
  }
  const zk::Result<zk::ChangePage> page = pages_(
      scope_.path, {.recursive = true, .backwards = true, .from = zk::Position{scope_.to + 1}, .max_bytes = 16 << 10});
  if (!page) {
    return;
  }
  const auto found = std::ranges::find_if(page->changes, [this](const zk::Change& each) {
    return each.path == scope_.path
               ? !each.before
               : !each.after && each.cause == zk::ChangeCause::request && !is_ephemeral_image(&*each.before);
  });
  if (found != page->changes.end() && !found->after) {
    doubts_.insert("deletes before the scope are not undone; the last one is " + found->path + " in " +
                   hex_id(found->position.zxid));
  }
}

void UndoSearch::add_doubts_about_plan() {
  if (reader_->has_hidden()) {
    doubts_.insert(std::string(reader_->has_exclusion() ? "history.exclude covers" : "an ACL hides") +
                   " some znodes within " + scope_.path + (scope_.moved_to.empty() ? "" : " or " + scope_.moved_to) +
                   ", which are neither restored nor counted");
  }
  if (reader_->is_narrowed()) {
    doubts_.insert(scope_.path + " has too many later changes to count them all");
  }
  if (!scope_.session && scope_.through > scope_.to + 1) {
    doubts_.insert(
        "the scope names no session, which needs the admin permission; check that the plan has nobody else's change");
  }
  if (server_path_.empty() && !plan_.removals.empty()) {
    doubts_.insert(
        "changes outside the chroot cannot be seen, so a znode to delete may have been moved here and be the only "
        "copy; make the plan without the chroot to find out");
  }
  const auto is_quota = [this](const LeftOut& each) { return is_within(each.path, server_path_ + "/quota"); };
  if (!server_path_.empty() && std::ranges::any_of(left_out_, is_quota)) {
    doubts_.insert("quotas are not moved back; correct them with delquota and setquota in quorate shell");
  }
}

zk::Result<void> UndoSearch::narrow_to_action(std::int64_t zxid) {
  if (scope_.through || scope_.only || !scope_.moved_to.empty()) {
    return zk::error(
        zk::Code::bad_arguments,
        "an action decides the end of the range, the kind of changes and the other end of a move by itself");
  }
  const zk::Result<Action> action = finder_.find(scope_.path, zxid);
  if (!action) {
    return std::unexpected(action.error());
  }
  if (const std::optional<std::int64_t> session = finder_.burst().session;
      scope_.session && session && scope_.session != session) {
    return zk::error(zk::Code::bad_arguments, hex_id(zxid) + " is a request of session " + hex_id(*session));
  }
  const zk::Result<Burst> first = BurstReader(pages_, limits_.changes_max).read_one(scope_.path, scope_.to + 1);
  const std::optional<UndoScope> run =
      first ? scope_of_run(first->transactions.front(), *action, scope_.path) : std::nullopt;
  scope_ = run.value_or(limited(action->scope, scope_.path, scope_.to));
  examine(*action);
  return {};
}

// For each znode in the plan, finds and examines the action that changed it. The number of searches is limited, so the
// znodes to delete come first: any of them could be the only copy of a moved znode.
zk::Result<void> UndoSearch::examine_plan() {
  std::size_t actions = 0;
  for (const std::vector<UndoAction>* planned : {&plan_.removals, &plan_.writes}) {
    for (const UndoAction& znode : *planned) {
      const NetChange& net = reader_->changes().paths().find(znode.path)->second;
      for (const std::int64_t zxid : {net.first_zxid, net.last_zxid}) {
        const bool is_amid_run = scope_.only && scope_.through > zxid && zxid > scope_.to + 1;
        if (!znode.is_shown() || !net.is_selected || is_amid_run || examined_.contains(zxid)) {
          continue;
        }
        const zk::Result<Action> action = ++actions > examined_actions_max
                                              ? zk::error(zk::Code::limit_reached, "")
                                              : finder_.find(std::string(znode.path), zxid);
        if (action) {
          examine(*action);
        } else if (action.error().code == zk::Code::limit_reached || action.error().code == zk::Code::history_gap) {
          doubts_.insert("not all of these changes could be examined, so some may belong to a transaction or a " +
                         std::string("command that also changed znodes outside ") + scope_.path);
          return {};
        } else if (action.error().code == zk::Code::bad_arguments) {
          examined_.insert(zxid);  // The servers made this change on their own, so it belongs to no action.
        } else {
          return std::unexpected(action.error());
        }
      }
    }
  }
  return {};
}

// If the change is outside the scope, counts it in `groups` and returns true. Any groups below the changed path are
// merged into the group for that path.
bool UndoSearch::count_in(Groups& groups, const Transaction& transaction, const Footprint& change) const {
  if (change.is_ephemeral || change.type == zk::ChangeType::counter_raised ||
      scope_.has(transaction.zxid, change.type, change.path)) {
    return false;
  }
  auto next = groups.upper_bound(change.path);
  if (next != groups.begin() && is_within(change.path, std::prev(next)->first)) {
    ++std::prev(next)->second.count;
    return true;
  }
  Group group{.type = change.type, .count = 1};
  for (; next != groups.end() && is_within(next->first, change.path); next = groups.erase(next)) {
    group.count += next->second.count;
  }
  groups.emplace_hint(next, change.path, group);
  return true;
}

// Notes the session's other deletes, which may belong to an unrecognized command such as an unproven move. A delete
// with a hidden author could be any client's, so it is noted only if it is near the path or follows a possible copy.
void UndoSearch::notice_nearby(const Action& action) {
  const Burst& burst = finder_.burst();
  const std::pair extent(burst.transactions.front().zxid, burst.transactions.back().zxid);
  const bool may_be_a_copy =
      action.kind != Action::Kind::move && action.transactions.front()->is_all(zk::ChangeType::created);
  if (std::exchange(noticed_burst_, extent) == extent) {
    return;
  }
  const bool has_siblings = action.kind == Action::Kind::removal && scope_.path.rfind('/') > 0;
  const std::string_view vicinity = has_siblings ? tree::parent_of(scope_.path) : scope_.path;
  UndoScope wider = scope_;
  wider.only = zk::ChangeType::deleted;
  for (const Transaction& each : burst.transactions) {
    const bool is_later = each.zxid > scope_.to;
    if (each.session != burst.session || !each.is_all(zk::ChangeType::deleted) || !(is_later || scope_.through) ||
        !(burst.session || is_within(each.top(), vicinity) || (may_be_a_copy && is_later)) ||
        examined_.contains(each.zxid) || !noticed_.insert(each.zxid).second) {
      continue;
    }
    for (const Footprint& change : each.changes) {
      if (count_in(nearby_, each, change)) {
        wider.path.resize(common_top(wider.path, change.path).size());
        wider.to = std::min(wider.to, each.zxid - 1);
        wider.through = std::max(wider.through.value_or(0), each.zxid);
      }
    }
  }
  if (action.kind == Action::Kind::removal && scope_.through && scope_.moved_to.empty() &&
      (wider.to < scope_.to || wider.through > scope_.through)) {
    doubts_.insert("with the other deletes of that time, the scope would be " + wider.text());
  }
}

void UndoSearch::examine(const Action& action) {
  Groups outside;
  bool is_cut = false;
  for (const Transaction* transaction : action.transactions) {
    examined_.insert(transaction->zxid);
    for (const Footprint& change : transaction->changes) {
      const bool is_left = count_in(outside, *transaction, change);
      is_cut = is_cut || (is_left && action.scope.has(transaction->zxid, change.type, change.path));
    }
  }
  report(outside, "by " + action.summary() + ", but outside the scope", left_out_lines_max);
  if (is_cut) {
    cut_actions_.push_back({.summary = action.summary(), .top = action.top, .whole = action.scope});
  }
  notice_nearby(action);
  if (action.may_be_partial) {
    doubts_.insert(action.summary() + " may be only a part of a command, whose rest is not in the history");
  }
  // Warn that a hidden change elsewhere could be the deletion of a move's source. Hidden changes within the scope's
  // path get their own warning in add_doubts_about_plan().
  if (finder_.burst().has_hidden && scope_.moved_to.empty() && !plan_.removals.empty()) {
    doubts_.insert(
        "an ACL or history.exclude hides some changes of that time, so a znode to delete may have been moved here "
        "and be the only copy");
  }
}

void UndoSearch::report(const Groups& groups, const std::string& cause, std::size_t lines_max) {
  std::size_t lines = 0;
  for (const auto& [path, group] : groups) {
    ++lines;
    const bool is_last = lines == lines_max && groups.size() > lines;
    left_out_.push_back(
        {.path = path,
         .reason = std::string(done_to(group.type)) +
                   (group.count > 1 ? ", with " + std::to_string(group.count - 1) + " more at or below it, " : " ") +
                   cause + (is_last ? "; so were " + std::to_string(groups.size() - lines) + " other paths" : "")});
    if (is_last) {
      return;
    }
  }
}

}  // namespace quorate::history
