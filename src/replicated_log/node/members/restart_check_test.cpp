// Tests that a member's restart is distinguished from a copy of its data directory (F-706).

#include "replicated_log/node/members/restart_check.hpp"

#include <gtest/gtest.h>

namespace quorate::node::restart_check_test {
namespace {

using formats::Verdict;

constexpr formats::Origin at_home{.address = 1, .last_index = Index{50}, .is_bound = true};
constexpr formats::Origin elsewhere{.address = 2, .last_index = Index{50}, .is_bound = true};

MonoTime at_ms(std::int64_t milliseconds) {
  return after_ms(MonoTime{}, 10'000 + milliseconds);
}

struct Member {
  RestartCheck check;
  RestartCheck::Incumbent known{
      .start = 7, .address = 1, .held = Index{50}, .acknowledged = Index{40}, .is_dispensable = true};

  Verdict greeted(const formats::Origin& origin, std::int64_t ms = 0, std::uint64_t start = 8) {
    return check.judge(start, origin, known, 1000, at_ms(ms));
  }
};

TEST(RestartCheck, admits_a_restart_or_a_move_at_once_when_no_link_is_up) {
  EXPECT_EQ(Member().greeted(at_home), Verdict::welcome);
  EXPECT_EQ(Member().greeted(elsewhere), Verdict::welcome);
  EXPECT_EQ(Member().greeted({}), Verdict::welcome) << "a version that sends no origin";
}

TEST(RestartCheck, never_displaces_a_member_that_answers) {
  for (const formats::Origin& origin : {at_home, elsewhere, formats::Origin{}}) {
    Member member;
    for (std::int64_t ms = 0; ms <= 3000; ms += 100) {
      member.known.heard = at_ms(ms);
      EXPECT_EQ(member.greeted(origin, ms), ms < 2000 ? Verdict::contested : Verdict::copy) << ms;
    }
    EXPECT_EQ(member.greeted(at_home, 3000, 7), Verdict::welcome) << "the member's own next connection";
  }
}

TEST(RestartCheck, gives_up_a_half_open_link_early_only_for_a_process_at_the_same_address) {
  formats::Origin unbound = at_home;
  unbound.is_bound = false;
  for (const formats::Origin& origin : {at_home, unbound, elsewhere, formats::Origin{}}) {
    Member member;
    member.known.heard = at_ms(-900);
    EXPECT_EQ(member.greeted(origin, 0), Verdict::contested);
    EXPECT_EQ(member.greeted(origin, 299), Verdict::contested);
    EXPECT_EQ(member.greeted(origin, 300), origin == at_home ? Verdict::welcome : Verdict::contested);
  }
}

TEST(RestartCheck, does_not_take_late_input_of_a_dead_process_for_proof_of_life) {
  Member member;
  member.known.heard = at_ms(0);
  EXPECT_EQ(member.greeted(at_home, 0), Verdict::contested);
  member.known.heard = at_ms(5000);  // This server was paused.
  EXPECT_EQ(member.greeted(at_home, 5000), Verdict::contested);
  EXPECT_EQ(member.greeted(at_home, 5300), Verdict::welcome);
}

TEST(RestartCheck, admits_a_directory_that_was_moved_to_another_disk) {
  formats::Origin moved = at_home;
  moved.is_copy = true;
  EXPECT_EQ(Member().greeted(moved), Verdict::welcome);
  moved.last_index = Index{40};
  EXPECT_EQ(Member().greeted(moved), Verdict::welcome) << "a leader that was killed before its own flush";
}

TEST(RestartCheck, refuses_a_detected_copy_if_there_is_a_majority_without_it) {
  formats::Origin old_copy = at_home;
  old_copy.is_copy = true;
  old_copy.last_index = Index{39};
  formats::Origin clone = elsewhere;
  clone.is_copy = true;
  formats::Origin old_snapshot = elsewhere;
  old_snapshot.last_index = Index{49};
  for (const formats::Origin& origin : {old_copy, clone, old_snapshot}) {
    Member member;
    EXPECT_EQ(member.greeted(origin), Verdict::copy);
    member.known.is_dispensable = false;
    EXPECT_EQ(member.greeted(origin), Verdict::welcome);
  }
}

TEST(RestartCheck, never_admits_the_original_of_a_moved_directory) {
  formats::Origin original = at_home;
  original.birth = 100;
  Member member;
  member.known.birth = 100;
  EXPECT_EQ(member.greeted(original), Verdict::welcome) << "its copy has never taken part";
  member.known.birth = 200;
  for (const std::uint64_t start : {3U, 8U}) {
    member.known.is_dispensable = true;
    EXPECT_EQ(member.greeted(original, 0, start), Verdict::copy);
    member.known.is_dispensable = false;
    EXPECT_EQ(member.greeted(original, 0, start), Verdict::superseded);
  }
  EXPECT_EQ(member.greeted(at_home), Verdict::welcome) << "a release or a file system without creation times";
  original.is_copy = true;
  EXPECT_EQ(member.greeted(original), Verdict::welcome) << "a further move, to a machine whose clock is behind";
}

// The member has started while its clock was far ahead, and its directory is then replaced with an older copy.
TEST(RestartCheck, tells_a_directory_with_a_lower_start_counter_to_resync) {
  formats::Origin file_copy = at_home;
  file_copy.is_copy = true;
  for (formats::Origin origin : {at_home, file_copy, elsewhere}) {
    Member member;
    EXPECT_EQ(member.greeted(origin, 0, 6), Verdict::copy);
    EXPECT_EQ(member.greeted(origin, 0, 7), Verdict::welcome) << "the member's own next connection";
    member.known.is_dispensable = false;
    EXPECT_NE(member.greeted(origin, 0, 6), Verdict::copy) << "its data may be all that is left";
    member.known.is_dispensable = origin.has_had_leader = true;
    EXPECT_NE(member.greeted(origin, 0, 6), Verdict::copy) << "a late connection, or an original beside its copy";
  }
}

TEST(RestartCheck, lets_a_crash_explain_a_shorter_log_at_the_same_address) {
  formats::Origin torn = at_home;
  torn.last_index = Index{39};
  EXPECT_EQ(Member().greeted(torn), Verdict::welcome);
}

}  // namespace
}  // namespace quorate::node::restart_check_test
