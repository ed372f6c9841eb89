#include "simulation/sim/incidents/site.hpp"

#include <algorithm>

#include "replicated_log/node/common/server_list.hpp"
#include "simulation/sim/cluster/place.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"

namespace quorate::sim::incidents {

QuorumSystem Incident::quorums() const {
  QuorumSystem system{.groups = groups};
  for (std::uint64_t id = 1; id <= voters; ++id) {
    system.voters.push_back(NodeId{id});
  }
  return system;
}

Site::Site(const Incident& incident, std::uint64_t seed, const Trace::Sink& sink)
    : prng(fork(seed, 1)), trace_(scheduler, sink), network_(scheduler, trace_, fork(seed, 2)) {
  host::ClusterOptions cluster;
  cluster.trusts_empty = !incident.is_guarded;
  cluster.allows_single_voter = incident.voters == 1;
  cluster.groups = incident.groups;
  quorums = incident.quorums();
  cluster.heartbeat_ms = 250;
  for (std::uint64_t id = 1; id <= incident.fates.size() && !incident.is_standalone; ++id) {
    const auto role = id <= incident.voters ? raft::MemberRole::voter : raft::MemberRole::learner;
    cluster.servers.push_back(node::parse_line(NodeId{id}, place_of(NodeId{id}, role)).value());
  }
  trace_.plan(seed, "", "recovery", static_cast<unsigned>(incident.voters),
              static_cast<unsigned>(incident.fates.size() - incident.voters), 0);
  const Surroundings around{
      .scheduler = scheduler, .network = network_, .judges = unused_judges_, .trace = trace_, .knobs = knobs_};
  for (std::uint64_t id = 1; id <= incident.fates.size(); ++id) {
    machines.emplace_back(around, NodeId{id}, cluster,
                          incident.has_log_directory ? machine_paths : storage::Paths{.data = "data", .log = "data"},
                          prng);
  }
}

bool Site::run(std::int64_t milliseconds, const std::function<bool()>& is_done) {
  constexpr std::int64_t step_ms = 100;
  for (; milliseconds > 0 && !judges.violation() && !is_done(); milliseconds -= step_ms) {
    for (const MonoTime end = after_ms(scheduler.now(), std::min(milliseconds, step_ms)); scheduler.step(end);) {
    }
    watch();
  }
  return is_done();
}

bool Site::settle() {
  const auto has_role = [this](const Machine& each) {
    return !each.is_running() ||
           (each.takes_clients() && raft::is_voter(each.member()->replica().core().configuration(), each.id()) ==
                                        (raw(each.id()) <= quorums.voters.size()));
  };
  const bool is_settled = run(60'000, [&] { return std::ranges::all_of(machines, has_role); });
  run(2200);
  return is_settled;
}

Machine* Site::find_serving() {
  const auto found = std::ranges::find_if(machines, &Machine::takes_clients);
  return found == machines.end() ? nullptr : &*found;
}

std::unique_ptr<Machine> Site::make_spare(const Machine& like) {
  const NodeId place{machines.size() + 1};
  host::ClusterOptions cluster = like.cluster_options();
  cluster.servers[raw(like.id()) - 1] = node::parse_line(like.id(), place_of(place, raft::MemberRole::voter)).value();
  const Surroundings around{
      .scheduler = scheduler, .network = network_, .judges = unused_judges_, .trace = trace_, .knobs = knobs_};
  auto spare = std::make_unique<Machine>(around, like.id(), cluster, like.paths(), prng);
  spare->place = place;
  return spare;
}

recovery::Environment Site::environment(Disk& disk) {
  return {.disk = disk,
          .now = [this] { return Clock::true_time(scheduler.now()); },
          .random = [this] { return prng.next_u64(); }};
}

Result<recovery::SavedState> Site::read_backup() {
  backup_.restart();
  storage::DataDirectory directory =
      storage::DataDirectory::inspect(wire::content_format, backup_, machines.front().paths()).value();
  tree::Tree tree(0);
  formats::SnapshotHeader header = storage::recover(directory, wire::sink_of(tree), {}).value().header.value();
  return recovery::state_of_snapshot(std::move(header), std::move(tree));
}

}  // namespace quorate::sim::incidents
