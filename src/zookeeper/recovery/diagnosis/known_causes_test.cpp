// Tests that the doctor knows what the logs know, and is misled by no rehearsal or swap.

#include "zookeeper/recovery/diagnosis/known_causes.hpp"

#include <gtest/gtest.h>

#include "replicated_log/host/common/copy_rules.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "zookeeper/recovery/diagnosis/advice.hpp"

namespace quorate::recovery {
namespace {

// Three intact members that have waited for long.
class KnownCauses : public ::testing::Test {
 protected:
  using Trouble = formats::PeerTrouble::Kind;

  KnownCauses() {
    const formats::LoggedVoters voters{.members = {{NodeId{1}, 11, 101}, {NodeId{2}, 12, 102}, {NodeId{3}, 13, 103}}};
    for (const formats::LoggedVoter& voter : voters.members) {
      reports.push_back({.server = voter.id,
                         .host = "zk" + std::to_string(raw(voter.id)),
                         .address = voter.address,
                         .config_file = "/etc/zoo.cfg",
                         .data_path = "/data",
                         .log_path = "/data",
                         .state = ServerReport::State::waiting,
                         .idle_timeouts = 60,
                         .directory = ServerReport::Directory::own,
                         .owner = voter.id,
                         .incarnation = voter.incarnation,
                         .end = {.cluster = 7, .term = Term{2}, .index = Index{50}, .zxid = 50},
                         .voter_sets = {voters}});
    }
  }

  void hide(std::size_t at) { reports[at] = {.server = reports[at].server, .host = reports[at].host}; }
  // Returns the step's id and all of its words.
  [[nodiscard]] std::string ask() const {
    const Advice advice = advise(reports, next_step(reports, said), {.said = said});
    std::string text = std::string(advice.id) + ": " + advice.reason;
    for (const Instruction& each : advice.instructions) {
      text += " " + each.text + " " + each.command;
    }
    return text;
  }

  ServerReports reports;
  Statements said{.mounts_checked = {NodeId{1}, NodeId{2}, NodeId{3}}};
};

TEST_F(KnownCauses, a_step_quotes_the_log_that_it_refers_to) {
  reports[1].wait_reason = "the moon is full";
  reports[1].troubles = {{.server = NodeId{3}, .kind = Trouble::refusing, .text = "wrong secret"}};
  reports[1].is_removed = true;
  EXPECT_EQ(formats::decode_report(Blob::copy(formats::encode_report(reports[1]))).value(), reports[1]);
  reports[1].is_removed = false;
  EXPECT_TRUE(ask().contains("The log of server 2 says: the moon is full")) << ask();
  hide(2);
  EXPECT_TRUE(ask().starts_with("look") && ask().contains("wrong secret") && !ask().contains("--gone")) << ask();
  reports[1].troubles = {{.server = NodeId{3}, .kind = Trouble::incompatible, .text = "server 3 runs Quorate 0.6.0"}};
  EXPECT_TRUE(ask().starts_with("remove_cause") && ask().contains("runs Quorate 0.6.0")) << ask();
}

TEST_F(KnownCauses, a_removed_server_does_not_give_up_the_members) {
  reports[2].is_removed = true;
  EXPECT_FALSE(ask().starts_with("remove_cause")) << "the members answer, so it may only have been replaced";
  hide(0);
  hide(1);
  for (const auto state : {ServerReport::State::waiting, ServerReport::State::stopped}) {
    reports[2].state = state;
    EXPECT_TRUE(ask().contains("Server 3 was removed") && !ask().contains("--gone")) << ask();
  }
  reports[2].state = ServerReport::State::waiting;
  said.gone = {NodeId{1}, NodeId{2}};
  EXPECT_TRUE(ask().starts_with("go_on")) << ask();
}

TEST_F(KnownCauses, an_unlisted_server_with_the_newest_writes_is_named) {
  reports[0].heard =
      formats::HeardCommit{.from = NodeId{4}, .end = {.cluster = 7, .term = Term{2}, .index = Index{60}}};
  EXPECT_TRUE(ask().starts_with("remove_cause: Only server 4 has the newest writes")) << ask();
  said.gone = {NodeId{4}};
  EXPECT_FALSE(ask().starts_with("remove_cause")) << ask();
}

TEST_F(KnownCauses, a_second_machine_with_a_members_id_is_told_so) {
  reports[0].state = reports[1].state = reports[2].state = ServerReport::State::serving;
  reports[0].troubles = {{.server = NodeId{3}, .kind = Trouble::twin, .text = "another machine uses the id 3"}};
  EXPECT_TRUE(ask().starts_with("none: Server 1 reports: another machine")) << ask();
  hide(2);
  reports[2].state = ServerReport::State::waiting;
  reports[2].idle_timeouts = 60;
  reports[2].directory = ServerReport::Directory::empty;
  EXPECT_TRUE(ask().starts_with("remove_cause: Two machines use the id 3")) << ask();
}

TEST_F(KnownCauses, no_command_names_the_file_of_another_server) {
  hide(0);
  hide(2);
  EXPECT_TRUE(ask().contains("--config /etc/zoo.cfg --json > server-3.json")) << ask();
  reports[1].config_file = "/etc/zoo2.cfg";
  EXPECT_TRUE(ask().contains("--config FILE --json > server-3.json") && !ask().contains("zoo2")) << ask();
}

TEST_F(KnownCauses, swapped_volumes_are_moved_back_and_renumbered_servers_go_on) {
  reports[0].directory = reports[1].directory = ServerReport::Directory::copy;
  std::swap(reports[0].owner, reports[1].owner);
  std::swap(reports[0].incarnation, reports[1].incarnation);
  EXPECT_EQ(host::find_copy_founder(reports), NodeId{});
  EXPECT_TRUE(ask().starts_with("remove_cause: The data directories of servers 1, 2 are swapped")) << ask();
  said.kept = NodeId{1};
  EXPECT_TRUE(ask().starts_with("go_on")) << ask();
  std::swap(reports[0].address, reports[1].address);
  EXPECT_EQ(host::find_copy_founder(reports), NodeId{1});
}

TEST_F(KnownCauses, a_report_from_a_spare_machine_fills_no_row) {
  const auto exchange_of = [](const ServerReport& own, const std::string& third_host) {
    host::ReportExchange exchange(own.server, 1000);
    exchange.set_listed(std::vector{node::parse_line(NodeId{1}, "zk1:2888:3888").value(),
                                    node::parse_line(NodeId{3}, third_host + ":2888:3888").value()});
    exchange.set_own(own);
    return exchange;
  };
  const auto row_after = [&](const ServerReport& sent, const std::string& sender_host, bool is_twin) {
    host::ReportExchange sender = exchange_of(sent, sender_host);
    host::ReportExchange receiver = exchange_of(reports[0], "zk3");
    sender.ask_all();
    receiver.hear(NodeId{3}, sender.take_outgoing({}).at(0).message, MonoTime{}, is_twin);
    receiver.set_troubles({});
    EXPECT_NE(receiver.reports().back().is_running(), !receiver.own().troubles.empty());
    return receiver.reports().back().directory;
  };
  EXPECT_EQ(row_after(reports[2], "another-name", false), ServerReport::Directory::own);
  reports[2].directory = ServerReport::Directory::restored;
  EXPECT_EQ(row_after(reports[2], "zk3", false), ServerReport::Directory::restored);
  EXPECT_EQ(row_after(reports[2], "spare", false), ServerReport::Directory::unknown);
  EXPECT_EQ(row_after(reports[2], "0.0.0.0", true), ServerReport::Directory::unknown);
}

}  // namespace
}  // namespace quorate::recovery
