#include "replicated_log/node/writes/write_forwarder.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/write_path.hpp"

namespace quorate::replica {
namespace {

TEST(WriteForwarder, a_follower_resends_with_backoff_until_its_write_is_applied) {
  testing::WritePath path(3);
  path.forwarder.on_new_leader(false);
  const auto messages_after = [&path](std::int64_t ms) {
    std::vector<formats::PeerEnvelope> out;
    path.advance_ms(ms);
    path.forwarder.resend_if_stalled();
    path.forwarder.propose(false);
    path.forwarder.forward(NodeId{2}, Term{1}, out);
    return out.size();
  };
  path.enqueue(testing::command_of(wire::CommandKind::create_session, testing::session_request_bytes()));
  EXPECT_EQ(messages_after(0), 1U);
  EXPECT_EQ(messages_after(900), 0U);
  EXPECT_EQ(messages_after(200), 1U);
  EXPECT_EQ(messages_after(1900), 0U);
  EXPECT_EQ(messages_after(200), 1U);
  path.forwarder.resolve();
  EXPECT_EQ(messages_after(60'000), 0U);
}

TEST(WriteForwarder, a_leader_rejects_a_forwarded_expiry_and_reports_a_gap) {
  testing::WritePath path;
  const formats::StreamId stream{.server = NodeId{2}, .incarnation = 9, .start = 1};
  const auto second_write = [&stream](wire::Command command) {
    command.stream = stream;
    command.number = 2;
    std::string bytes;
    wire::encode_command(bytes, command);
    return formats::StreamWrites{.stream = stream, .first = 2, .commands = {Blob::adopt(std::move(bytes))}};
  };
  std::string term;
  wire::encode_term(term, Term{1});
  EXPECT_FALSE(path.forwarder.check(
      NodeId{2}, second_write(testing::command_of(wire::CommandKind::expire_session, term, SessionId{5}))));
  formats::StreamWrites writes =
      second_write(testing::command_of(wire::CommandKind::create_session, testing::session_request_bytes()));
  EXPECT_FALSE(path.forwarder.check(NodeId{3}, writes));
  EXPECT_TRUE(path.forwarder.check(NodeId{2}, writes));
  std::vector<formats::PeerEnvelope> out;
  path.forwarder.accept(std::move(writes), out);
  ASSERT_EQ(out.size(), 1U);
  EXPECT_EQ(std::get<formats::StreamExpected>(out[0].message).number, 1U);
}

}  // namespace
}  // namespace quorate::replica
