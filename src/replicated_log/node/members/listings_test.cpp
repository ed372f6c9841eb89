// Tests when a leader retires a member that the configuration files no longer list.

#include "replicated_log/node/members/listings.hpp"

#include <algorithm>
#include <gtest/gtest.h>

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/raft/common/membership.hpp"

namespace quorate::node {
namespace {

// Server 1 leads voters 1 to 5. Its file, and those of 2 and 3, list 1 to 3. Servers 4 and 5 are down.
class ListingsOfFive : public ::testing::Test {
 protected:
  ListingsOfFive() {
    for (std::uint32_t id = 1; id <= 5; ++id) {
      current.members.push_back({.id = NodeId{id}, .incarnation_high = id});
    }
    reports[2] = reports[3] = {.is_linked = true, .has_acknowledged = true, .listed = &three};
  }

  static std::vector<formats::ServerLine> three_lines() {
    std::vector<formats::ServerLine> made;
    for (std::uint16_t id = 1; id <= 3; ++id) {
      made.push_back(formats::ServerLine{.id = id, .observer = false, .addresses = {{"host", id, 9}}});
    }
    return made;
  }

  // Observes every 100 ms for at most `ms`. Returns the id of the member that is retired, or 0.
  unsigned retired_within(std::int64_t ms) {
    for (const MonoTime end = after_ms(now, ms); now <= end; now = after_ms(now, 100)) {
      listings.observe(current, [this](NodeId id) { return reports[static_cast<std::uint32_t>(raw(id))]; }, now);
      if (const auto step = listings.retire(current)) {
        EXPECT_TRUE(raft::check_target(current, step->target));
        EXPECT_EQ(step->target.size() + 1, current.members.size()) << "one at a time";
        const NodeId gone = std::ranges::mismatch(current.members, step->target).in1->id;
        current = raft::first_step(current, step->target);
        return static_cast<unsigned>(raw(gone));
      }
    }
    return 0;
  }

  const std::vector<formats::ServerLine> lines = three_lines();
  const formats::ListedServers three{.ids = {NodeId{1}, NodeId{2}, NodeId{3}}};
  const formats::ListedServers four{.ids = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}}};
  raft::Configuration current;
  std::map<std::uint32_t, MemberReport> reports;
  Listings listings{NodeId{1}, lines};
  MonoTime now{1'000'000};
};

TEST_F(ListingsOfFive, unreachable_unlisted_members_are_retired_one_at_a_time_after_a_second) {
  EXPECT_EQ(retired_within(900), 0U);
  EXPECT_EQ(retired_within(0), 5U);
  EXPECT_EQ(retired_within(0), 4U);
  EXPECT_EQ(retired_within(60'000), 0U);
}

TEST_F(ListingsOfFive, a_member_that_is_down_and_listed_by_one_reachable_member_stays) {
  reports[3].listed = &four;
  EXPECT_EQ(retired_within(2000), 5U);
  EXPECT_EQ(retired_within(60'000), 0U);
}

TEST_F(ListingsOfFive, a_member_that_only_the_leader_lists_stays) {
  const formats::ListedServers without_three{.ids = {NodeId{1}, NodeId{2}, NodeId{4}, NodeId{5}}};
  reports[2].listed = &without_three;
  reports[4] = reports[5] = reports[2];
  reports[3] = {};
  EXPECT_EQ(retired_within(60'000), 0U);
}

TEST_F(ListingsOfFive, the_old_file_of_an_observer_keeps_observers_but_no_voter) {
  current.members.push_back({.id = NodeId{6}, .incarnation_high = 6, .role = raft::MemberRole::learner});
  current.members.push_back({.id = NodeId{7}, .incarnation_high = 7, .role = raft::MemberRole::learner});
  const formats::ListedServers old_file{
      .ids = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}, NodeId{6}, NodeId{7}},
      .observers = {NodeId{4}, NodeId{6}, NodeId{7}}};
  reports[6] = {.is_linked = true, .has_acknowledged = true, .listed = &old_file};
  EXPECT_EQ(retired_within(2000), 5U);
  EXPECT_EQ(retired_within(0), 4U);
  EXPECT_EQ(retired_within(60'000), 0U);
  EXPECT_TRUE(listings.still_listed({{NodeId{5}, "old:5:9:participant"}}).empty());
}

TEST_F(ListingsOfFive, a_future_voter_keeps_a_member_listed_but_is_no_part_of_the_majority) {
  current.members.push_back({.id = NodeId{6}, .incarnation_high = 6, .role = raft::MemberRole::learner});
  const formats::ListedServers four_and_itself{.ids = {NodeId{4}, NodeId{6}}};
  reports[6] = {.is_linked = true, .has_acknowledged = true, .listed = &four_and_itself};
  reports[3].has_acknowledged = false;
  EXPECT_EQ(retired_within(60'000), 0U);
  reports[3].has_acknowledged = true;
  EXPECT_EQ(retired_within(0), 5U);
  EXPECT_EQ(retired_within(60'000), 0U);
}

TEST_F(ListingsOfFive, voters_are_retired_before_observers) {
  current.members.push_back({.id = NodeId{6}, .incarnation_high = 6, .role = raft::MemberRole::learner});
  for (const unsigned expected : {5U, 4U, 6U}) {
    EXPECT_EQ(retired_within(2000), expected);
  }
}

TEST_F(ListingsOfFive, a_running_member_stays_even_if_only_its_own_file_lists_it) {
  const formats::ListedServers only_five{.ids = {NodeId{5}}};
  reports[4] = {.is_linked = true, .has_acknowledged = true, .listed = &four};
  reports[5] = {.is_linked = true, .has_acknowledged = true, .listed = &only_five};
  EXPECT_EQ(retired_within(60'000), 0U);
}

//
TEST_F(ListingsOfFive, a_running_member_that_no_file_lists_leaves_after_the_unreachable_ones) {
  reports[5] = reports[2];
  EXPECT_EQ(retired_within(2000), 4U);
  EXPECT_EQ(retired_within(0), 5U);
  EXPECT_EQ(retired_within(60'000), 0U);
}

TEST_F(ListingsOfFive, a_leader_that_no_file_lists_leaves_last) {
  const formats::ListedServers two_and_three{.ids = {NodeId{2}, NodeId{3}}};
  listings.set_own(std::span(lines).subspan(1));
  reports[2].listed = &two_and_three;
  reports[3] = reports[4] = reports[5] = reports[2];
  for (const unsigned expected : {5U, 4U, 1U}) {
    EXPECT_EQ(retired_within(0), expected);
  }
}

TEST_F(ListingsOfFive, a_reachable_member_without_a_report_blocks_every_retirement) {
  reports[4] = {.is_linked = true, .has_acknowledged = true, .listed = nullptr};
  EXPECT_EQ(retired_within(60'000), 0U) << "its file may still list server 5";
}

TEST_F(ListingsOfFive, a_minority_of_reports_retires_nobody) {
  reports[3] = {};
  EXPECT_EQ(retired_within(60'000), 0U);
}

TEST_F(ListingsOfFive, a_short_restart_of_the_only_member_that_lists_a_server_retires_nobody) {
  const formats::ListedServers five{.ids = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}}};
  const MemberReport running{.is_linked = true, .has_acknowledged = true, .listed = &five};
  for (int restart = 0; restart < 3; ++restart) {
    reports[4] = running;
    EXPECT_EQ(retired_within(5000), 0U);
    reports[4] = {};
    EXPECT_EQ(retired_within(800), 0U);
  }
}

TEST_F(ListingsOfFive, a_new_term_starts_the_wait_again) {
  EXPECT_EQ(retired_within(900), 0U);
  listings.reset();
  EXPECT_FALSE(listings.retire(current));
  EXPECT_EQ(retired_within(900), 0U);
  EXPECT_EQ(retired_within(0), 5U);
}

TEST_F(ListingsOfFive, nobody_is_retired_during_joint_consensus) {
  current.outgoing = three.ids;
  EXPECT_EQ(retired_within(5000), 0U);
}

TEST_F(ListingsOfFive, only_listed_servers_may_return_and_the_file_gives_their_role) {
  reports[3].listed = &four;
  EXPECT_EQ(retired_within(0), 0U);
  const std::map<NodeId, std::string> expected{{NodeId{2}, "host:2:9:participant"}, {NodeId{4}, "old:4:9:observer"}};
  EXPECT_EQ(listings.still_listed(
                {{NodeId{2}, "old:2:9:observer"}, {NodeId{4}, "old:4:9:observer"}, {NodeId{5}, "old:5:9:observer"}}),
            expected);
}

TEST_F(ListingsOfFive, a_removed_directory_is_recalled_when_its_server_is_listed_again) {
  const auto seat_of = [](std::uint32_t id, std::uint64_t high) {
    return paxos::Seat{.id = NodeId{id}, .incarnation = {.high = high}};
  };
  current.members.resize(2);
  current.removed = {{.id = NodeId{2}, .incarnation_high = 20},
                     {.id = NodeId{3}, .incarnation_high = 30},
                     {.id = NodeId{4}, .incarnation_high = 40}};
  EXPECT_EQ(listings.recalled(current, {}), paxos::Seats{seat_of(3, 30)});
  EXPECT_EQ(listings.recalled(current, {seat_of(2, 20), seat_of(4, 40)}),
            (paxos::Seats{seat_of(2, 20), seat_of(3, 30)}));
}

// Server 1 leads, and every member is linked, has caught up, and has the same file.
class RolesInFiles : public ::testing::Test {
 protected:
  // Both strings have one letter per server: v for a voter, o for an observer.
  void start(std::string_view logged, std::string_view listed) {
    lines = lines_of(listed);
    file = report_of_lines(lines);
    listings.set_own(lines);
    for (const formats::ServerLine& line : lines_of(logged)) {
      current.members.push_back({.id = node_id(line.id),
                                 .incarnation_high = line.id,
                                 .role = line.observer ? raft::MemberRole::learner : raft::MemberRole::voter,
                                 .address = formats::canonical_value(line)});
      reports[line.id] = {.is_linked = true, .has_acknowledged = true, .has_caught_up = true, .listed = &file};
    }
  }
  static std::vector<formats::ServerLine> lines_of(std::string_view roles) {
    std::vector<formats::ServerLine> made;
    for (const char role : roles) {
      const auto id = static_cast<std::uint16_t>(made.size() + 1);
      made.push_back({.id = id, .observer = role == 'o', .addresses = {{"host", id, 99}}});
    }
    return made;
  }
  // The roles after each change of the next three seconds, as /zookeeper/config shows them.
  std::vector<std::string> changes() {
    std::vector<std::string> seen;
    for (int round = 0; round < 30; ++round, now = after_ms(now, 100)) {
      listings.observe(current, [this](NodeId id) { return reports[raw(id)]; }, now);
      if (const auto step = listings.change_role(current)) {
        EXPECT_TRUE(raft::check_target(current, step->target));
        current.members = step->target;
        seen.emplace_back();
        for (const formats::ServerLine& line : servers_of(current)) {
          seen.back() += line.observer ? 'o' : 'v';
        }
      }
    }
    return seen;
  }
  using Steps = std::vector<std::string>;

  std::vector<formats::ServerLine> lines;
  formats::ListedServers file;
  raft::Configuration current;
  std::map<std::uint64_t, MemberReport> reports;
  Listings listings{NodeId{1}, lines};
  MonoTime now{1'000'000};
};

TEST_F(RolesInFiles, promotions_come_first_and_the_leader_is_demoted_last) {
  start("vvvoo", "oovvv");
  EXPECT_EQ(changes(), (Steps{"vvvvo", "vvvvv", "vovvv", "oovvv"}));
}

TEST_F(RolesInFiles, a_voter_stays_until_its_successor_has_caught_up) {
  start("vvvo", "vvov");
  reports[4].has_caught_up = false;
  EXPECT_EQ(changes(), Steps{});
  reports[4] = {};
  EXPECT_EQ(changes(), Steps{});
  reports[4] = reports[2];
  EXPECT_EQ(changes(), (Steps{"vvvv", "vvov"}));
}

TEST_F(RolesInFiles, one_of_seven_voters_makes_way_first) {
  start("vvvvvvvoo", "vvvvvoovv");
  EXPECT_EQ(changes(), (Steps{"vvvvvovoo", "vvvvvovvo", "vvvvvoovo", "vvvvvoovv"}));
}

TEST_F(RolesInFiles, an_unreachable_voter_is_demoted_first) {
  start("vvvvv", "vvvoo");
  reports[5] = {};
  EXPECT_EQ(changes(), (Steps{"vvvvo", "vvvoo"}));
}

TEST_F(RolesInFiles, one_reachable_file_that_differs_or_is_unknown_prevents_a_change) {
  start("vvvo", "vvvv");
  const formats::ListedServers old_file = report_of_lines(lines_of("vvvo"));
  const formats::ListedServers shorter = report_of_lines(lines_of("vvv"));
  for (const formats::ListedServers* other : {&old_file, &shorter, decltype(&shorter){}}) {
    reports[3].listed = other;
    EXPECT_EQ(changes(), Steps{});
  }
  reports[2] = reports[3] = {};
  EXPECT_EQ(changes(), Steps{}) << "no majority has reported";
  reports[2] = reports[4];
  EXPECT_EQ(changes(), Steps{"vvvv"});
}

TEST_F(RolesInFiles, the_old_file_of_an_observer_keeps_only_its_own_role) {
  start("vvvvvoo", "vvvoovo");
  formats::ListedServers old_file = report_of_lines(lines_of("vvvvvoo"));
  old_file.groups = {{.server = NodeId{1}, .weight = 2}};
  reports[7].listed = &old_file;
  EXPECT_EQ(changes(), (Steps{"vvvvvvo", "vvvovvo", "vvvoovo"}));
  EXPECT_TRUE(listings.agree_on_groups());
  lines = lines_of("vvvoovv");
  file = report_of_lines(lines);
  listings.set_own(lines);
  EXPECT_EQ(changes(), Steps{}) << "its own file does not make it a voter";
}

// Server 1 leads six voters. The files of 4 to 6 list only those three, and the other files list all six.
class MoveToNewHosts : public RolesInFiles {
 protected:
  MoveToNewHosts() {
    start("vvvvvv", "vvvvvv");
    reports[4].listed = reports[5].listed = reports[6].listed = &new_hosts;
  }
  // Observes every 100 ms for at most `ms`. Returns the roles after a demotion, or an empty string.
  std::string demoted_within(std::int64_t ms) {
    for (const MonoTime end = after_ms(now, ms); now <= end; now = after_ms(now, 100)) {
      listings.observe(current, [this](NodeId id) { return reports[raw(id)]; }, now);
      if (const auto due = listings.demote_dropped(current)) {
        EXPECT_TRUE(raft::check_target(current, due->step.target, due->groups));
        current.members = due->step.target;
        std::string roles;
        for (const formats::ServerLine& line : servers_of(current)) {
          roles += line.observer ? 'o' : 'v';
        }
        return roles;
      }
    }
    return "";
  }

  const formats::ListedServers new_hosts{.ids = {NodeId{4}, NodeId{5}, NodeId{6}}};
};

TEST_F(MoveToNewHosts, the_old_hosts_become_observers_in_one_change_and_vote_again_when_the_files_are_put_back) {
  EXPECT_EQ(demoted_within(0), "ooovvv");
  EXPECT_EQ(demoted_within(10'000), "");
  EXPECT_EQ(changes(), Steps{});
  reports[4] = reports[5] = reports[6] = reports[2];
  EXPECT_EQ(changes(), (Steps{"ovovvv", "ovvvvv"})) << "another leader promotes server 1";
}

TEST_F(MoveToNewHosts, a_listed_observer_is_promoted_in_the_same_change_once_it_has_caught_up_and_stays_a_voter) {
  current.members.clear();
  start("vvvvvo", "vvvvvo");
  reports[4].listed = reports[5].listed = &new_hosts;
  EXPECT_EQ(demoted_within(10'000), "") << "server 6 still has its old file";
  reports[6] = {};
  EXPECT_EQ(demoted_within(4000), "") << "server 6 restarts";
  reports[6] = reports[5];
  reports[6].has_caught_up = false;
  EXPECT_EQ(demoted_within(10'000), "");
  reports[6].has_caught_up = true;
  EXPECT_EQ(demoted_within(0), "ooovvv");
  EXPECT_EQ(changes(), Steps{}) << "the old hosts' files still list server 6 as an observer";
}

TEST_F(MoveToNewHosts, a_restarting_new_host_is_awaited_for_five_seconds) {
  reports[6] = {};
  EXPECT_EQ(demoted_within(4900), "");
  EXPECT_EQ(demoted_within(0), "ooovvv");
}

TEST_F(MoveToNewHosts, with_reloaded_lines_a_running_voter_has_time_to_leave_by_itself) {
  listings.set_reloading(true);
  EXPECT_EQ(demoted_within(14'900), "");
  EXPECT_EQ(demoted_within(0), "ooovvv");
}

TEST_F(MoveToNewHosts, with_reloaded_lines_a_stopped_voter_is_demoted_as_soon_as_it_is_unreachable) {
  listings.set_reloading(true);
  reports[2] = {};
  EXPECT_EQ(demoted_within(1000), "vovvvv");
}

TEST_F(MoveToNewHosts, a_reachable_member_without_a_report_prevents_the_demotion) {
  reports[2].listed = nullptr;
  EXPECT_EQ(demoted_within(10'000), "");
}

}  // namespace
}  // namespace quorate::node
