#include "recovery/sources.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/ensure.hpp"

namespace quorate::recovery {

namespace {

bool is_continued_elsewhere(const ServerRow& row, const ServerRows& rows) {
  return std::ranges::any_of(rows, [&row](const ServerRow& other) {
    return other.origin && (!other.is_restored() || row.damage == ServerRow::Damage::diverged) &&
           row.state != ServerRow::State::serving && covers(*other.origin, with_journal(row.end, row.journal));
  });
}

// Whether the row may have writes that the serving members of its cluster lack. That happens if those were set back to
// older disks. A server finds it out only by following their leader, which it may be unable to do.
bool has_diverged(const ServerRow& row, const ServerRows& rows) {
  if (row.damage == ServerRow::Damage::diverged || row.state == ServerRow::State::serving) {
    return row.damage == ServerRow::Damage::diverged;
  }
  const ServerRow* serving = nullptr;
  for (const ServerRow& other : rows) {
    if (other.state == ServerRow::State::serving && other.end.cluster == row.end.cluster && !other.voter_sets.empty() &&
        (serving == nullptr || other.end.index > serving->end.index)) {
      serving = &other;
    }
  }
  if (serving == nullptr) {
    return false;
  }
  // Members that may have lost writes skip this many terms when they elect a leader among themselves.
  constexpr std::uint64_t terms_skipped_in_doubt = 1000;
  const bool is_own = row.directory == ServerRow::Directory::own && !row.voter_sets.empty();
  if (is_own && raw(serving->end.term) > raw(row.end.term) + terms_skipped_in_doubt) {
    return true;
  }
  const bool has_other_voters = is_own && row.voter_sets.front() != serving->voter_sets.front();
  if (is_own && !has_other_voters && !row.is_running()) {
    // A former leader may have a longer log, but a journal has only committed entries.
    return row.journal.last_zxid > serving->end.zxid;
  }
  // Data that was restored with --set-aside is meant to replace this cluster.
  return row.end.index > serving->end.index || (has_other_voters && row.is_running()) ||
         (row.is_restored() && row.aside);
}

// A cluster that was started from another one's data was meant to replace it. Otherwise the longer log has more to
// lose.
bool is_preferred(const Side& one, const Side& other) {
  const auto rank = [](const Side& side, const Side& rival) {
    return std::tuple(side.origin && side.origin->cluster == rival.end.cluster, side.end.index, side.is_serving);
  };
  return rank(one, other) > rank(other, one);
}

// Among equal sources, the one that needs the least work is the best.
int effort_of(const Source& source, const ServerRows& rows) {
  if (source.kind != Source::Kind::directory || source.has_journal) {
    return 3;
  }
  const ServerRow& row = row_at(rows, source.server);
  if (!row.is_voter) {
    return 4;
  }
  if (row.directory == ServerRow::Directory::restored) {
    return 0;
  }
  return row.acceptance == ServerRow::Acceptance::none ? 2 : 1;
}

bool is_better(const Source& one, const Source& other, const ServerRows& rows) {
  if (one.end.cluster != other.end.cluster) {
    return one.end.zxid > other.end.zxid;  // A restore raises the zxids.
  }
  return is_behind(other.end, one.end) ||
         (!is_behind(one.end, other.end) && effort_of(one, rows) < effort_of(other, rows));
}

}  // namespace

const ServerRow& row_at(const ServerRows& rows, NodeId server) {
  const auto found = std::ranges::find(rows, server, &ServerRow::server);
  ensure(found != rows.end(), "a step names only listed servers");
  return *found;
}

bool has_id(const std::vector<NodeId>& ids, NodeId id) {
  return std::ranges::find(ids, id) != ids.end();
}

std::vector<Side> find_sides(const ServerRows& rows) {
  std::map<std::pair<std::uint64_t, bool>, Side> by_history;
  for (const ServerRow& row : rows) {
    if (row.end.cluster == 0 || is_continued_elsewhere(row, rows)) {
      continue;
    }
    Side& side = by_history[{row.end.cluster, has_diverged(row, rows)}];
    if (side.servers.empty() || is_behind(side.end, row.end)) {
      side.best = row.server;
      side.end = row.end;
    }
    side.servers.push_back(row.server);
    side.origin = row.origin && !row.is_restored() ? row.origin : side.origin;
    side.is_serving = side.is_serving || row.state == ServerRow::State::serving;
  }
  std::vector<Side> sides;
  for (auto& [history, side] : by_history) {
    const auto has_data = [&rows](NodeId id) {
      return row_at(rows, id).end.index != Index{} || row_at(rows, id).journal.first_zxid != 0;
    };
    if (side.is_serving || std::ranges::any_of(side.servers, has_data)) {
      const auto place =
          std::ranges::find_if(sides, [&each = side](const Side& other) { return is_preferred(each, other); });
      sides.insert(place, std::move(side));
    }
  }
  return sides;
}

std::optional<Source> find_best_source(const ServerRows& rows, const Side* side, const std::optional<DataEnd>& backup) {
  std::optional<Source> best;
  const auto offer = [&](Source::Kind kind, NodeId server, const DataEnd& data, const formats::JournalReach& journal) {
    const DataEnd end = with_journal(data, journal);
    const Source source{.kind = kind, .server = server, .has_journal = end != data, .end = end};
    if (end.index != Index{} && (side == nullptr || end.cluster == side->end.cluster) &&
        (!best || is_better(source, *best, rows))) {
      best = source;
    }
  };
  offer(Source::Kind::backup, NodeId{}, backup.value_or(DataEnd{}), {});
  // After a divergence, the positions of the other side's data say nothing about this side's writes.
  const bool is_forked = side != nullptr && has_diverged(row_at(rows, side->best), rows);
  for (const ServerRow& row : rows) {
    if (side != nullptr && has_id(side->servers, row.server)) {
      offer(Source::Kind::directory, row.server, row.end, row.journal);
      offer(Source::Kind::backup, row.server, backup.value_or(DataEnd{}), row.journal);
    }
    if (!is_forked) {
      offer(Source::Kind::aside, row.server, row.aside.value_or(DataEnd{}), {});
    }
  }
  return best;
}

}  // namespace quorate::recovery
