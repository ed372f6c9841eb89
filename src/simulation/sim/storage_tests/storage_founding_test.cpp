// The record of a server's part in a founding, on a disk that loses what was not synced (R-107, R-119, L-106).

#include <cstdint>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "replicated_log/host/startup/cluster_record.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "simulation/sim/kernel/disk.hpp"
#include "zookeeper/wire/disk/content_format.hpp"

namespace quorate::sim {
namespace {

const storage::Paths paths{.data = "data", .log = "data"};
// A server that is in no cluster yet.
const storage::Identity fresh{.node = NodeId{1}, .incarnation_high = 42, .incarnation_low = 43};

// What a founder writes one after the other: it enrols, promises, accepts, and belongs to the cluster.
std::vector<paxos::FoundingState> life_of_a_founder() {
  const paxos::Cluster cluster{.id = {.high = 7, .low = 8},
                               .founders = {{.seat = {.id = NodeId{1}, .incarnation = {42, 43}}, .address = "a:1:2"}}};
  std::vector<paxos::FoundingState> states(1);
  states.push_back({.enrolled = paxos::seats_of(cluster), .decree = {}, .cluster = {}});
  states.push_back(states.back());
  states.back().decree.promised = {.counter = 1, .proposer = NodeId{1}};
  states.push_back(states.back());
  states.back().decree.accepted =
      paxos::Proposal{.ballot = states.back().decree.promised, .value = paxos::encode_cluster(cluster)};
  states.push_back({.enrolled = {}, .decree = {}, .cluster = cluster});
  return states;
}

// Writes all of them, and then the cluster's id into the identity; how many writes were confirmed.
std::size_t live(Disk& disk) {
  auto directory = storage::DataDirectory::open(wire::content_format, disk, paths, fresh);
  if (!directory || !directory->begin_start(0)) {
    return 0;
  }
  const std::vector<paxos::FoundingState> states = life_of_a_founder();
  for (std::size_t written = 1; written < states.size(); ++written) {
    if (!storage::write_founding(*directory, states[written])) {
      return written - 1;
    }
  }
  return states.size() - (directory->join_cluster(7, 8) ? 0 : 1);
}

TEST(StorageFounding, a_crash_leaves_the_old_record_or_the_new_one) {
  const std::vector<paxos::FoundingState> states = life_of_a_founder();
  Disk whole;
  ASSERT_EQ(live(whole), states.size());
  const std::uint64_t operations = whole.operations();
  ASSERT_GT(operations, 20U);
  for (std::uint64_t last = 1; last <= operations; ++last) {
    for (std::uint64_t seed = 0; seed < 16; ++seed) {
      SCOPED_TRACE("operation " + std::to_string(last) + ", seed " + std::to_string(seed));
      Disk disk;
      disk.crash_at(last, seed % 2 == 0);
      const std::size_t confirmed = live(disk);
      disk.lose_power(seed);
      auto directory = storage::DataDirectory::open(wire::content_format, disk, paths, fresh);
      ASSERT_TRUE(directory) << directory.error().message;
      const auto read = storage::read_founding(*directory);
      ASSERT_TRUE(read) << read.error().message;
      const paxos::FoundingState state = read->value_or(paxos::FoundingState{});
      const std::size_t known = std::min(confirmed, states.size() - 1);
      EXPECT_TRUE(state == states[known] || (known + 1 < states.size() && state == states[known + 1]));
      if (confirmed == states.size()) {
        EXPECT_EQ(directory->identity().cluster_high, 7U);
      }
      if (directory->identity().cluster_high != 0) {
        EXPECT_TRUE(state.cluster.has_value()) << "the identity names a cluster only after the record does";
      }
      // Whatever was left behind, it can go on.
      ASSERT_TRUE(directory->begin_start(0));
      EXPECT_TRUE(storage::write_founding(*directory, states.back()));
    }
  }
}

TEST(StorageFounding, the_record_of_another_cluster_is_refused) {
  for (const std::uint64_t cluster_low : {8U, 9U}) {
    Disk disk;
    storage::Identity identity = fresh;
    identity.cluster_high = 7;
    identity.cluster_low = cluster_low;
    auto directory = storage::DataDirectory::open(wire::content_format, disk, paths, identity);
    ASSERT_TRUE(directory && storage::write_founding(*directory, life_of_a_founder().back()));
    EXPECT_EQ(host::founding_state({}, *directory).has_value(), cluster_low == 8);
  }
}

TEST(StorageFounding, a_record_that_rots_is_damage_and_not_a_new_server) {  // R-118, L-106
  Disk disk;
  (void)live(disk);
  disk.restart();
  disk.corrupt("data/founding", 20, 1);
  const auto directory = storage::DataDirectory::open(wire::content_format, disk, paths, fresh);
  ASSERT_TRUE(directory);
  const auto read = storage::read_founding(*directory);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, ErrorCode::corrupt);
  EXPECT_NE(read.error().message.find("data/founding"), std::string::npos);
}

}  // namespace
}  // namespace quorate::sim
