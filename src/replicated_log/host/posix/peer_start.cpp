#include "replicated_log/host/posix/peer_start.hpp"

#include <string>

#include "replicated_log/host/posix/founding_lane.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "support/net/clock.hpp"

namespace quorate::host {

namespace {

constexpr std::string_view stopped_in_bootstrap = "stopped before bootstrap completed";

}  // namespace

WallTime PeerStart::wall_time() const {
  return net::wall_now();
}

storage::Identity PeerStart::fresh_identity() {
  const bool is_alone = options_.cluster.is_alone();
  return {.cluster_high = is_alone ? true_random() : 0,
          .cluster_low = is_alone ? true_random() : 0,
          .node = options_.node,
          .incarnation_high = true_random(),
          .incarnation_low = true_random()};
}

Started<void> PeerStart::run(StartStage& stage, std::string_view if_stopped) {
  FoundingLane lane(options_, stage.identity(), std::move(listeners_), hooks_);
  std::vector<PeerPort::FoundingReceived> received;
  std::vector<paxos::FoundingEnvelope> outgoing;
  while (!stage.is_over(net::monotonic_now())) {
    if (!lane.wait(received)) {
      return start_failure(StartFailure::Kind::stopped, std::string(if_stopped));
    }
    stage.set_incompatible(lane.incompatible_server());
    if (const Result<void> turned = stage.turn(received, net::monotonic_now(), outgoing); !turned) {
      return start_failure(StartFailure::Kind::unusable, turned.error().message);
    }
    // Send even if the stage has just ended, because the other servers are waiting for these messages.
    lane.send(outgoing);
  }
  listeners_ = lane.take_listeners();
  return {};
}

Started<paxos::Cluster> PeerStart::find_cluster(storage::DataDirectory& directory, const paxos::FoundingState& state) {
  ClusterSearch search(options_, directory, state);
  if (const Started<void> ended = run(search, stopped_in_bootstrap); !ended) {
    return std::unexpected(ended.error());
  }
  if (search.cluster() == nullptr) {
    return start_failure(StartFailure::Kind::new_lines, {});
  }
  return *search.cluster();
}

Started<bool> PeerStart::avoid_second_cluster(storage::DataDirectory& directory, const paxos::Cluster& cluster) {
  SecondClusterCheck check(options_, directory, cluster, net::monotonic_now());
  if (const Started<void> ended = run(check, stopped_in_bootstrap); !ended) {
    return std::unexpected(ended.error());
  }
  return check.has_found_member();
}

Started<bool> PeerStart::await_leader(const storage::Identity& identity, bool is_endless) {
  for (;;) {
    LeaderWait wait(options_.cluster, identity, net::monotonic_now());
    if (const Started<void> ended = run(wait, "stopped before the other servers responded"); !ended) {
      return std::unexpected(ended.error());
    }
    if (wait.has_found_leader() || !is_endless) {
      return wait.has_found_leader();
    }
    options_.logger.warning("still waiting for the other servers to have a leader, from which this server can resync");
  }
}

Started<CopyFate> PeerStart::settle_copy(const storage::Identity& identity) {
  CopyWait wait(options_, identity);
  if (const Started<void> ended = run(wait, "stopped before the other servers responded"); !ended) {
    return std::unexpected(ended.error());
  }
  const std::optional<CopyFate> fate = wait.fate();
  return fate ? Started<CopyFate>(*fate) : start_failure(StartFailure::Kind::new_lines, {});
}

}  // namespace quorate::host
