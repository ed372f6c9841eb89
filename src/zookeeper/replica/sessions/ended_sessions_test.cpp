#include "zookeeper/replica/sessions/ended_sessions.hpp"

#include <array>
#include <gtest/gtest.h>

namespace quorate::replica {
namespace {

class SessionEnds : public ::testing::Test {
 protected:
  SessionId end_one(wire::CommandKind kind, tree::CredentialsView credentials = {}) {
    const tree::ApplyContext context{.zxid = Zxid{++zxid_}, .credentials = {}};
    tree_.advance(context.zxid, WallTime{zxid_});
    const SessionId id = tree_.create_session(context, NodeId{2}, 4000, {}).value_or(SessionId{});
    const wire::Command command{.kind = kind, .stream = {}, .session = id, .credentials = credentials, .request = {}};
    ended_.record(tree_, command);
    tree_.close_session(context, id);
    ended_.record(tree_, command);  // A repeated close adds no record.
    return id;
  }

  tree::Tree tree_{1};
  std::int64_t zxid_ = 0;
  EndedSessions ended_;
};

TEST_F(SessionEnds, tell_the_three_causes_apart_without_password_hashes) {
  const std::array<tree::Identity, 3> credentials{{{"ip", "10.0.0.7"}, {"digest", "alice:HASH"}, operator_mark}};
  end_one(wire::CommandKind::expire_session);
  end_one(wire::CommandKind::client_request, std::span(credentials).first(2));
  end_one(wire::CommandKind::client_request, credentials);
  const std::vector<const EndedSession*> newest = ended_.newest(10, true);
  ASSERT_EQ(newest.size(), 3U);
  EXPECT_EQ(newest[0]->cause, EndedSession::Cause::by_operator);
  EXPECT_EQ(newest[0]->closer.identities, "digest:alice");
  EXPECT_EQ(newest[1]->cause, EndedSession::Cause::closed);
  EXPECT_EQ(newest[1]->closer.ip, "10.0.0.7");
  EXPECT_EQ(newest[2]->cause, EndedSession::Cause::expired);
  EXPECT_EQ(newest[2]->owner, NodeId{2});
}

TEST_F(SessionEnds, are_bounded_and_closes_do_not_displace_an_expiry) {
  const SessionId expired = end_one(wire::CommandKind::expire_session);
  const SessionId closed = end_one(wire::CommandKind::client_request);
  for (std::size_t i = 0; i < EndedSessions::records_max; ++i) {
    end_one(wire::CommandKind::client_request);
  }
  EXPECT_NE(ended_.find(expired), nullptr);
  EXPECT_EQ(ended_.find(closed), nullptr);
  EXPECT_EQ(ended_.newest(SIZE_MAX, true).size(), EndedSessions::records_max + 1);
  EXPECT_EQ(ended_.newest(5, false).size(), 1U);
}

}  // namespace
}  // namespace quorate::replica
