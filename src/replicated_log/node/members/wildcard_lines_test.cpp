#include "replicated_log/node/members/wildcard_lines.hpp"

#include <gtest/gtest.h>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::node {
namespace {

// Three servers whose first configuration comes from the file of server 1, which lists itself by a wildcard.
class WildcardLines : public testing::Test {
 protected:
  static std::string line_at(const std::string& host) { return host + ":2888:3888:participant;0.0.0.0:2181"; }

  static raft::Configuration first_configuration() {
    return {.members = {{.id = NodeId{1}, .address = line_at("0.0.0.0")},
                        {.id = NodeId{2}, .address = line_at("zoo2")},
                        {.id = NodeId{3}, .address = line_at("zoo3")}}};
  }

  static ServerList file_of(NodeId self) {
    ServerList lines;
    for (const NodeId id : {NodeId{1}, NodeId{2}, NodeId{3}}) {
      lines.push_back(parse_line(id, line_at(id == self ? "0.0.0.0" : "zoo" + std::to_string(raw(id)))).value());
    }
    return lines;
  }

  // Returns the line of server 1 after the leader's step, or "unchanged".
  std::string after_step(NodeId leader, const raft::Configuration* initial = nullptr) {
    const auto our_line_at = [this](NodeId id) { return std::string_view(reports_[id]); };
    const auto step = replace_wildcards(file_of(leader), current_, leader, our_line_at, initial);
    if (!step) {
      return "unchanged";
    }
    EXPECT_EQ(step->target[1], current_.members[1]);
    current_.members = step->target;
    return current_.members[0].address;
  }

  raft::Configuration current_ = first_configuration();
  std::map<NodeId, std::string> reports_;
};

TEST_F(WildcardLines, the_leader_takes_its_line_from_the_files_of_the_others) {
  EXPECT_EQ(after_step(NodeId{1}), "unchanged");
  reports_[NodeId{3}] = line_to_report(file_of(NodeId{3}), NodeId{1});
  EXPECT_EQ(after_step(NodeId{1}), line_at("zoo1"));
  reports_[NodeId{2}] = line_at("renamed");
  EXPECT_EQ(after_step(NodeId{1}), "unchanged") << "one file still agrees";
  reports_[NodeId{3}] = "renamed:2888:3888:observer;0.0.0.0:2181";
  EXPECT_EQ(after_step(NodeId{1}), line_at("renamed"));
  reports_.erase(NodeId{2});
  EXPECT_EQ(after_step(NodeId{1}), "unchanged") << "a report changes no role";
}

TEST_F(WildcardLines, useless_reports_and_joint_configurations_change_nothing) {
  EXPECT_EQ(line_to_report(file_of(NodeId{1}), NodeId{1}), "");
  EXPECT_EQ(line_to_report(file_of(NodeId{1}), NodeId{4}), "");
  reports_ = {{NodeId{2}, "no line"}, {NodeId{3}, line_at("[::]")}};
  EXPECT_EQ(after_step(NodeId{1}), "unchanged");
  reports_[NodeId{2}] = line_at("zoo1");
  current_.outgoing = {NodeId{1}};
  EXPECT_EQ(after_step(NodeId{1}), "unchanged");
}

TEST_F(WildcardLines, with_reconfig_any_leader_replaces_only_the_first_wildcard) {
  const raft::Configuration initial = first_configuration();
  for (const NodeId leader : {NodeId{1}, NodeId{2}}) {
    current_ = initial;
    reports_[NodeId{3}] = line_to_report(file_of(NodeId{3}), leader);
    EXPECT_EQ(after_step(leader, &initial), line_at("zoo1"));
    current_.members[0].address = line_at("moved");
    EXPECT_EQ(after_step(leader, &initial), "unchanged");
    current_.members[0].address = "0.0.0.0:2999:3999:participant";
    EXPECT_EQ(after_step(leader, &initial), "unchanged");
  }
}

}  // namespace
}  // namespace quorate::node
