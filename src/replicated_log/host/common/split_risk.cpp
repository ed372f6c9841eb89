#include "replicated_log/host/common/split_risk.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <ranges>
#include <utility>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/formats/quorum_groups.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::host {

namespace {

struct KnownConfiguration {
  raft::Configuration configuration;
  bool is_committed = false;
};

// Whether a quorum of `logged` can remain after `self` and any quorum of `listed` have left.
bool may_remain(const QuorumSystem& logged, const QuorumSystem& listed, NodeId self) {
  return std::ranges::any_of(listed.subsets(), [&](std::vector<NodeId> leaving) {
    leaving.push_back(self);
    return (listed.voters.empty() || listed.is_quorum(leaving)) && !logged.meets_every_quorum(leaving);
  });
}

std::string quorums_named(const QuorumSystem& system) {
  return servers_named(system.voters) +
         (system.groups.empty() ? "" : " (" + formats::describe_groups(system.groups) + ")");
}

// Collects the configurations in the log and in the entries salvaged from damaged files. The bootstrap configuration is
// left out, because a log that holds no later configuration is too short to show who the voters are.
std::map<raft::LogId, KnownConfiguration> known_configurations(const MemberEvidence& evidence) {
  std::map<raft::LogId, KnownConfiguration> known;
  for (const raft::StoredConfiguration& kept : evidence.kept) {
    if (kept.id != raft::LogId{}) {
      known[kept.id] = {.configuration = kept.configuration, .is_committed = kept.id.index <= evidence.commit};
    }
  }
  for (const raft::SalvagedRun& run : evidence.salvage) {
    for (const raft::Entry& entry : run.entries) {
      const raft::LogId id{.term = entry.term, .index = entry.index};
      if (entry.kind != raft::EntryKind::configuration || id <= evidence.last) {
        continue;
      }
      if (Result<raft::Configuration> decoded = formats::decode_configuration(entry.command.view())) {
        known[id] = {.configuration = std::move(*decoded), .is_committed = entry.index <= run.commit};
      }
    }
  }
  return known;
}

bool is_marked_entry_lost(const MemberEvidence& evidence) {
  const auto is_marked = [&evidence](const raft::Entry& entry) {
    return raft::LogId{.term = entry.term, .index = entry.index} == evidence.marked;
  };
  return evidence.marked > evidence.last && evidence.marked.index != raft::unknown_index &&
         std::ranges::none_of(evidence.salvage, [&](const raft::SalvagedRun& run) {
           return std::ranges::any_of(run.entries, is_marked);
         });
}

}  // namespace

std::optional<std::string> find_split_risk(const MemberEvidence& evidence, const QuorumSystem& listed, NodeId self) {
  const std::map<raft::LogId, KnownConfiguration> known = known_configurations(evidence);
  if (!known.empty() && is_marked_entry_lost(evidence)) {
    return fmt::format("the lost entry {} changed the members, and nothing shows how", raw(evidence.marked.index));
  }
  // Check the newest committed configuration and all later ones, because some server may be using any of them.
  for (const auto& [id, each] : std::views::reverse(known)) {
    for (const QuorumSystem& voters :
         {raft::incoming_quorums(each.configuration),
          each.is_committed ? QuorumSystem() : raft::outgoing_quorums(each.configuration)}) {
      if (may_remain(voters, listed, self)) {
        return fmt::format("entry {} names {} as the voters, which can elect a leader without a {} of the listed {}",
                           raw(id.index), quorums_named(voters), listed.groups.empty() ? "majority" : "quorum",
                           quorums_named(listed));
      }
    }
    if (each.is_committed) {
      break;
    }
  }
  return std::nullopt;
}

std::optional<std::string> objection_of(NodeId objector) {
  if (objector == NodeId{}) {
    return std::nullopt;
  }
  return fmt::format("the log of server {} shows a change of members", raw(objector));
}

std::string servers_named(const std::vector<NodeId>& ids) {
  return (ids.size() == 1 ? "server " : "servers ") + list_ids(ids);
}

}  // namespace quorate::host
