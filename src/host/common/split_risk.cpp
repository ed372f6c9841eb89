#include "host/common/split_risk.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <ranges>
#include <utility>

#include "base/text.hpp"
#include "formats/entry/configuration.hpp"

namespace quorate::host {

namespace {

struct KnownConfiguration {
  raft::Configuration configuration;
  bool is_committed = false;
};

// Whether a majority of `voters` can remain after `self` and any majority of `listed` have left.
bool may_remain(const std::vector<NodeId>& voters, const std::vector<NodeId>& listed, NodeId self) {
  std::size_t inside = 0;
  std::size_t outside = 0;
  for (const NodeId voter : voters) {
    if (!std::ranges::binary_search(listed, voter)) {
      ++outside;
    } else if (voter != self) {
      ++inside;
    }
  }
  const std::size_t minority = listed.empty() ? 0 : (listed.size() - 1) / 2;
  return outside + std::min(inside, minority) > voters.size() / 2;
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

std::optional<std::string> find_split_risk(const MemberEvidence& evidence, const std::vector<NodeId>& listed,
                                           NodeId self) {
  const std::map<raft::LogId, KnownConfiguration> known = known_configurations(evidence);
  if (!known.empty() && is_marked_entry_lost(evidence)) {
    return fmt::format("the lost entry {} changed the members, and nothing shows how", raw(evidence.marked.index));
  }
  // Check the newest committed configuration and all later ones, because some server may be using any of them.
  for (const auto& [id, each] : std::views::reverse(known)) {
    for (const std::vector<NodeId>& voters :
         {incoming_voters(each.configuration),
          each.is_committed ? std::vector<NodeId>() : each.configuration.outgoing}) {
      if (may_remain(voters, listed, self)) {
        return fmt::format(
            "entry {} names {} as the voters, which can elect a leader without a majority of the listed {}",
            raw(id.index), servers_named(voters), servers_named(listed));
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

std::vector<NodeId> incoming_voters(const raft::Configuration& configuration) {
  std::vector<NodeId> voters;
  for (const raft::Member& member : configuration.members) {
    if (member.role == raft::MemberRole::voter) {
      voters.push_back(member.id);
    }
  }
  return voters;
}

std::string servers_named(const std::vector<NodeId>& ids) {
  std::string list;
  for (const NodeId id : ids) {
    append_item(list, std::to_string(raw(id)));
  }
  return (ids.size() == 1 ? "server " : "servers ") + list;
}

}  // namespace quorate::host
