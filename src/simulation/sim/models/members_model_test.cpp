// That the model of the members says what protocol 12 says: what users are told is held against it (I-504).

#include "simulation/sim/models/members_model.hpp"

#include <array>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "simulation/sim/cluster/place.hpp"

namespace quorate::sim {
namespace {

using tree::Status;

raft::Configuration voters(const std::vector<unsigned>& ids) {
  raft::Configuration configuration;
  for (const unsigned id : ids) {
    const raft::MemberRole role = raft::MemberRole::voter;
    configuration.members.push_back(
        {.id = NodeId{id}, .incarnation_high = id, .role = role, .address = place_of(NodeId{id}, role)});
  }
  return configuration;
}

class MembersModelOf : public ::testing::Test {
 protected:
  MembersModelOf() { published = model.configure(voters({1, 2, 3}), Index{2}).text.value_or(""); }

  Status ask(std::string_view joining, std::string_view leaving, Index index, std::int64_t version = -1,
             std::string_view scheme = "super") {
    const std::array<tree::Identity, 1> credentials{{{.scheme = scheme, .id = ""}}};
    const wire::Command command{
        .stream = {}, .session = SessionId{9}, .credentials = credentials, .xid = 7, .request = {}};
    return model.ask(command, {.joining = joining, .leaving = leaving, .new_members = {}, .current_config = version},
                     index);
  }

  MembersModel model;
  std::string published;
};

TEST_F(MembersModelOf, shows_the_founders_with_their_version) {  // Protocol 12.1
  EXPECT_EQ(published,
            "server.1=s1:2888:3888:participant;s1:2181\nserver.2=s2:2888:3888:participant;s2:2181\n"
            "server.3=s3:2888:3888:participant;s3:2181\nversion=2");
}

TEST_F(MembersModelOf, takes_one_request_at_a_time_until_its_end) {  // F-506
  EXPECT_EQ(ask("", "3", Index{5}), Status::ok);
  EXPECT_EQ(ask("", "2", Index{6}), Status::reconfig_in_progress);
  raft::Configuration joint = voters({1, 2});
  joint.outgoing = {NodeId{1}, NodeId{2}, NodeId{3}};
  EXPECT_FALSE(model.configure(joint, Index{7}).text) << "both halves decide still (R-419)";
  const MembersModel::Step step = model.configure(voters({1, 2}), Index{8});
  ASSERT_TRUE(step.end);
  EXPECT_EQ(step.end->status, Status::ok);
  EXPECT_EQ(step.end->xid, 7);
  EXPECT_FALSE(model.is_changing());
  EXPECT_EQ(ask("", "2", Index{9}, 2), Status::bad_version);
  EXPECT_EQ(ask("", "2", Index{9}, 8), Status::bad_arguments) << "one voter would be left";
}

TEST_F(MembersModelOf, lets_nobody_ask_who_may_not) {
  EXPECT_EQ(ask("", "3", Index{5}, -1, "digest"), Status::no_auth);
  EXPECT_FALSE(model.is_changing());
}

TEST_F(MembersModelOf, ends_by_a_refusal_of_the_leader_that_decided_it) {
  EXPECT_EQ(ask("", "3", Index{5}), Status::ok);
  EXPECT_FALSE(model.refuse({.decided = Term{3}, .asked = Index{5}}, Term{4}));
  EXPECT_FALSE(model.refuse({.decided = Term{4}, .asked = Index{4}}, Term{4}));
  EXPECT_EQ(model.refuse({.decided = Term{4}, .asked = Index{5}}, Term{4})->status, Status::new_config_no_quorum);
}

TEST_F(MembersModelOf, ends_when_somebody_has_come_whom_it_does_not_know) {
  EXPECT_EQ(ask("", "3", Index{5}), Status::ok);
  const MembersModel::Step step = model.configure(voters({1, 2, 3, 4}), Index{6});
  ASSERT_TRUE(step.end);
  EXPECT_EQ(step.end->status, Status::new_config_no_quorum);
}

}  // namespace
}  // namespace quorate::sim
