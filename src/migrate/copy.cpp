#include "migrate/copy.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <fmt/format.h>
#include <map>
#include <ranges>
#include <tuple>
#include <utility>

#include "base/limits.hpp"
#include "tree/tree.hpp"
#include "wire/server_line.hpp"

namespace quorate::migrate {

namespace {

constexpr std::size_t marks_a_kind = 32;

bool has_id(std::span<const NodeId> ids, NodeId id) {
  return std::ranges::find(ids, id) != ids.end();
}

std::string list_ids(std::span<const NodeId> ids) {
  std::string text;
  for (const NodeId id : ids) {
    text += fmt::format("{}{}", text.empty() ? "" : ", ", raw(id));
  }
  return text.empty() ? "none" : text;
}

// What is missing for `present` to be a majority of `voters`; nullopt if nothing is.
std::optional<std::string> find_shortfall(std::span<const NodeId> voters, std::span<const NodeId> present,
                                          std::string_view named_by) {
  const std::size_t majority = voters.size() / 2 + 1;
  if (std::cmp_greater_equal(std::ranges::count_if(voters, [&](NodeId id) { return has_id(present, id); }), majority)) {
    return std::nullopt;
  }
  return fmt::format("waiting for the imported data of {} of ZooKeeper's voters ({}, by {}); compared so far: {}",
                     majority, list_ids(voters), named_by, list_ids(present));
}

}  // namespace

std::vector<Stamp> sample_history(const Loaded& loaded) {
  // The oldest znodes exist in every copy, however far it lags.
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
  // Two logs that end n transactions apart share a multiple of the next power of two above n.
  std::array<std::size_t, 33> taken{};  // By the number of trailing zeros in the zxid's counter.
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
  for (const auto piece : (position ? data.znodes()[*position].data : empty_bytes) | std::views::split('\n')) {
    const std::string_view text(piece.begin(), piece.end());
    const std::size_t equals = text.find('=');
    if (text.starts_with("server.") && equals != std::string_view::npos) {
      const Result<wire::ServerLine> line = wire::parse_server_line(text.substr(0, equals), text.substr(equals + 1));
      if (line && !line->observer && voters.size() < limits::servers_max && !has_id(voters, node_id(line->id))) {
        voters.push_back(node_id(line->id));
      }
    }
  }
  std::ranges::sort(voters);
  return voters;
}

bool counts(const Copy& copy) {
  return has_id(copy.voters, copy.server) && (copy.current_epoch > 0 || copy.last_zxid > 0) && !copy.has_loss;
}

// A zxid names one transaction for the whole life of an ensemble, and its time is the leader's.
std::optional<std::string> find_conflict(const Copy& one, const Copy& other) {
  for (const Stamp& mark : one.marks) {
    const auto twin = std::ranges::lower_bound(other.marks, mark.zxid, {}, &Stamp::zxid);
    if (twin != other.marks.end() && twin->zxid == mark.zxid && twin->time != mark.time) {
      return fmt::format(
          "the data of servers {} and {} is not from the same ensemble: they have different transactions at zxid "
          "0x{:x}",
          raw(one.server), raw(other.server), mark.zxid);
    }
  }
  return std::nullopt;
}

// A transaction of epoch e exists only after a majority has reached currentEpoch e, which the comparison would have
// seen. Transactions of earlier epochs that the origin lacks were never acknowledged.
std::optional<std::string> find_objection(const Copy& own, const Copy& origin) {
  if (epoch_of(own.last_zxid) > origin.current_epoch) {
    return fmt::format("ZooKeeper has run since {} was imported: {} has later writes", describe(origin), describe(own));
  }
  return find_conflict(own, origin);
}

Verdict compare(std::span<const NodeId> voters, std::span<const Copy> copies) {
  const auto rank = [](const Copy* copy) { return std::tuple(copy->current_epoch, copy->last_zxid, copy->server); };
  std::vector<NodeId> present;
  std::string uncounted;
  const Copy* highest = nullptr;
  for (const Copy& copy : copies) {
    for (const Copy& other : copies.subspan(static_cast<std::size_t>(&copy - copies.data()) + 1)) {
      if (std::optional<std::string> conflict = find_conflict(copy, other)) {
        return {.kind = Verdict::Kind::refuse, .origin = nullptr, .reason = std::move(*conflict)};
      }
    }
    if (!std::ranges::equal(copy.voters, voters)) {
      uncounted +=
          fmt::format("; server {} was imported with other voters ({})", raw(copy.server), list_ids(copy.voters));
    } else if (!counts(copy)) {
      uncounted += fmt::format("; server {} does not count (an observer, empty, or imported with --accept-loss)",
                               raw(copy.server));
    } else {
      present.push_back(copy.server);
      highest = highest == nullptr || rank(&copy) > rank(highest) ? &copy : highest;
    }
  }
  std::ranges::sort(present);
  std::optional<std::string> shortfall = find_shortfall(voters, present, "the server lines");
  // The server lines may be older than the last reconfig, which the highest copy knows of if it was acknowledged.
  if (!shortfall && highest != nullptr && !highest->recorded_voters.empty()) {
    shortfall = find_shortfall(highest->recorded_voters, present,
                               fmt::format("/zookeeper/config on server {}", raw(highest->server)));
  }
  if (shortfall || highest == nullptr) {
    return {.kind = Verdict::Kind::wait, .origin = nullptr, .reason = shortfall.value_or("") + uncounted};
  }
  return {.kind = Verdict::Kind::start,
          .origin = highest,
          .reason = fmt::format("of servers {}, {} has the newest data", list_ids(present), describe(*highest))};
}

std::string describe(const Copy& copy) {
  return fmt::format("server {} (epoch {}, zxid 0x{:x})", raw(copy.server), copy.current_epoch, copy.last_zxid);
}

}  // namespace quorate::migrate
