#include "zookeeper/history/undo/surroundings.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <ranges>

#include "zookeeper/history/entries.hpp"

namespace quorate::history {
namespace {

// The changes of one session from the long pause before its part of the scope to the long pause after it.
struct Stretch {
  // The changes outside the scope within one subtree.
  struct Group {
    zk::ChangeType type{};  // That of the topmost change.
    std::size_t count = 0;
  };

  UndoScope whole{};
  std::int64_t first_ms = 0;
  std::int64_t last_ms = 0;
  std::size_t changes = 0;
  std::map<std::string, Group, PathOrder> groups{};
  bool has_unseen = false;

  void add(const zk::Change& change, const SessionSpan& span, const UndoScope& scope) {
    const std::int64_t zxid = change.position.zxid;
    const bool is_after_pause = !whole.through || change.time_ms - last_ms > entry_pause_ms_max;
    if (is_after_pause && zxid > span.last_zxid) {
      return;
    }
    if (!whole.through || (is_after_pause && zxid <= span.first.zxid)) {
      *this = {.whole = {.path = scope.path, .to = zxid - 1, .session = span.session}, .first_ms = change.time_ms};
    }
    whole.through = zxid;
    last_ms = change.time_ms;
    has_unseen = has_unseen || change.path.empty();
    if (change.path.empty() || change.type == zk::ChangeType::counter_raised) {
      return;
    }
    ++changes;
    whole.path.resize(common_top(whole.path, change.path).size());
    whole.session.narrow(Session::of(change));
    if (scope.selects(change) == Selected::no) {
      count_outside(change);
    }
  }

  void count_outside(const zk::Change& change) {
    constexpr std::size_t groups_max = 100'000;
    auto next = groups.upper_bound(change.path);
    if (next != groups.begin() && is_within(change.path, std::prev(next)->first)) {
      ++std::prev(next)->second.count;
      return;
    }
    Group group{.type = change.type, .count = 1};
    for (; next != groups.end() && is_within(next->first, change.path); next = groups.erase(next)) {
      group.count += next->second.count;
    }
    if (groups.size() < groups_max) {
      groups.emplace_hint(next, change.path, group);
    }
  }

  void report(Surroundings& into) const {
    into.has_unseen = into.has_unseen || has_unseen;
    const std::string author = whole.session.is_known() ? "the same session" : "an unknown session";
    for (const auto& [path, group] : groups) {
      const bool is_write = group.type != zk::ChangeType::created && group.type != zk::ChangeType::deleted;
      std::string reason(is_write ? "changed" : zk::name_of(group.type));
      reason += group.count > 1 ? ", with " + counted_things(group.count - 1, "more change") + " at or below it," : "";
      into.left_out.push_back({.path = path, .reason = reason.append(" by ").append(author).append(" at that time")});
    }
    // Without a session, a wider range could select the changes of others.
    if (!groups.empty() && (whole.session.is_known() || whole.through == whole.to + 1)) {
      into.wholes.push_back(
          {.summary = "the session's " + counted_things(changes, "change") + " within " + whole.path, .scope = whole});
    }
  }
};

}  // namespace

zk::Result<Surroundings> find_surroundings(const ScopeReader& reader, const SessionReader& sessions) {
  const SessionSpans& spans = reader.sessions();
  const UndoScope& scope = reader.scope();
  Surroundings found;
  if (spans.empty()) {
    return found;
  }
  std::int64_t first_ms = std::ranges::min(std::views::values(spans), {}, &SessionSpan::first_ms).first_ms;
  const std::int64_t last_ms = std::ranges::max(std::views::values(spans), {}, &SessionSpan::last_ms).last_ms;
  // An application may never pause. The margin bounds the search, and still covers the other half of a large move.
  const std::int64_t margin_ms = 60'000 + (2 * (last_ms - first_ms));
  const std::int64_t from_ms = first_ms - margin_ms;
  const zk::Result<zk::Position> end = position_at(sessions.pages(), last_ms + margin_ms);
  std::map<std::uint64_t, Stretch> stretches;
  const auto visit = [&](const zk::Change& change) {
    if (const auto span = spans.find(Session::of(change).key()); span != spans.end()) {
      stretches[span->first].add(change, span->second, scope);
    }
    const std::int64_t zxid = change.position.zxid;
    found.has_unseen_in_range =
        found.has_unseen_in_range || (change.path.empty() && zxid > scope.to && zxid <= scope.through.value_or(zxid));
  };
  const zk::Result<SessionReader::Coverage> coverage =
      end ? sessions.read(spans, from_ms, std::min(end->zxid - 1, reader.now()), /*only_deletes=*/false, visit)
          : std::unexpected(end.error());
  for (const Stretch& stretch : std::views::values(stretches)) {
    stretch.report(found);
    first_ms = std::min(first_ms, stretch.first_ms);
    found.may_be_partial = found.may_be_partial || stretch.last_ms + entry_pause_ms_max > last_ms + margin_ms;
  }
  const zk::Result<zk::Position> pause =
      coverage ? position_at(sessions.pages(), first_ms - entry_pause_ms_max) : std::unexpected(coverage.error());
  if (!pause) {
    return std::unexpected(pause.error());
  }
  found.has_unseen_in_range = found.has_unseen_in_range || coverage->is_blind;
  found.may_be_partial =
      found.may_be_partial || coverage->is_cut || *pause < coverage->gap_end || first_ms - entry_pause_ms_max < from_ms;
  return found;
}

}  // namespace quorate::history
