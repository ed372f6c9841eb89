#include "zookeeper/history/undo/outcome.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "zookeeper/tree/common/path.hpp"

namespace quorate::history {
namespace {

// Follows the changes that come after a plan, and tells the undo's own writes from those of other clients.
class OutcomeChecker {
 public:
  OutcomeChecker(const ScopeReader& reader, const UndoPlan& plan) : reader_(reader), plan_(plan) {
    for (const std::vector<UndoAction>* actions : {&plan.removals, &plan.writes}) {
      for (const UndoAction& action : *actions) {
        if (action.present == nullptr || action.target == nullptr || action.sets_data || action.sets_acl) {
          pending_[action.path] = action.target;
        }
      }
    }
    for (const auto& [path, net] : reader.changes().paths()) {
      if (reader.scope().has_path(path)) {
        states_.emplace_hint(states_.end(), path,
                             State{.origin = net.origin ? *net.origin : content_digest(address_of(net.before)),
                                   .present = content_digest(address_of(net.after))});
      }
    }
  }

  void add(const zk::Change& change) {
    if (change.type == zk::ChangeType::counter_raised) {
      return;
    }
    const auto state =
        states_.try_emplace(change.path, State{.origin = content_digest(address_of(change.before))}).first;
    state->second.present = content_digest(address_of(change.after));
    if (state->second.present == state->second.origin) {
      states_.erase(state);
    }
    if (change.cause == zk::ChangeCause::request) {
      Request& request =
          requests_.try_emplace(change.position.zxid, Request{.session = Session::of(change)}).first->second;
      request.session.narrow(Session::of(change));
      // The undo checks versions, so the first change of each planned znode is its own, and shows its session.
      const auto planned = pending_.find(change.path);
      const bool is_first = planned != pending_.end() && begun_.insert(planned->first).second;
      request.is_planned = take_if_planned(change) || request.is_planned;
      if (is_first && request.is_planned) {
        own_sessions_.insert(request.session.key());
      }
    }
  }

  [[nodiscard]] Remainder remainder() const {
    Remainder remainder{.is_exact = !reader_.has_hidden() && !reader_.is_narrowed()};
    for (const auto& [path, state] : states_) {
      if (state.origin == state.present) {
        continue;
      }
      const auto expected =
          std::ranges::lower_bound(plan_.differences, std::string_view(path), PathOrder(), &UndoNote::path);
      if (expected != plan_.differences.end() && expected->path == path) {
        remainder.add(path, expected->reason);
      } else {
        remainder.add(path, pending_.contains(path) ? "the history does not show that it was restored"
                                                    : "it was changed while the undo ran");
      }
    }
    return remainder;
  }

  // Returns the ranges of the undo's own requests, newest first. If sessions are unknown, no scope can filter by one,
  // so the range is split at each request of another client.
  [[nodiscard]] std::vector<UndoScope> take_back() const {
    const std::vector<std::string> tops = reader_.scope().tops();
    std::vector<UndoScope> ranges;
    bool is_open = false;
    for (const auto& [zxid, request] : std::views::reverse(requests_)) {
      const Session& session = request.session;
      if (!(session.is_known() ? own_sessions_.contains(session.key()) : request.is_planned)) {
        is_open = is_open && ranges.back().session.is_known();
        continue;
      }
      // Changes between the two ends of a move have not been read, so without a session only adjacent zxids are safe.
      const bool may_skip = session.is_known() || tops.size() == 1;
      if (!is_open || ranges.back().session.key() != session.key() || (!may_skip && ranges.back().to != zxid)) {
        ranges.push_back(
            {.path = std::string(common_top(tops.front(), tops.back())), .through = zxid, .session = session});
      }
      is_open = true;
      ranges.back().to = zxid - 1;
      ranges.back().session.narrow(session);
    }
    return ranges;
  }

 private:
  struct State {
    std::uint64_t origin = 0;  // The znode's content_digest() at the undo's target zxid. `present` is its digest now.
    std::uint64_t present = 0;
  };
  struct Request {
    Session session{};
    bool is_planned = false;
  };

  // Returns whether the change looks like one of the plan's writes. A znode stays pending until it matches its target,
  // which may take several writes.
  bool take_if_planned(const zk::Change& change) {
    const auto planned = pending_.find(change.path);
    if (planned == pending_.end()) {
      return false;
    }
    const zk::ZnodeImage* target = planned->second;
    const zk::ZnodeImage* after = address_of(change.after);
    const bool are_both = target != nullptr && after != nullptr;
    const bool has_data = are_both && !has_other_data(*target, *after);
    if (target == after || (has_data && target->acl == after->acl)) {
      pending_.erase(planned);
    }
    return after == nullptr || has_data || (are_both && change.type != zk::ChangeType::data_changed);
  }

  const ScopeReader& reader_;
  const UndoPlan& plan_;
  std::map<std::string_view, const zk::ZnodeImage*> pending_;  // The targets that have not been reached yet.
  std::map<std::string, State, PathOrder> states_;
  std::map<std::int64_t, Request> requests_;
  std::set<std::string_view> begun_;  // The planned znodes that have had a change.
  std::set<std::uint64_t> own_sessions_;
};

}  // namespace

void Remainder::add(std::string_view path, std::string_view reason) {
  auto group = std::ranges::find(groups, reason, &Group::reason);
  if (group == groups.end()) {
    group = groups.insert(group, {.reason = reason, .example = std::string(path)});
  }
  ++group->count;
  ++total;
}

void Remainder::write(JsonWriter& json) const {
  json.field("differing", total).field("differing_exact", is_exact).key("differences").begin_array();
  for (const Group& group : groups) {
    json.begin_object();
    json.field("reason", group.reason).field("count", group.count).field("example", group.example).end();
  }
  json.end();
}

Remainder remainder_of(const ScopeReader& reader, const UndoPlan& plan) {
  Remainder remainder{.is_exact = !reader.has_hidden() && !reader.is_narrowed()};
  for (const UndoNote& note : plan.differences) {
    remainder.add(note.path, note.reason);
  }
  return remainder;
}

std::string obstacle_to_taking_back(const UndoPlan& plan) {
  namespace may = zk::permission;
  const auto hides_hash = [](const UndoAction& each) {
    return "the ACL of " + std::string(each.path) + " has a password hash that your login may not read";
  };
  std::map<std::string_view, std::int32_t> needed;  // The permissions for the reverse writes.
  for (const UndoAction& removal : plan.removals) {
    if (has_hidden_hash(removal.present->acl)) {
      return hides_hash(removal);
    }
    needed[tree::parent_of(removal.path)] |= may::create;
  }
  bool changes_znodes = !plan.removals.empty();
  for (const UndoAction& write : std::views::reverse(plan.writes)) {
    if (write.sets_acl && has_hidden_hash(write.present->acl)) {
      return hides_hash(write);
    }
    changes_znodes = changes_znodes || write.present == nullptr || write.sets_data || write.sets_acl;
    if (write.present == nullptr) {
      needed[tree::parent_of(write.path)] |= may::remove;
    }
    const std::int32_t wanted = write.sets_acl ? may::admin : needed[write.path];
    if ((write.target->granted & wanted) != wanted) {
      return "the restored ACL of " + std::string(write.path) + " does not let your login reverse it";
    }
  }
  return changes_znodes || plan.counts().all() == 0 ? "" : "a sequence counter is never lowered";
}

zk::Result<UndoOutcome> check_outcome(const ScopeReader& reader, const UndoPlan& plan, std::int64_t now) {
  OutcomeChecker checker(reader, plan);
  Areas areas;
  for (const std::string& top : reader.scope().tops()) {
    areas[top] = true;
  }
  const zk::Result<void> read = reader.visit_all(areas, {.after = reader.now(), .through = now},
                                                 [&checker](const zk::Change& each) { checker.add(each); });
  if (!read) {
    return std::unexpected(read.error());
  }
  return UndoOutcome{.remainder = checker.remainder(), .take_back = checker.take_back()};
}

}  // namespace quorate::history
