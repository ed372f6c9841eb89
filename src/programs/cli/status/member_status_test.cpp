#include "programs/cli/status/member_status.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::cli::status {
namespace {

ClusterStatus three_members() {
  return parse_membership(
      "server.1=a:2888:3888:participant;0.0.0.0:2181\nserver.2=b:2888:3888:participant;c:2182\n"
      "server.3=d:2888:3888:observer\nversion=1f");
}

ServerReport report_of(const std::string& version, const std::string& zxid, const std::string& mode,
                       const std::string& mntr = "") {
  return parse_report("Zookeeper version: " + version + "\nConnections: 3\nZxid: " + zxid + "\nMode: " + mode + "\n",
                      mntr);
}

TEST(member_status, the_table_says_what_is_unknown) {
  ClusterStatus cluster = three_members();
  cluster.members[0].report = report_of("3.9.0-quorate-1", "0x20", "leader", "zk_version\tx\nzk_term\t7\n");
  cluster.members[1].report = report_of("3.9.0-quorate-1", "0x1e", "follower", "mntr is not executed");
  const std::string table = status_table(cluster);
  EXPECT_THAT(table, ::testing::StartsWith("server  address  role      term  zxid  lag  clients\n"
                                           "1       a:2181   leader    7     0x20  0    2\n"
                                           "2       c:2182   follower  ?     0x1e  2    2\n"
                                           "3       ?        unknown   ?     ?     ?    ?\n"));
  EXPECT_THAT(table, ::testing::HasSubstr("mntr is not in"));
  EXPECT_THAT(table, ::testing::HasSubstr("no client port"));
}

TEST(member_status, what_a_member_has_only_in_memory_counts_as_lag) {
  ClusterStatus cluster = three_members();
  cluster.members[0].report = report_of("3.9.0-quorate-1", "0x20", "leader");
  cluster.members[1].report =
      report_of("3.9.0-quorate-1", "0x20", "follower", "zk_log_durable_index\t12\nzk_log_applied_index\t32\n");
  EXPECT_EQ(lag_of(cluster, cluster.members[1]), 20);
}

TEST(member_status, zookeeper_has_its_epoch_in_the_zxid) {
  ClusterStatus cluster = three_members();
  cluster.members[0].report = report_of("3.8.0", "0x200000005", "leader");
  cluster.members[1].report = report_of("3.8.0", "0x100000009", "follower");
  EXPECT_EQ(cluster.members[0].report.term, 2);
  EXPECT_EQ(lag_of(cluster, cluster.members[1]), std::nullopt);
}

TEST(member_status, a_server_without_a_leader_is_not_down) {
  EXPECT_EQ(parse_report("This ZooKeeper instance is not currently serving requests\n", "").health, Health::no_quorum);
  EXPECT_EQ(report_of("3.8.0", "0x0", "read-only").health, Health::no_quorum);
  EXPECT_EQ(parse_report("HTTP/1.1 400 Bad Request", "").health, Health::down);
}

TEST(member_status, the_table_names_a_release_that_cannot_run_beside_this_one) {  // cluster.sh restart relies on it.
  ClusterStatus cluster = three_members();
  cluster.members[0].report = report_of("3.9.0-quorate-0.7.0-abc, built on 2027-01-04", "0x20", "leader");
  cluster.members[1].report = report_of("3.9.0-quorate-0.10.0-abc", "0x20", "follower");
  EXPECT_FALSE(status_table(cluster).contains("cannot run beside"));
  cluster.members[2].report = report_of("3.9.0-quorate-0.6.0-abc, built on 2027-01-03", "0x20", "follower");
  EXPECT_THAT(status_table(cluster), ::testing::HasSubstr("runs a release before 0.7.0, which cannot run beside"));
}

TEST(member_status, one_server_that_reports_dropped_voters_is_enough) {
  ClusterStatus cluster = three_members();
  cluster.members[0].report = report_of("3.9.0-quorate-1", "0x20", "leader");
  EXPECT_EQ(find_dropped_voters(cluster.members), "");
  cluster.members[1].report = report_of("3.9.0-quorate-1", "0x20", "follower\nDepends on dropped voters: server 1");
  EXPECT_EQ(find_dropped_voters(cluster.members), "server 1");
}

TEST(member_status, members_keeps_its_first_four_columns) {
  EXPECT_EQ(members_table(three_members(), false),
            "server  role         for servers                   for clients\n"
            "1       participant  a:2888                        0.0.0.0:2181\n"
            "2       participant  b:2888                        c:2182\n"
            "3       observer     d:2888                        as in its own file\n"
            "version 1f\n");
}

}  // namespace
}  // namespace quorate::cli::status
