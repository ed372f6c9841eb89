#include "replicated_log/node/rescue.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/formats/entry/configuration.hpp"
#include "support/base/ensure.hpp"

namespace quorate::node {

namespace {

// The temporary server that replays the log. No real server can have this id, so the replay executes or skips each
// member's writes exactly as the old cluster did.
constexpr paxos::Seat rescuer{.id = NodeId{UINT64_MAX}, .incarnation = {.high = 1}};

raft::Member sole_voter(const paxos::Seat& seat) {
  return {.id = seat.id, .incarnation_high = seat.incarnation.high, .incarnation_low = seat.incarnation.low};
}

raft::Configuration led_by_rescuer(raft::Configuration configuration) {
  configuration.outgoing.clear();
  configuration.groups.clear();
  configuration.outgoing_groups.clear();
  configuration.leaves_automatically = false;
  for (raft::Member& member : configuration.members) {
    member.role = raft::MemberRole::learner;
  }
  configuration.members.push_back(sole_voter(rescuer));
  return configuration;
}

}  // namespace

NodeConfig rescuer_config() {
  NodeConfig config;
  config.raft.self = rescuer.id;
  config.raft.incarnation = raft::Incarnation{.high = rescuer.incarnation.high, .low = rescuer.incarnation.low};
  config.stream = {.server = rescuer.id, .incarnation = rescuer.incarnation.high, .start = 1};
  // The stored state keeps its level and its zxid. The new cluster raises the level, because it knows the pins.
  config.pinned_level = formats::first_feature_level;
  return config;
}

void hand_to_rescuer(raft::Recovered& log, formats::SnapshotHeader& header) {
  log.configuration = led_by_rescuer(std::move(log.configuration));
  const raft::ConfigurationCodec codec = formats::configuration_codec();
  for (raft::Entry& entry : log.entries) {
    if (entry.kind == raft::EntryKind::configuration) {
      Result<raft::Configuration> configuration = codec.decode(entry.command.view());
      ensure(configuration.has_value(), "a recovered configuration entry is valid");
      entry.command = codec.encode(led_by_rescuer(std::move(*configuration)));
    }
  }
  header.pending_change.reset();
  // Clear the doubts about lost entries, because no other server is left to restore them.
  log.may_lack_last = false;
  log.loss.reset();
  log.awaits_vote_floor = false;  // The rescuer has no peers to ask.
}

// The node gets only one tick, because further ticks would make it continue the old cluster's membership changes. It
// gets no wall time, so the log's time stays unchanged.
void replay_alone(Node& node, const std::function<bool()>& apply) {
  node.tick(after_ms(MonoTime{}, 1000), WallTime{});
  settle_alone(node, apply);
}

void settle_alone(Node& node, const std::function<bool()>& apply) {
  Output output;
  do {
    node.take_output(output);
    if (output.token) {
      node.persisted(*output.token);
    }
    while (apply()) {
    }
  } while (node.has_output());
}

formats::SnapshotHeader first_header(const Node& node, const NewCluster& cluster) {
  formats::SnapshotHeader header = node.snapshot_header();
  header.cluster_high = cluster.id.high;
  header.cluster_low = cluster.id.low;
  header.configuration = raft::Configuration{.members = {sole_voter(cluster.voter)}};
  header.configuration_entry = {};
  header.streams.clear();
  header.pending_change.reset();
  return header;
}

// The data cannot show what other restores of it have issued, so the number is derived from the clock. At 2,048 per
// millisecond it grows faster than any cluster writes, and it stays below 2^53, which JSON represents exactly.
std::uint64_t skip_numbers(std::uint64_t last, WallTime last_time, const NewCluster& cluster) {
  const auto numbers_in = [](std::int64_t milliseconds) {
    constexpr std::int64_t numbers_a_ms = 2048;
    constexpr std::int64_t time_max = 4'000'000'000'000;
    return static_cast<std::uint64_t>(std::clamp<std::int64_t>(milliseconds, 0, time_max) * numbers_a_ms);
  };
  if (cluster.time > last_time && numbers_in(raw(cluster.time)) > last) {
    return numbers_in(raw(cluster.time));
  }
  // The clock is wrong, or the numbers are ahead of it, as after an import from a ZooKeeper with a very high epoch.
  constexpr std::uint64_t numbers_skipped = std::uint64_t{1} << 32U;  // No member falls that far behind its cluster.
  return std::max(last + numbers_skipped + numbers_in(raw(cluster.time) - raw(last_time)),
                  numbers_in(raw(cluster.time)));
}

}  // namespace quorate::node
