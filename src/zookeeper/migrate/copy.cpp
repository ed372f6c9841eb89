#include "zookeeper/migrate/copy.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <fmt/format.h>
#include <map>
#include <ranges>
#include <tuple>
#include <utility>

#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/limits.hpp"
#include "support/base/text.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::migrate {

namespace {

constexpr std::size_t marks_a_kind = 32;

std::string ids_or_none(std::span<const NodeId> ids) {
  return ids.empty() ? "none" : list_ids(ids);
}

Verdict wait_for(const QuorumSystem& system, std::span<const NodeId> present, std::string_view named_by,
                 std::string_view remarks) {
  const std::string groups = system.groups.empty() ? "" : " with " + formats::describe_groups(system.groups);
  return {.kind = Verdict::Kind::wait,
          .origin = nullptr,
          .reason = fmt::format(
              "waiting for the imported data of {} of ZooKeeper's voters ({}, by {}); compared so far: {}{}",
              system.quorum_text(), ids_or_none(system.voters) + groups, named_by, ids_or_none(present), remarks)};
}

const Stamp* find_mark(const Copy& copy, std::int64_t zxid) {
  const auto found = std::ranges::lower_bound(copy.marks, zxid, {}, &Stamp::zxid);
  return found != copy.marks.end() && found->zxid == zxid ? &*found : nullptr;
}

// `ranked` is sorted newest first. Returns the servers whose acknowledged writes are known to be in the first copy, and
// appends to `remarks` why any others are excluded.
std::vector<NodeId> find_supporters(std::span<const Copy* const> ranked, std::string& remarks) {
  const Copy& candidate = *ranked.front();
  std::vector<NodeId> supporters{candidate.server};
  for (const Copy* copy : ranked.subspan(1)) {
    if (is_related(*copy, candidate)) {
      supporters.push_back(copy->server);
    } else {
      remarks += fmt::format(
          "; servers {0} and {1} have no transaction in common, so they may be from different ensembles (if server {0} "
          "is only far behind, stop it and run quorate import --replace --trust-ensemble there)",
          raw(copy->server), raw(candidate.server));
    }
  }
  std::ranges::sort(supporters);
  return supporters;
}

// Chooses the newest usable copy. An unusable one may be skipped if the older copies still form a majority, because any
// majority has every acknowledged write.
Verdict choose(const QuorumSystem& listed, std::span<const Copy* const> ranked, std::string remarks) {
  std::vector<NodeId> present;
  for (std::span<const Copy* const> rest = ranked; !rest.empty(); rest = rest.subspan(1)) {
    const Copy& candidate = *rest.front();
    present.push_back(candidate.server);
    if (candidate.is_partial) {
      remarks += fmt::format(
          "; the logs of {} end before that zxid, so another server must have it (if none has, see quorate import "
          "--trust-logs)",
          describe(candidate));
      continue;
    }
    const std::vector<NodeId> supporters = find_supporters(rest, remarks);
    if (!listed.is_quorum(supporters)) {
      continue;
    }
    // The configuration file may predate ZooKeeper's last reconfig. So also require a majority of the voters in the
    // candidate's /zookeeper/config, which reflects every acknowledged reconfig.
    const QuorumSystem recorded = candidate.recorded_quorums();
    if (!recorded.voters.empty() && !recorded.is_quorum(supporters)) {
      return wait_for(recorded, supporters, fmt::format("/zookeeper/config on server {}", raw(candidate.server)),
                      remarks);
    }
    return {.kind = Verdict::Kind::start,
            .origin = &candidate,
            .reason = fmt::format("of servers {}, {} has the newest data{}", ids_or_none(supporters),
                                  describe(candidate), remarks)};
  }
  std::ranges::sort(present);
  return wait_for(listed, present, "the server lines", remarks);
}

}  // namespace

std::vector<Stamp> sample_history(const Loaded& loaded) {
  // Sample the creations of the oldest znodes, because even a copy that lags far behind has those.
  std::map<std::int64_t, std::int64_t> marks;
  for (const Znode& znode : loaded.tree->znodes()) {
    const bool is_older = marks.size() < marks_a_kind || znode.stat.czxid < marks.rbegin()->first;
    if (is_older && !znode.is_deleted && znode.stat.czxid > 0) {
      marks.emplace(znode.stat.czxid, znode.stat.ctime);
      if (marks.size() > marks_a_kind) {
        marks.erase(std::prev(marks.end()));
      }
    }
  }
  // Two servers' samples should overlap even if one log ends much earlier. So for each power of two, also sample the
  // newest zxids that are multiples of it. If the logs end n transactions apart, both samples then contain the same
  // multiple of a power of two above n.
  std::array<std::size_t, 33> taken{};  // How many zxids were seen, indexed by their number of trailing zero bits.
  std::size_t newest = 0;
  std::size_t epoch_starts = 0;
  for (const Stamp& stamp : loaded.history | std::views::reverse) {
    const auto counter = static_cast<std::uint32_t>(stamp.zxid);
    const bool is_aligned = taken.at(static_cast<std::size_t>(std::countr_zero(counter)))++ < 2;
    if (newest++ < marks_a_kind || (counter == 1 && epoch_starts++ < marks_a_kind) || is_aligned) {
      marks.emplace(stamp.zxid, stamp.time);
    }
  }
  static_assert(3 * marks_a_kind + 2 * taken.size() <= marks_max);
  std::vector<Stamp> sample;
  sample.reserve(marks.size());
  for (const auto& [zxid, time] : marks) {
    sample.push_back({.zxid = zxid, .time = time});
  }
  return sample;
}

std::vector<NodeId> recorded_voters(const DataTree& data) {
  std::vector<NodeId> voters;
  const std::optional<std::uint32_t> position = data.position_of(tree::members_path);
  for (const std::string_view text : split(position ? data.znodes()[*position].data : empty_bytes, '\n')) {
    const Result<formats::ServerLine> line = formats::parse_server_line(text);
    if (text.starts_with("server.") && line && !line->observer && voters.size() < limits::servers_max &&
        !std::ranges::contains(voters, node_id(line->id))) {
      voters.push_back(node_id(line->id));
    }
  }
  std::ranges::sort(voters);
  return voters;
}

QuorumGroups recorded_groups(const DataTree& data) {
  const std::optional<std::uint32_t> position = data.position_of(tree::members_path);
  const auto lines = formats::GroupLines::in(position ? data.znodes()[*position].data : empty_bytes);
  return lines.resolve(recorded_voters(data)).value_or(QuorumGroups());
}

bool counts(const Copy& copy) {
  return std::ranges::contains(copy.voters, copy.server) && (copy.current_epoch > 0 || copy.last_zxid > 0) &&
         !copy.has_loss;
}

// Within one ensemble, a zxid has the same timestamp on every server, because the leader sets it. Two different
// timestamps for one zxid therefore prove that the copies come from different ensembles.
std::optional<std::string> find_conflict(const Copy& one, const Copy& other) {
  for (const Stamp& mark : one.marks) {
    if (const Stamp* twin = find_mark(other, mark.zxid); twin != nullptr && twin->time != mark.time) {
      return fmt::format(
          "the data of servers {} and {} is not from the same ensemble: they have different transactions at zxid "
          "0x{:x}",
          raw(one.server), raw(other.server), mark.zxid);
    }
  }
  return std::nullopt;
}

bool is_related(const Copy& copy, const Copy& newer) {
  return copy.marks.empty() || std::ranges::any_of(copy.marks, [&newer](const Stamp& mark) {
           const Stamp* twin = find_mark(newer, mark.zxid);
           return twin != nullptr && twin->time == mark.time;
         });
}

// Objects if `own` has a transaction from a later epoch than `origin`. A majority must have reached that epoch, so the
// comparison of copies would have seen it, unless ZooKeeper ran again after the import. Extra transactions from older
// epochs are harmless, because they were never acknowledged. A zxid with counter 0 is not a transaction: it comes from
// the snapshot of a new leader, which may never have had a majority.
std::optional<std::string> find_objection(const Copy& own, const Copy& origin) {
  if (static_cast<std::uint32_t>(own.last_zxid) != 0 && epoch_of(own.last_zxid) > origin.current_epoch) {
    return fmt::format("ZooKeeper has run since {} was imported: {} has later writes", describe(origin), describe(own));
  }
  return find_conflict(own, origin);
}

Verdict compare(std::span<const NodeId> voters, std::span<const Copy> copies, const QuorumGroups& groups) {
  std::vector<const Copy*> ranked;
  std::string uncounted;
  for (const Copy& copy : copies) {
    for (const Copy& other : copies.subspan(static_cast<std::size_t>(&copy - copies.data()) + 1)) {
      if (std::optional<std::string> conflict = find_conflict(copy, other)) {
        return {.kind = Verdict::Kind::refuse, .origin = nullptr, .reason = std::move(*conflict)};
      }
    }
    if (!std::ranges::equal(copy.voters, voters)) {
      uncounted +=
          fmt::format("; server {} was imported with other voters ({})", raw(copy.server), ids_or_none(copy.voters));
    } else if (copy.groups != groups) {
      uncounted += fmt::format("; server {} was imported with other quorums ({})", raw(copy.server),
                               formats::describe_groups(copy.groups));
    } else if (!counts(copy)) {
      uncounted +=
          fmt::format("; server {} does not count (an observer, empty, without a log, or imported with --accept-loss)",
                      raw(copy.server));
    } else {
      ranked.push_back(&copy);
    }
  }
  std::ranges::sort(ranked, std::ranges::greater(), [](const Copy* copy) {
    return std::tuple(copy->current_epoch, copy->last_zxid, !copy->is_partial, copy->server);
  });
  return choose({.voters = {voters.begin(), voters.end()}, .groups = groups}, ranked, std::move(uncounted));
}

std::string describe(const Copy& copy) {
  return fmt::format("server {} (epoch {}, zxid 0x{:x})", raw(copy.server), copy.current_epoch, copy.last_zxid);
}

}  // namespace quorate::migrate
