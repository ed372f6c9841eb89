#include "history/undo/outcome.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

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
      Request& request = requests_[change.position.zxid];
      request.is_own = take_if_planned(change) || request.is_own;
      request.session = change.author ? std::optional(change.author->session_id) : request.session;
      hides_authors_ = hides_authors_ || !change.author;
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

  [[nodiscard]] std::vector<UndoScope> take_back() const {
    const UndoScope& undone = reader_.scope();
    std::vector<UndoScope> ranges = own_ranges();
    if (undone.moved_to.empty()) {
      return ranges;
    }
    if (ranges.size() == 1 && has_moved_all_back()) {
      ranges.front().moved_to = std::exchange(ranges.front().path, undone.moved_to);
      return ranges;
    }
    std::vector<UndoScope> scopes;
    for (UndoScope& range : ranges) {
      if (range.session || range.through == range.to + 1) {
        range.path = common_top(undone.path, undone.moved_to);
      } else {
        scopes.emplace_back(range).path = undone.moved_to;
      }
      scopes.push_back(range);
    }
    return scopes;
  }

 private:
  struct State {
    std::uint64_t origin = 0;  // The znode's content_digest() at the undo's target zxid. `present` is its digest now.
    std::uint64_t present = 0;
  };
  struct Request {
    bool is_own = false;
    std::optional<std::int64_t> session{};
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

  // Returns the zxid ranges of the undo's own requests, newest first. One range with a session filter is normally
  // enough. If authors are hidden, no such filter is possible, so the range is split at each request of another client.
  [[nodiscard]] std::vector<UndoScope> own_ranges() const {
    std::vector<UndoScope> ranges;
    bool is_open = false;
    for (const auto& [zxid, request] : std::views::reverse(requests_)) {
      if (!request.is_own) {
        is_open = is_open && !hides_authors_;
        continue;
      }
      if (!std::exchange(is_open, true)) {
        ranges.push_back({.path = reader_.scope().path,
                          .through = zxid,
                          .session = hides_authors_ ? std::nullopt : request.session});
      }
      ranges.back().to = zxid - 1;
    }
    return ranges;
  }

  [[nodiscard]] bool has_moved_all_back() const {
    const UndoScope& undone = reader_.scope();
    const auto is_restored = [&](const UndoAction& each) {
      return each.present == nullptr && is_within(each.path, undone.path);
    };
    return plan_.conflicts.empty() && plan_.left_alone.empty() &&
           std::cmp_equal(std::ranges::count_if(plan_.writes, is_restored), plan_.removals.size());
  }

  const ScopeReader& reader_;
  const UndoPlan& plan_;
  std::map<std::string_view, const zk::ZnodeImage*> pending_;  // The targets that have not been reached yet.
  std::map<std::string, State, PathOrder> states_;
  std::map<std::int64_t, Request> requests_;
  bool hides_authors_ = false;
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

zk::Result<UndoOutcome> check_outcome(const ScopeReader& reader, const UndoPlan& plan, std::int64_t now) {
  OutcomeChecker checker(reader, plan);
  if (const zk::Result<void> read = reader.read_on(now, [&checker](const zk::Change& each) { checker.add(each); });
      !read) {
    return std::unexpected(read.error());
  }
  return UndoOutcome{.remainder = checker.remainder(), .take_back = checker.take_back()};
}

}  // namespace quorate::history
