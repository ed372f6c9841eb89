// When a leader retires a member that the configuration files no longer list.

#include "node/members/listings.hpp"

#include <algorithm>
#include <gtest/gtest.h>

#include "raft/common/membership.hpp"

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
  const std::vector<NodeId> three{NodeId{1}, NodeId{2}, NodeId{3}};
  const std::vector<NodeId> four{NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}};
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
  const std::vector<NodeId> without_three{NodeId{1}, NodeId{2}, NodeId{4}, NodeId{5}};
  reports[2].listed = &without_three;
  reports[4] = reports[5] = reports[2];
  reports[3] = {};
  EXPECT_EQ(retired_within(60'000), 0U);
}

TEST_F(ListingsOfFive, an_observer_keeps_a_member_listed_but_is_no_part_of_the_majority) {
  current.members.push_back({.id = NodeId{6}, .incarnation_high = 6, .role = raft::MemberRole::learner});
  const std::vector<NodeId> four_and_itself{NodeId{4}, NodeId{6}};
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
  const std::vector<NodeId> only_five{NodeId{5}};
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
  const std::vector<NodeId> two_and_three{NodeId{2}, NodeId{3}};
  listings.set_own(std::span(lines).subspan(1));
  reports[2].listed = &two_and_three;
  reports[3] = reports[4] = reports[5] = reports[2];
  for (const unsigned expected : {5U, 4U, 1U}) {
    EXPECT_EQ(retired_within(0), expected);
  }
}

TEST_F(ListingsOfFive, a_reachable_member_without_a_report_blocks_every_retirement) {
  reports[4] = {.is_linked = true, .has_acknowledged = true, .listed = nullptr};
  EXPECT_EQ(retired_within(60'000), 0U) << "an older release may still list server 5";
}

TEST_F(ListingsOfFive, a_minority_of_reports_retires_nobody) {
  reports[3] = {};
  EXPECT_EQ(retired_within(60'000), 0U);
}

TEST_F(ListingsOfFive, a_short_restart_of_the_only_member_that_lists_a_server_retires_nobody) {
  const std::vector<NodeId> five{NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}};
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
  current.outgoing = three;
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

}  // namespace
}  // namespace quorate::node
