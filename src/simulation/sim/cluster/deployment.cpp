#include "simulation/sim/cluster/deployment.hpp"

#include <bit>

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "simulation/sim/cluster/place.hpp"

namespace quorate::sim {

MachineSet MachineSet::first(unsigned count) {
  MachineSet set;
  set.bits_ = (std::uint32_t{1} << count) - 1;
  return set;
}

unsigned MachineSet::size() const {
  return static_cast<unsigned>(std::popcount(bits_));
}

std::optional<MachineSet> draw_listing(const MachineSet& listed, unsigned machines, unsigned removals_max, Prng& prng) {
  MachineSet next = listed;
  std::uint64_t to_remove = prng.below(removals_max + 1);
  std::uint64_t to_add = prng.below(3);
  const std::uint64_t offset = prng.below(machines);
  for (unsigned step = 0; step < machines; ++step) {
    const NodeId id{1 + static_cast<std::uint32_t>((offset + step) % machines)};
    if (listed.contains(id) && to_remove > 0) {
      next.erase(id);
      --to_remove;
    } else if (!listed.contains(id) && to_add > 0 && next.size() < raft::voters_max) {
      next.insert(id);
      --to_add;
    }
  }
  return next == listed ? std::nullopt : std::optional(next);
}

std::vector<formats::ServerLine> lines_in_file(const std::optional<Deployment>& deployment, const Knobs& knobs,
                                               std::size_t machines) {
  std::vector<formats::ServerLine> lines;
  for (std::uint32_t id = 1; id <= machines; ++id) {
    if (deployment ? !deployment->listed.contains(NodeId{id}) : knobs.spares > 0 && id > knobs.servers) {
      continue;
    }
    const bool votes = deployment ? !deployment->observers.contains(NodeId{id}) : id <= knobs.servers;
    const auto role = votes ? raft::MemberRole::voter : raft::MemberRole::learner;
    const auto line =
        node::parse_line(NodeId{id}, place_of(NodeId{id}, role, deployment && deployment->moved.contains(NodeId{id})));
    ensure(line.has_value(), "place_of() returns a valid server line");
    lines.push_back(*line);
  }
  return lines;
}

}  // namespace quorate::sim
