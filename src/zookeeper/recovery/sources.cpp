#include "zookeeper/recovery/sources.hpp"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::recovery {

namespace {

// Whether another cluster was started from all of this data, so that the row has nothing of its own to lose.
bool is_continued_elsewhere(const ServerReport& row, const ServerReports& rows) {
  return std::ranges::any_of(rows, [&row](const ServerReport& other) {
    return other.origin && (!other.is_restored() || row.damage == ServerReport::Damage::diverged) &&
           row.state != ServerReport::State::serving && covers(*other.origin, host::history_of(row));
  });
}

// Whether `row` cannot share a side with `member`, so that the operator has to choose between them.
bool is_rival_of(const ServerReport& row, const ServerReport& member) {
  const DataEnd own = host::history_of(row);
  const host::Kinship kinship = host::compare(own, host::history_of(member));
  if (row.end.cluster != member.end.cluster || kinship == host::Kinship::forked) {
    return true;
  }
  const bool serves = member.state == ServerReport::State::serving;
  if (serves && row.is_restored() && (row.aside || is_set_back_on_purpose(row))) {
    return true;  // The operator has restored this data to replace that of the cluster.
  }
  // Where the rows cannot tell, a server's own verdict counts, and so do writes that the serving cluster has not
  // reached.
  const auto has_diverged = [](const ServerReport& each) { return each.damage == ServerReport::Damage::diverged; };
  const Index certain = row.directory == ServerReport::Directory::own ? own.ancestry.committed : own.index;
  return kinship == host::Kinship::unknown &&
         (has_diverged(row) != has_diverged(member) || (serves && !row.is_running() && certain > member.end.index));
}

// Data from before a fork fits either side. It joins the one that serves, or else the most up-to-date one.
std::vector<Side> group_by_history(const ServerReports& rows) {
  std::vector<const ServerReport*> ranked;
  for (const ServerReport& row : rows) {
    if (row.end.cluster != 0 && !is_continued_elsewhere(row, rows)) {
      ranked.push_back(&row);
    }
  }
  // Equal servers keep the order of their rows.
  std::ranges::sort(ranked, std::greater(), [&rows](const ServerReport* row) {
    return std::tuple(row->state == ServerReport::State::serving, row->end.term, row->end.index, rows.data() - row);
  });
  std::vector<Side> sides;
  for (const ServerReport* const row : ranked) {
    const auto fits = [&](const Side& side) {
      return std::ranges::none_of(side.servers, [&](NodeId id) {
        const ServerReport& member = row_at(rows, id);
        const bool lags = member.state == ServerReport::State::serving && id != side.servers.front();
        return !lags && is_rival_of(*row, member);
      });
    };
    const auto found = std::ranges::find_if(sides, fits);
    Side& side = found != sides.end() ? *found : sides.emplace_back();
    if (side.servers.empty() || is_behind(side.end, row->end)) {
      side.best = row->server;
      side.end = row->end;
    }
    side.servers.push_back(row->server);
    side.is_set_back = side.is_set_back || is_set_back_on_purpose(*row);
    side.origin = row->origin && !row->is_restored() ? row->origin : side.origin;
    side.is_serving = side.is_serving || row->state == ServerReport::State::serving;
  }
  return sides;
}

// A cluster that was started from another one's data was meant to replace it, and so was a deliberate restore.
// Otherwise the longer log has more to lose.
bool is_preferred(const Side& one, const Side& other) {
  const auto rank = [](const Side& side, const Side& rival) {
    return std::tuple(side.origin && side.origin->cluster == rival.end.cluster, side.is_set_back, side.end.index,
                      side.is_serving);
  };
  return rank(one, other) > rank(other, one);
}

// What the operator has to do to go on from a source. Among equal sources, the first of these is the best.
enum class Effort : std::uint8_t { start, accept_loss, rescue, rebuild, copy_to_voter };

Effort effort_of(const Source& source, const ServerReports& rows) {
  if (source.kind != Source::Kind::directory || source.has_journal) {
    return Effort::rebuild;
  }
  const ServerReport& row = row_at(rows, source.server);
  if (!row.is_voter) {
    return Effort::copy_to_voter;
  }
  if (row.directory == ServerReport::Directory::restored) {
    return Effort::start;
  }
  if (row.damage == ServerReport::Damage::diverged) {  // Its state may be wrong although its log is right.
    return Effort::rebuild;
  }
  return row.acceptance == ServerReport::Acceptance::none ? Effort::rescue : Effort::accept_loss;
}

// Lists all data from which the side could go on, and each journal together with the data that it may continue.
std::vector<Source> list_sources(const ServerReports& rows, const Side* side, const DataEnd& backup) {
  const auto is_of_side = [&](const ServerReport& row) { return side != nullptr && has_id(side->servers, row.server); };
  // Beside a second side of the same cluster, data may belong to either unless it is shown to continue this one.
  const bool has_rival = side != nullptr && std::ranges::any_of(rows, [&](const ServerReport& row) {
                           return row.end.cluster == side->end.cluster && !is_of_side(row);
                         });
  const auto continues_side = [&](const DataEnd& data) {
    const auto has_forked = [&](const ServerReport& row) {
      return is_of_side(row) && host::have_forked(data, host::history_of(row));
    };
    return std::ranges::none_of(rows, has_forked) &&
           (!has_rival || host::compare(data, side->end) != host::Kinship::unknown);
  };
  const DataEnd usable = continues_side(backup) ? backup : DataEnd{};
  std::vector<Source> sources{{.kind = Source::Kind::backup, .end = usable}};
  for (const ServerReport& row : rows) {
    if (is_of_side(row)) {
      for (const auto& [kind, data] :
           {std::pair(Source::Kind::directory, row.end), std::pair(Source::Kind::backup, usable)}) {
        const DataEnd end = with_journal(data, row.journal);
        sources.push_back({.kind = kind, .server = row.server, .has_journal = end != data, .end = end});
      }
    }
    if (row.aside && continues_side(*row.aside)) {
      sources.push_back({.kind = Source::Kind::aside, .server = row.server, .end = *row.aside});
    }
  }
  return sources;
}

bool is_better(const Source& one, const Source& other, const ServerReports& rows) {
  if (one.end.cluster != other.end.cluster) {
    return one.end.zxid > other.end.zxid;  // A restore raises the zxids.
  }
  return is_behind(other.end, one.end) ||
         (!is_behind(one.end, other.end) && effort_of(one, rows) < effort_of(other, rows));
}

}  // namespace

// A restore to a point in time has the term 0, because the journal records no terms.
bool is_set_back_on_purpose(const ServerReport& row) {
  return row.is_restored() && row.end.index != Index{} &&
         (row.end.term == Term{} || is_behind(row.end, row.aside.value_or(DataEnd{})));
}

bool is_outdated_directory(const ServerReport& row, const ServerReports& rows) {
  const auto is_replacement = [&row](const formats::LoggedVoter& voter) {
    return voter.id == row.owner && voter.incarnation != row.incarnation;
  };
  return row.directory == ServerReport::Directory::own && std::ranges::any_of(rows, [&](const ServerReport& other) {
           return is_behind(row.end, other.end) && !other.voter_sets.empty() &&
                  std::ranges::any_of(other.voter_sets.front().members, is_replacement);
         });
}

const ServerReport& row_at(const ServerReports& rows, NodeId server) {
  const auto found = std::ranges::find(rows, server, &ServerReport::server);
  ensure(found != rows.end(), "a step names only listed servers");
  return *found;
}

bool has_id(const std::vector<NodeId>& ids, NodeId id) {
  return std::ranges::find(ids, id) != ids.end();
}

std::vector<Side> find_sides(const ServerReports& rows) {
  std::vector<Side> sides;
  for (Side& side : group_by_history(rows)) {
    std::ranges::sort(side.servers);
    const auto has_data = [&rows](NodeId id) {
      return row_at(rows, id).end.index != Index{} || row_at(rows, id).journal.first_zxid != 0;
    };
    if (side.is_serving || std::ranges::any_of(side.servers, has_data)) {
      const auto place = std::ranges::find_if(sides, [&side](const Side& other) { return is_preferred(side, other); });
      sides.insert(place, std::move(side));
    }
  }
  return sides;
}

std::optional<Source> find_best_source(const ServerReports& rows, const Side* side,
                                       const std::optional<DataEnd>& backup) {
  std::optional<Source> best;
  for (const Source& source : list_sources(rows, side, backup.value_or(DataEnd{}))) {
    const bool fits = source.end.index != Index{} && (side == nullptr || source.end.cluster == side->end.cluster);
    if (fits && (!best || is_better(source, *best, rows))) {
      best = source;
    }
  }
  return best;
}

}  // namespace quorate::recovery
