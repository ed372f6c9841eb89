// Server ids 0 and above 254 in every format that names a server (docs/internals/formats/server-ids.md).

#include <array>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/formats/packing.hpp"
#include "replicated_log/formats/peer/payload_fields.hpp"
#include "replicated_log/formats/peer/peer_hello.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "zookeeper/wire/entry/command.hpp"

namespace quorate::wire {
namespace {

constexpr std::array sample_servers{node_id(0),   node_id(1),          node_id(253),          node_id(254),
                                    node_id(255), node_id(1ULL << 32), node_id(server_id_max)};

TEST(server_ids, a_vote_survives_the_log) {
  for (const NodeId id : sample_servers) {
    const raft::HardState state{.term = Term{3}, .vote = id};
    std::string block;
    formats::encode_segment_header(block, {.hard_state = state});
    EXPECT_EQ(formats::decode_segment_header(block)->hard_state.vote, id);
    std::string record;
    formats::encode_record(record, {.position = 8192, .hard_state = state}, "payload", 7);
    const std::optional<formats::DecodedRecord> back = formats::decode_record(record, 7);
    ASSERT_TRUE(back && back->header.hard_state && !back->has_unknown_flags);
    EXPECT_EQ(back->header.hard_state->vote, id);
    EXPECT_EQ(back->header.position, 8192U);
  }
}

TEST(server_ids, survive_entries_and_the_bootstrap_value) {
  raft::Configuration configuration;
  paxos::Cluster cluster{.id = {.high = 1, .low = 2}, .founders = {}};
  for (const NodeId id : sample_servers) {
    configuration.members.push_back({.id = id, .incarnation_high = 1});
    configuration.removed.push_back({.id = id, .incarnation_high = 2});
    cluster.founders.push_back({.seat = {.id = id, .incarnation = {.high = 1, .low = 1}}, .address = "a:1:2"});
    Command command;
    command.stream = {.server = id, .incarnation = 1, .start = UINT64_MAX};
    command.number = UINT64_MAX;
    std::string bytes;
    encode_command(bytes, command);
    std::vector<tree::Identity> scratch;
    EXPECT_EQ(decode_command(bytes, scratch)->stream.server, id);
  }
  std::string bytes;
  formats::encode_configuration(bytes, configuration);
  EXPECT_EQ(formats::decode_configuration(bytes).value(), configuration);
  EXPECT_EQ(paxos::seats_of(paxos::decode_cluster(paxos::encode_cluster(cluster).view()).value()),
            paxos::seats_of(cluster));
}

TEST(server_ids, take_one_byte_in_messages_unless_extended) {
  for (const NodeId id : sample_servers) {
    std::string bytes;
    formats::FieldWriter(bytes).server(id);
    EXPECT_EQ(bytes.size() > 1, is_extended(id));
    const Blob payload = Blob::adopt(std::move(bytes));
    formats::FieldReader reader(payload);
    NodeId back{};
    reader.server(back);
    EXPECT_TRUE(reader.finished());
    EXPECT_EQ(back, id);
  }
}

TEST(server_ids, a_greeting_with_an_extended_id_reads_as_a_newer_version_at_level_1) {
  for (const NodeId from : sample_servers) {
    const formats::PeerIdentity sender{
        .cluster = {.high = 1, .low = 1}, .server = from, .incarnation = {.high = 1, .low = 1}, .start = 1};
    std::string answer;
    formats::encode_hello_answer(answer, {.sender = sender});
    EXPECT_EQ(formats::decode_hello_answer(answer).value().value().value, formats::HelloAnswer{.sender = sender});
    for (const NodeId to : sample_servers) {
      if (to == from) {
        continue;
      }
      const formats::Hello hello{.sender = sender, .receiver = to, .connection = 1};
      std::string bytes;
      formats::encode_hello(bytes, hello);
      EXPECT_EQ(formats::decode_hello(bytes).value().value().value, hello);
      // The fields that level 1 reads: versions, sender and receiver.
      const auto field = [&bytes](std::size_t at) { return formats::get_little<std::uint32_t>(bytes.data() + at); };
      EXPECT_EQ(field(20) == UINT32_MAX, is_extended(from) || is_extended(to));
      EXPECT_TRUE(field(44) >= 1 && field(44) <= 254 && field(72) >= 1 && field(72) <= 254 && field(44) != field(72));
    }
  }
}

}  // namespace
}  // namespace quorate::wire
