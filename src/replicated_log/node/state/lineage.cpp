#include "replicated_log/node/state/lineage.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "support/base/checksum.hpp"

namespace quorate::node {
namespace {

using formats::Leadership;

std::uint64_t identity_of(const raft::Entry& entry) {
  return checksum(entry.command.view(), (raw(entry.index) << 32U) ^ static_cast<std::uint64_t>(raw(entry.time))) | 1U;
}

void end_at(Leadership& leadership, Index last) {
  leadership.last = last;
  leadership.opening = last == leadership.first ? 0 : leadership.opening;
}

bool has_second_use(const formats::Lineage& lineage, const Leadership& one) {
  const auto differ = [](std::uint64_t a, std::uint64_t b) { return a != 0 && b != 0 && a != b; };
  const auto other = std::ranges::lower_bound(lineage, one.term, {}, &Leadership::term);
  return other != lineage.end() && other->term == one.term &&
         (differ(one.noop, other->noop) || differ(one.opening, other->opening));
}

// Whether `log` contradicts what `witness` has committed. An uncommitted tail of an earlier term does not count,
// because any deposed leader may have one.
bool lacks_commit_of(const formats::Standing& log, const formats::Standing& witness) {
  return contradicts(log.lineage, witness.commit, log.last.term >= witness.term ? log.last.index : log.commit.index);
}

void note_time(Leadership& leadership, const raft::Entry& entry) {
  const auto time_ms = static_cast<std::uint64_t>(raw(entry.time));
  leadership.first_ms = entry.index == leadership.first ? time_ms : leadership.first_ms;
  leadership.last_ms = std::max(leadership.last_ms, time_ms);
  if (leadership.command == Index{} && entry.kind == raft::EntryKind::command) {
    leadership.command = entry.index;
    leadership.command_ms = time_ms;
  }
}

// Looks at the leadership's entries up to its first command, and at its last one, as far as they are in memory.
void note_times(Leadership& leadership, const raft::Log& log) {
  const auto is_at_hand = [&](Index index) { return index >= log.first() && log.term_at(index) == leadership.term; };
  for (Index index = std::max(leadership.first, log.first()); leadership.command == Index{} && is_at_hand(index);
       index = next(index)) {
    note_time(leadership, log.at(index));
  }
  if (is_at_hand(leadership.last)) {
    note_time(leadership, log.at(leadership.last));
  }
}

void extend(Leadership& leadership, const raft::Log& log) {
  const auto indexes = std::views::iota(raw(log.start().index), raw(log.last().index) + 1);
  const auto later = std::ranges::upper_bound(indexes, leadership.term, {},
                                              [&log](std::uint64_t index) { return *log.term_at(Index{index}); });
  if (later != indexes.begin() && log.term_at(Index{*(later - 1)}) == leadership.term) {
    end_at(leadership, Index{*(later - 1)});
  }
  const Index second = next(leadership.first);
  if (leadership.noop != 0 && second <= leadership.last && second >= log.first()) {
    leadership.opening = identity_of(log.at(second));
  }
  note_times(leadership, log);
}

}  // namespace

formats::Lineage lineage_through(formats::Lineage lineage, Index index) {
  std::erase_if(lineage, [index](const Leadership& each) { return each.first > index; });
  if (!lineage.empty()) {
    end_at(lineage.back(), std::min(lineage.back().last, index));
  }
  return lineage;
}

bool contradicts(const formats::Lineage& lineage, raft::LogId position, Index limit) {
  return std::ranges::any_of(lineage, [&](const Leadership& each) {
    return each.first <= limit && ((each.term > position.term && each.first <= position.index) ||
                                   (each.term < position.term && std::min(each.last, limit) >= position.index));
  });
}

bool have_forked(const formats::Standing& one, const formats::Standing& other) {
  return lacks_commit_of(one, other) || lacks_commit_of(other, one) ||
         std::ranges::any_of(one.lineage,
                             [&other](const Leadership& each) { return has_second_use(other.lineage, each); });
}

formats::Lineage lineage_of(const raft::Recovered& log, formats::Lineage stored) {
  formats::Lineage lineage = lineage_through(std::move(stored), log.snapshot.index);
  if (contradicts(lineage, log.snapshot)) {
    lineage.clear();
  }
  const auto reach = [&lineage](const raft::Entry& entry) -> Leadership& {
    if (lineage.empty() || lineage.back().term != entry.term) {
      lineage.push_back({.term = entry.term, .first = entry.index});
    }
    lineage.back().last = entry.index;
    note_time(lineage.back(), entry);
    return lineage.back();
  };
  if (log.snapshot.index != Index{}) {
    reach({.term = log.snapshot.term, .index = log.snapshot.index, .time = log.time, .command = {}});
  }
  for (const raft::Entry& entry : log.entries) {
    Leadership& own = reach(entry);
    if (entry.index == own.first && entry.kind == raft::EntryKind::noop) {
      own.noop = identity_of(entry);
    } else if (entry.index == next(own.first) && own.noop != 0) {
      own.opening = identity_of(entry);
    }
  }
  return lineage;
}

bool follow_log(formats::Lineage& lineage, const raft::Log& log) {
  const raft::LogId last = log.last();
  if (!lineage.empty() && lineage.back().term == last.term &&
      (lineage.back().last > lineage.back().first || lineage.back().last == last.index)) {
    if (lineage.back().last != last.index) {
      end_at(lineage.back(), last.index);
      note_times(lineage.back(), log);
    }
    return false;
  }
  std::erase_if(lineage, [&log](const Leadership& each) {
    return each.first >= log.first() && log.term_at(each.first) != each.term;
  });
  if (!lineage.empty()) {
    extend(lineage.back(), log);
  }
  const Index known = lineage.empty() ? Index{} : lineage.back().last;
  for (Index first = std::max(next(known), log.start().index); first <= last.index; first = next(lineage.back().last)) {
    const bool has_noop = first >= log.first() && log.at(first).kind == raft::EntryKind::noop;
    lineage.push_back({.term = *log.term_at(first),
                       .first = first,
                       .last = first,
                       .noop = has_noop ? identity_of(log.at(first)) : 0});
    extend(lineage.back(), log);
  }
  if (lineage.size() > formats::leaderships_max) {
    lineage.erase(lineage.begin(), lineage.end() - formats::leaderships_max);
  }
  return true;
}

}  // namespace quorate::node
