// Role, term and timer against their rules, for every message in every role (R-002, RAFT-06, RAFT-08, RAFT-16, R-201 to
// R-203), and the restrictions of the vote (R-206).

#include <array>
#include <gtest/gtest.h>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/raft/core.hpp"
#include "replicated_log/raft/describe.hpp"
#include "replicated_log/raft/testing/cluster.hpp"
#include "replicated_log/raft/testing/notation.hpp"

namespace quorate::raft {
namespace {

constexpr NodeId self{1};

// One server of three, with a disk that confirms at once; the test is the other two.
class Solo {
 public:
  explicit Solo(Term term, const std::vector<Term>& log = {}, Config config = {}, bool may_lack_last = false,
                const std::vector<unsigned>& voters = {1, 2, 3}) {
    config.self = self;
    config.codec = testing::test_codec();
    Recovered recovered;
    recovered.hard_state.term = term;
    recovered.may_lack_last = may_lack_last;
    recovered.configuration.members = testing::voters(voters);
    for (const Term entry : log) {
      recovered.entries.push_back(Entry{.term = entry,
                                        .index = Index{recovered.entries.size() + 1},
                                        .time = {},
                                        .kind = EntryKind::noop,
                                        .command = {}});
    }
    core_.emplace(config, std::move(recovered), Blob(), Prng(1));
    wait(1'000'000);
  }

  // What it says to the message, in the trace's notation; "" for nothing.
  std::string hear(unsigned from, const std::string& text) {
    EXPECT_TRUE(take(from, text).has_value()) << text;
    return drain(NodeId{from});
  }
  Result<void> take(unsigned from, const std::string& text) {
    std::istringstream stream(text);
    std::vector<std::string> words;
    for (std::string word; stream >> word;) {
      words.push_back(word);
    }
    Result<Message> message = testing::message_of(words, *core_);
    EXPECT_TRUE(message.has_value()) << text;
    return core_->step(NodeId{from}, std::move(*message));
  }

  void wait(std::int64_t microseconds) {
    now_ = after_us(now_, microseconds);
    core_->tick(now_);
    drain(NodeId{});
  }
  // In half timeouts: a longer step would be a pause (R-006).
  void wait_for_timeout() {
    for (int step = 0; step < 4; ++step) {
      wait(500'000);
    }
  }

  [[nodiscard]] const Core& core() const { return *core_; }
  [[nodiscard]] Core& host() { return *core_; }
  [[nodiscard]] MonoTime deadline() const {
    if (const auto* follower = std::get_if<Follower>(&core_->role_state())) {
      return follower->deadline;
    }
    const auto* candidate = std::get_if<Candidate>(&core_->role_state());
    return candidate == nullptr ? MonoTime{} : candidate->deadline;
  }

  // The newest question for a read index.
  [[nodiscard]] std::uint64_t asked() const { return asked_; }

  bool applies = true;

 private:
  std::string drain(NodeId peer) {
    std::string said;
    Output output;
    while (core_->has_output()) {
      core_->take_output(output);
      for (const auto* envelopes : {&output.send, &output.send_after_sync}) {
        for (const Envelope& envelope : *envelopes) {
          said = envelope.to == peer ? describe(envelope.message) : said;
          const auto* question = std::get_if<ReadRequest>(&envelope.message);
          asked_ = question != nullptr ? question->attempt : asked_;
        }
      }
      if (output.token) {
        core_->persisted(*output.token);
      }
      if (!output.apply.empty()) {
        to_apply_ = output.apply.back().back().index;
      }
      if (applies && to_apply_ > core_->applied_index()) {
        core_->applied(to_apply_);
      }
    }
    return said;
  }

  std::optional<Core> core_;
  Index to_apply_{};
  std::uint64_t asked_ = 0;
  MonoTime now_{};
};

enum class Start : std::uint8_t { follower_of_2, follower, pre_candidate, candidate, leader };
constexpr std::array starts = {Start::follower_of_2, Start::follower, Start::pre_candidate, Start::candidate,
                               Start::leader};
constexpr std::array<const char*, 5> names = {"follower of 2", "follower", "pre-candidate", "candidate", "leader"};

// In term 5, whatever it is, with one entry of term 1.
Solo begin(Start start) {
  Solo solo(Term{start < Start::candidate ? 5U : 4U}, {Term{1}});
  if (start == Start::follower_of_2) {
    solo.hear(2, "heartbeat t5 commit 0 round 1");
  } else if (start > Start::follower) {
    solo.wait_for_timeout();
  }
  if (start >= Start::candidate) {
    solo.hear(3, "pre-vote t5 granted");
  }
  if (start == Start::leader) {
    solo.hear(3, "vote t5 granted");
    solo.hear(3, "appended t5 match 2");
    solo.hear(2, "appended t5 match 2");
  }
  solo.wait(300'000);
  return solo;
}

Role role_of(Start start) {
  if (start == Start::leader) {
    return Role::leader;
  }
  return start <= Start::follower ? Role::follower : Role::candidate;
}

struct Case {
  const char* message;         // Without its term, which stands where '@' is.
  bool is_from_leader;         // Append, heartbeat, a part of a snapshot.
  const char* older;           // What is said to it when its term is older (R-202).
  bool proposes_only = false;  // R-211: its term is taken by nobody.
};

constexpr std::array cases = {
    Case{"append @ after 0.0 commit 0", true, "append refused t5 try 0.0"},
    Case{"heartbeat @ commit 0 round 1", true, "heartbeat heard t5 round 0"},
    Case{"snapshot @ at 3.9 bytes 0+7 of 20", true, "snapshot refused t5 at 3.9 next byte 0"},
    Case{"vote? @ last 9.9", false, ""},
    Case{"vote? @ last 0.0", false, ""},  // Its log is too short.
    Case{"pre-vote? @ last 9.9", false, "pre-vote t5 refused", true},
    Case{"vote @ refused", false, ""},
    Case{"pre-vote @ refused", false, ""},
    Case{"appended @ match 0", false, ""},
    Case{"append refused @ try 0.0", false, ""},
    Case{"heartbeat heard @ round 0", false, ""},
    Case{"snapshot stored @ at 3.9 next byte 7", false, ""},
    Case{"read index? @", false, "read index t5 refused"},
    Case{"read index @ 0", false, ""},
};

std::string with_term(const char* message, unsigned term) {
  std::string text = message;
  return text.replace(text.find('@'), 1, "t" + std::to_string(term));
}

// Who has heard a leader lately, and who is one with a live quorum, ignores who asks for votes (R-210).
bool is_sticky(Start start) {
  return start == Start::follower_of_2 || start == Start::leader;
}

TEST(Roles, a_message_of_an_older_term_changes_nothing_and_is_answered_as_r_202_says) {  // RAFT-08
  for (const Start start : starts) {
    for (const Case& message : cases) {
      SCOPED_TRACE(std::string(names.at(std::to_underlying(start))) + ": " + message.message);
      Solo solo = begin(start);
      const MonoTime deadline = solo.deadline();
      const bool is_ignored = message.proposes_only && is_sticky(start);
      EXPECT_EQ(solo.hear(message.is_from_leader ? 2 : 3, with_term(message.message, 4)),
                is_ignored ? "" : message.older);
      EXPECT_EQ(solo.core().term(), Term{5});
      EXPECT_EQ(solo.core().role(), role_of(start));
      EXPECT_EQ(solo.deadline(), deadline);
    }
  }
}

TEST(Roles, a_message_of_a_newer_term_makes_a_follower_of_it) {  // RAFT-06, RAFT-08, R-201, R-203
  for (const Start start : starts) {
    for (const Case& message : cases) {
      SCOPED_TRACE(std::string(names.at(std::to_underlying(start))) + ": " + message.message);
      Solo solo = begin(start);
      const MonoTime deadline = solo.deadline();
      const bool asks = std::string(message.message).starts_with("vote?");
      const bool gives_vote = asks && std::string(message.message).ends_with("9.9");
      solo.hear(message.is_from_leader ? 2 : 3, with_term(message.message, 6));
      if (message.proposes_only || (asks && is_sticky(start))) {
        EXPECT_EQ(solo.core().term(), Term{5});
        EXPECT_EQ(solo.core().role(), role_of(start));
        EXPECT_EQ(solo.deadline(), deadline);
        continue;
      }
      EXPECT_EQ(solo.core().term(), Term{6});
      EXPECT_EQ(solo.core().role(), Role::follower);
      EXPECT_EQ(solo.core().leader(), message.is_from_leader ? NodeId{2} : NodeId{});
      EXPECT_EQ(solo.core().hard_state().vote, gives_vote ? NodeId{3} : NodeId{});  // R-205, K-40
      // A follower's timer starts anew for a leader and for a vote given, and for nothing else.
      const bool is_new = message.is_from_leader || gives_vote || role_of(start) != Role::follower;
      EXPECT_EQ(solo.deadline() != deadline, is_new);
    }
  }
}

TEST(Roles, in_the_own_term_only_a_leader_and_a_vote_given_restart_the_timer) {  // RAFT-16, R-203, K-05, K-49
  for (const Start start : starts) {
    for (const Case& message : cases) {
      if (start == Start::leader && message.is_from_leader) {
        continue;  // R-215: two_leaders_in_one_term_stop_the_process
      }
      SCOPED_TRACE(std::string(names.at(std::to_underlying(start))) + ": " + message.message);
      Solo solo = begin(start);
      const MonoTime deadline = solo.deadline();
      const std::string text = message.message;
      const bool is_good = text.starts_with("vote?") && text.ends_with("9.9");
      const bool gives_vote = is_good && (start == Start::follower || start == Start::pre_candidate);
      solo.hear(message.is_from_leader ? 2 : 3, with_term(message.message, 5));
      EXPECT_EQ(solo.core().term(), Term{5});
      EXPECT_EQ(solo.core().role(), message.is_from_leader || gives_vote ? Role::follower : role_of(start));
      EXPECT_EQ(solo.deadline() != deadline, message.is_from_leader || gives_vote);
    }
  }
}

TEST(Roles, the_state_diagram_has_no_other_arrows) {  // RAFT-06, RAFT-16, RAFT-18, RAFT-43
  const auto after = [](Start start, auto input) {
    Solo solo = begin(start);
    input(solo);
    return std::pair(solo.core().role(), raw(solo.core().term()));
  };
  const auto times_out = [](Solo& solo) { solo.wait_for_timeout(); };
  // Nobody campaigns in earnest before a pre-vote is won (R-211), and a leader without a quorum is none (R-212).
  EXPECT_EQ(after(Start::follower_of_2, times_out), std::pair(Role::candidate, std::uint64_t{5}));
  EXPECT_EQ(after(Start::follower, times_out), std::pair(Role::candidate, std::uint64_t{5}));
  EXPECT_EQ(after(Start::pre_candidate, times_out), std::pair(Role::candidate, std::uint64_t{5}));
  EXPECT_EQ(after(Start::candidate, times_out), std::pair(Role::candidate, std::uint64_t{5}));
  EXPECT_EQ(after(Start::leader, [](Solo& solo) { solo.wait(1'500'000); }),
            std::pair(Role::follower, std::uint64_t{5}));

  const auto wins_pre_vote = [](Solo& solo) { solo.hear(3, "pre-vote t6 granted"); };
  EXPECT_EQ(after(Start::follower, wins_pre_vote), std::pair(Role::follower, std::uint64_t{5}));
  EXPECT_EQ(after(Start::pre_candidate, wins_pre_vote), std::pair(Role::candidate, std::uint64_t{6}));
  EXPECT_EQ(after(Start::candidate, wins_pre_vote), std::pair(Role::candidate, std::uint64_t{5}));
  EXPECT_EQ(after(Start::leader, wins_pre_vote), std::pair(Role::leader, std::uint64_t{5}));

  const auto wins = [](Solo& solo) { solo.hear(3, "vote t5 granted"); };
  EXPECT_EQ(after(Start::follower, wins), std::pair(Role::follower, std::uint64_t{5}));
  EXPECT_EQ(after(Start::pre_candidate, wins), std::pair(Role::candidate, std::uint64_t{5}));
  EXPECT_EQ(after(Start::candidate, wins), std::pair(Role::leader, std::uint64_t{5}));

  const auto loses = [](Solo& solo) {
    solo.hear(2, "vote t5 refused");
    solo.hear(3, "vote t5 refused");
  };
  EXPECT_EQ(after(Start::candidate, loses), std::pair(Role::follower, std::uint64_t{5}));
  EXPECT_EQ(after(Start::leader, loses), std::pair(Role::leader, std::uint64_t{5}));

  const auto is_asked_to_lead = [](Solo& solo) { solo.hear(2, "campaign now t5"); };
  EXPECT_EQ(after(Start::follower_of_2, is_asked_to_lead), std::pair(Role::candidate, std::uint64_t{6}));
  EXPECT_EQ(after(Start::follower, is_asked_to_lead), std::pair(Role::follower, std::uint64_t{5}));
  EXPECT_EQ(after(Start::candidate, is_asked_to_lead), std::pair(Role::candidate, std::uint64_t{5}));
  EXPECT_EQ(after(Start::leader, is_asked_to_lead), std::pair(Role::leader, std::uint64_t{5}));
}

TEST(RolesDeath, two_leaders_in_one_term_stop_the_process) {  // R-215
  EXPECT_DEATH(begin(Start::leader).hear(2, "heartbeat t5 commit 0 round 1"), "R-215");
  EXPECT_DEATH(begin(Start::follower_of_2).hear(3, "append t5 after 0.0 commit 0"), "R-215");
}

// A peer that is wrong, or hostile, ends nobody's process.
TEST(Roles, what_cannot_come_from_a_leader_is_refused) {  // S-301, I-103, R-709
  for (const Start start : {Start::leader, Start::follower_of_2}) {
    Solo solo = begin(start);
    EXPECT_FALSE(solo.take(4, "heartbeat t5 commit 0 round 1")) << "no member leads beside a member";
    EXPECT_FALSE(solo.take(4, "append t5 after 0.0 commit 0"));
    EXPECT_FALSE(solo.take(4, "snapshot t5 at 3.9 bytes 0+7 of 20"));
  }
  Solo solo(Term{5}, {Term{1}, Term{2}});
  solo.hear(2, "append t5 after 2.2 commit 0 5.3");
  EXPECT_FALSE(solo.take(2, "append t5 after 2.2 commit 0 4.3")) << "another entry in the place of its own";
  const auto entry = [](std::uint64_t index, std::int64_t time) {
    return Entry{
        .term = Term{5}, .index = Index{index}, .time = WallTime{time}, .kind = EntryKind::noop, .command = {}};
  };
  const auto append = [&solo](std::uint64_t after, std::vector<Entry> entries) {
    return solo.host().step(NodeId{2}, AppendRequest{.term = Term{5},
                                                     .previous = {.term = Term{5}, .index = Index{after}},
                                                     .commit = {},
                                                     .sequence = 0,
                                                     .entries = std::move(entries)});
  };
  EXPECT_FALSE(append(3, {entry(4, 70), entry(5, 69)}));
  EXPECT_TRUE(append(3, {entry(4, 70), entry(5, 70)}));
  EXPECT_FALSE(append(5, {entry(6, 69)}));
  EXPECT_EQ(solo.core().log().last().index, Index{5});
}

// The server that has what was committed keeps it, and stops (I-105, R-302, R-607, R-907, K-81).
TEST(Roles, another_entry_where_something_is_committed_is_taken_from_nobody) {
  for (const char* message :
       {"snapshot t5 at 3.2 bytes 0+7 of 20", "append t5 after 3.2 commit 2", "append t5 after 1.1 commit 1 3.2"}) {
    Solo solo(Term{5}, {Term{1}, Term{2}});
    solo.hear(2, "append t5 after 2.2 commit 2");
    ASSERT_EQ(solo.core().commit_index(), Index{2});
    const Result<void> taken = solo.take(2, message);
    ASSERT_FALSE(taken) << message;
    EXPECT_EQ(taken.error().code, ErrorCode::diverged) << message;
    EXPECT_EQ(solo.core().log().term_at(Index{2}), Term{2});
  }
}

// The leader's log is a prefix of the follower's, as when a quorum that was set back wins the same term again.
TEST(Roles, a_follower_that_has_committed_more_than_its_leader_holds_stops) {  // R-907
  Solo leader = begin(Start::leader);
  const std::size_t length = raw(leader.core().log().last().index);
  const std::string beyond = std::to_string(length + 1);
  const std::string answer = leader.hear(2, "appended t5 match " + beyond);
  ASSERT_TRUE(answer.starts_with("append t5 after 0." + beyond)) << answer;

  Solo follower(Term{5}, std::vector(length + 1, Term{5}));
  EXPECT_TRUE(follower.take(2, answer)) << "an entry that is not committed proves nothing";
  follower.hear(2, "append t5 after 5." + beyond + " commit " + beyond);
  const Result<void> taken = follower.take(2, answer);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code, ErrorCode::diverged);
}

// The follower does not know the term of the entry that its leader lacks, because it got that entry in a snapshot.
TEST(Roles, a_follower_whose_snapshot_holds_more_than_its_leader_stops) {  // R-907
  Solo follower(Term{5});
  follower.hear(2, "snapshot t5 at 5.4 bytes 0+20 of 20");
  const SnapshotId id{.sender_term = Term{5}, .point = {.term = Term{5}, .index = Index{4}}, .configuration = {}};
  follower.host().snapshot_stored(id, 20);
  follower.wait(1000);
  Configuration members;
  members.members = testing::voters({1, 2, 3});
  follower.host().snapshot_installed(id, members, {});
  ASSERT_FALSE(follower.core().log().known_term(Index{2}));
  const Result<void> taken = follower.take(2, "append t5 after 0.2 commit 1");
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code, ErrorCode::diverged);
}

TEST(Roles, a_follower_that_cannot_apply_takes_no_more_than_its_memory_allows) {  // R-610
  Config config;
  config.limits.tail_entries_max = 0;
  config.limits.backlog_bytes_max = 2 * sizeof(Entry);
  Solo solo(Term{5}, {Term{1}}, config);
  solo.applies = false;
  EXPECT_EQ(solo.hear(2, "append t5 after 1.1 commit 3 5.2 5.3"), "appended t5 match 3");
  EXPECT_EQ(solo.hear(2, "append t5 after 5.3 commit 3 5.4"), "") << "as if it had been lost";
  EXPECT_NE(solo.hear(2, "heartbeat t5 commit 3 round 1"), "");
  EXPECT_EQ(solo.core().log().last().index, Index{3});
  solo.applies = true;
  solo.hear(2, "heartbeat t5 commit 3 round 2");
  EXPECT_EQ(solo.hear(2, "append t5 after 5.3 commit 3 5.4"), "appended t5 match 4");
}

// Every log of up to three entries whose terms do not fall.
std::vector<std::vector<Term>> small_logs() {
  std::vector<std::vector<Term>> logs = {{}};
  for (std::size_t i = 0; i < logs.size(); ++i) {
    for (std::uint64_t term = 1; term <= 3 && logs[i].size() < 3; ++term) {
      if (logs[i].empty() || logs[i].back() <= Term{term}) {
        logs.push_back(logs[i]);
        logs.back().push_back(Term{term});
      }
    }
  }
  return logs;
}

TEST(Votes, go_to_logs_that_are_at_least_as_new_term_first_then_length) {  // R-206, RAFT-20, K-58, N-01
  std::size_t granted = 0;
  for (const auto& own : small_logs()) {
    for (const auto& other : small_logs()) {
      const std::uint64_t own_term = own.empty() ? 0 : raw(own.back());
      const std::uint64_t other_term = other.empty() ? 0 : raw(other.back());
      const bool is_as_new = other_term > own_term || (other_term == own_term && other.size() >= own.size());
      const std::string last = " t9 last " + std::to_string(other_term) + "." + std::to_string(other.size());
      for (const std::string kind : {"pre-vote", "vote"}) {
        Solo solo(Term{5}, own);
        EXPECT_EQ(solo.hear(2, kind + "?" + last).ends_with("granted"), is_as_new) << kind << last;
      }
      granted += is_as_new ? 1U : 0U;
    }
  }
  EXPECT_GT(granted, 200U);
}

TEST(Roles, who_installs_a_snapshot_does_not_campaign_until_it_is_in_place_or_has_failed) {  // R-209
  Solo solo(Term{5});
  solo.hear(2, "snapshot t5 at 3.9 bytes 0+20 of 20");
  const SnapshotId id{.sender_term = Term{5}, .point = {.term = Term{3}, .index = Index{9}}, .configuration = {}};
  solo.host().snapshot_stored(id, 20);
  solo.wait_for_timeout();
  solo.wait_for_timeout();
  EXPECT_EQ(solo.core().role(), Role::follower);
  solo.host().snapshot_failed(id);
  solo.wait_for_timeout();
  EXPECT_EQ(solo.core().role(), Role::candidate);
}

// It is about to replace the log, whatever a heartbeat says of that one.
TEST(Roles, who_installs_a_snapshot_commits_nothing_meanwhile) {  // R-607
  Solo solo(Term{5}, {Term{1}, Term{1}, Term{1}, Term{1}, Term{1}});
  solo.hear(2, "snapshot t5 at 3.3 bytes 0+20 of 20");
  const SnapshotId id{.sender_term = Term{5}, .point = {.term = Term{3}, .index = Index{3}}, .configuration = {}};
  solo.host().snapshot_stored(id, 20);
  solo.hear(2, "heartbeat t5 commit 4 round 1");
  Configuration members;
  members.members = testing::voters({1, 2, 3});
  solo.host().snapshot_installed(id, members, {});
  EXPECT_EQ(solo.core().commit_index(), Index{3});
}

TEST(Votes, are_not_given_in_doubt) {  // R-123
  Solo solo(Term{5}, {Term{5}}, {}, true);
  EXPECT_EQ(solo.hear(2, "pre-vote? t6 last 9.9"), "pre-vote t5 refused");
  EXPECT_EQ(solo.hear(2, "vote? t6 last 9.9"), "vote t6 refused");
  solo.wait_for_timeout();
  EXPECT_EQ(solo.core().role(), Role::follower);
}

// What counts is how long there is none: an entry that it forgot may be known to that one alone.
TEST(Votes, are_not_given_in_doubt_for_having_waited_beside_a_leader) {  // R-123
  Solo solo(Term{5}, {Term{5}}, {}, true);
  const Timing& timing = solo.core().config().timing;
  for (std::int64_t waited_us = 0; waited_us <= 5 * timing.election_us; waited_us += timing.heartbeat_us) {
    solo.hear(2, "heartbeat t5 commit 0 round 1");
    solo.wait(timing.heartbeat_us);
  }
  solo.wait(timing.election_us / 2);
  solo.wait(timing.election_us / 2);
  EXPECT_EQ(solo.hear(3, "pre-vote? t6 last 9.9"), "pre-vote t5 refused");
}

TEST(Votes, are_given_to_the_longest_log_when_nobody_leads_without_them) {  // R-123
  Solo solo(Term{5}, {Term{5}}, {}, true);
  solo.hear(2, "pre-vote? t6 last 5.3");
  solo.hear(4, "pre-vote? t6 last 9.9");  // No member.
  solo.wait_for_timeout();
  solo.wait_for_timeout();
  EXPECT_EQ(solo.core().role(), Role::follower);
  EXPECT_EQ(solo.hear(3, "vote? t6 last 5.3"), "vote t1006 refused") << "it may have voted in that term";
  EXPECT_EQ(solo.hear(3, "vote? t2000 last 5.2"), "vote t2000 refused");
  EXPECT_EQ(solo.hear(2, "vote? t2000 last 5.3"), "vote t2000 granted");
  for (int step = 0; step < 3; ++step) {
    solo.wait_for_timeout();
  }
  EXPECT_EQ(solo.core().role(), Role::candidate) << "it does not wait for ever";
}

// The server has missed the entry that made the candidate a voter, and its floor forbids a vote for its own log.
TEST(Votes, are_given_in_doubt_to_a_voter_that_this_server_does_not_know) {  // R-123, R-208
  Solo solo(Term{5}, {Term{5}}, {}, true, {2, 3});
  solo.host().set_vote_floor({.term = Term{5}, .index = Index{2}});
  for (int step = 0; step < 3; ++step) {
    solo.wait_for_timeout();
  }
  EXPECT_EQ(solo.hear(4, "pre-vote? t6 last 5.1"), "pre-vote t5 refused") << "no vote is needed, so no term is skipped";
  EXPECT_EQ(solo.hear(4, "pre-vote? t6 last 5.3"), "pre-vote t1006 refused");
  EXPECT_EQ(solo.hear(4, "vote? t1007 last 5.3"), "vote t1007 granted");
}

// Its vote may have made the leader of that term, which has fallen silent since.
TEST(Votes, are_not_given_in_doubt_in_the_term_of_a_known_leader) {  // R-123, R-205
  Solo solo(Term{5}, {Term{5}}, {}, true);
  solo.hear(2, "heartbeat t5 commit 0 round 1");
  const Timing& timing = solo.core().config().timing;
  for (std::int64_t waited_us = 0; waited_us <= 3 * timing.election_us; waited_us += timing.heartbeat_us) {
    solo.wait(timing.heartbeat_us);
  }
  ASSERT_EQ(solo.core().role(), Role::follower);
  EXPECT_EQ(solo.hear(3, "vote? t5 last 9.9"), "vote t5 refused");
}

TEST(Roles, who_hears_of_a_longer_log_in_doubt_stands_back) {  // R-123
  Solo solo(Term{5}, {Term{5}}, {}, true);
  solo.wait_for_timeout();
  solo.wait_for_timeout();
  solo.wait_for_timeout();
  EXPECT_EQ(solo.core().role(), Role::candidate);
  solo.hear(2, "pre-vote? t1006 last 5.2");
  EXPECT_EQ(solo.core().role(), Role::follower);
}

// Its disk was put back from the time when it was alone, and one that was added since is away.
TEST(Roles, who_voted_alone_leaves_it_to_a_longer_log_to_lead) {  // R-123, F-706
  Solo solo(Term{5}, {Term{5}}, {}, true, {1});
  EXPECT_EQ(solo.hear(3, "pre-vote? t9 last 8.9"), "pre-vote t5 refused");
  for (int step = 0; step < 3; ++step) {
    solo.wait_for_timeout();
  }
  EXPECT_EQ(solo.core().role(), Role::follower);
  solo.hear(3, "pre-vote? t9 last 8.9");
  EXPECT_EQ(solo.hear(3, "vote? t2000 last 8.9"), "vote t2000 granted");
}

// Not by an append alone, which may be older than this start: by all that was committed when it asked.
TEST(Votes, are_given_again_when_a_leader_has_brought_all_that_is_committed_now) {  // R-123
  Solo solo(Term{5}, {Term{5}}, {}, true);
  solo.hear(2, "append t5 after 5.1 commit 2 5.2");
  EXPECT_EQ(solo.hear(3, "vote? t6 last 9.9 transfer"), "vote t6 refused");
  solo.wait(100'000);
  solo.hear(2, "append t7 after 5.2 commit 3 7.3");
  ASSERT_TRUE(solo.host().step(NodeId{2}, ReadReply{.term = Term{7}, .attempt = solo.asked(), .index = Index{4}}));
  EXPECT_EQ(solo.hear(3, "vote? t8 last 9.9 transfer"), "vote t8 refused") << "entry 4 was committed, and is not here";
  solo.hear(2, "append t9 after 7.3 commit 4 9.4");
  EXPECT_EQ(solo.hear(3, "vote? t10 last 9.9 transfer"), "vote t10 granted");
}

// What is committed later it has not forgotten: else a server that always lags would be in doubt for ever.
TEST(Votes, are_given_again_however_fast_the_leader_goes_on) {  // R-123
  Solo solo(Term{5}, {Term{5}}, {}, true);
  solo.hear(2, "append t7 after 5.1 commit 1");
  const std::uint64_t question = solo.asked();
  ASSERT_TRUE(solo.host().step(NodeId{2}, ReadReply{.term = Term{7}, .attempt = question, .index = Index{2}}));
  const Timing& timing = solo.core().config().timing;
  for (std::int64_t waited_us = 0; waited_us <= 2 * timing.election_us; waited_us += timing.heartbeat_us) {
    solo.wait(timing.heartbeat_us);
    solo.hear(2, "heartbeat t7 commit 1 round 1");
  }
  EXPECT_EQ(solo.asked(), question) << "one answer is enough";
  solo.hear(2, "append t7 after 5.1 commit 2 7.2");
  EXPECT_FALSE(solo.core().is_in_doubt());
}

// Not sooner: whoever starts it again would find neither the entries nor the doubt.
TEST(Votes, are_in_doubt_until_what_was_missing_is_on_disk) {  // R-123
  Solo solo(Term{5}, {Term{5}}, {}, true);
  solo.hear(2, "append t7 after 5.1 commit 2 7.2");
  ASSERT_TRUE(solo.host().step(NodeId{2}, ReadReply{.term = Term{7}, .attempt = solo.asked(), .index = Index{3}}));
  ASSERT_TRUE(solo.take(2, "append t7 after 7.2 commit 3 7.3"));
  EXPECT_EQ(solo.core().commit_index(), Index{3});
  EXPECT_TRUE(solo.core().is_in_doubt());
  solo.wait(1);  // Its disk confirms.
  EXPECT_FALSE(solo.core().is_in_doubt());
}

TEST(Snapshots, what_the_log_has_brought_meanwhile_stays) {  // R-607
  Solo solo(Term{5});
  const SnapshotId id{.sender_term = Term{5}, .point = {.term = Term{3}, .index = Index{2}}, .configuration = {}};
  solo.hear(2, "snapshot t5 at 3.2 bytes 0+20 of 20");
  solo.hear(2, "append t5 after 0.0 commit 0 3.1 3.2 5.3");
  solo.host().snapshot_stored(id, 20);
  EXPECT_EQ(solo.core().commit_index(), Index{2});
  EXPECT_EQ(solo.core().log().last().index, Index{3});
}

TEST(Snapshots, an_old_part_does_not_disturb_an_installation) {  // R-607, F-103
  Solo solo(Term{5});
  solo.hear(2, "append t5 after 0.0 commit 2 3.1 3.2");
  solo.hear(2, "snapshot t5 at 3.9 bytes 0+20 of 20");
  const SnapshotId id{.sender_term = Term{5}, .point = {.term = Term{3}, .index = Index{9}}, .configuration = {}};
  solo.host().snapshot_stored(id, 20);
  solo.hear(2, "snapshot t5 at 3.2 bytes 0+7 of 20");
  solo.host().snapshot_installed(id, Configuration{.members = testing::voters({1, 2, 3})}, WallTime{});
  EXPECT_EQ(solo.core().commit_index(), Index{9});
}

// The leader's disk is slow: the follower's answer to the last part comes while that part is read once more.
TEST(Snapshots, a_part_that_nobody_waits_for_any_more_is_dropped) {  // R-605, R-608
  Solo solo(Term{5}, {Term{5}, Term{5}}, Config{.has_check_quorum = false});
  solo.wait_for_timeout();
  solo.hear(2, "pre-vote t6 granted");
  solo.hear(2, "vote t6 granted");
  ASSERT_EQ(solo.core().role(), Role::leader);
  solo.hear(2, "appended t6 match 3");
  const LogId point{.term = Term{6}, .index = Index{3}};
  solo.host().compacted(point);
  solo.hear(3, "append refused t6 try 0.0");
  solo.host().log_unavailable(NodeId{3});
  const SnapshotChunk part{.term = {},
                           .id = {.sender_term = {}, .point = point, .configuration = {}},
                           .offset = 0,
                           .total = 10,
                           .bytes = Blob::copy("0123456789")};
  solo.host().snapshot_chunk(NodeId{3}, part);
  solo.wait(500'000);
  solo.wait(600'000);
  EXPECT_EQ(solo.hear(3, "snapshot stored t6 at 6.3 next byte 10"), "");
  solo.host().snapshot_chunk(NodeId{3}, part);
  EXPECT_EQ(solo.core().role(), Role::leader);
}

// K-23: an append that was sent when the leader did not know yet how far this server is.
TEST(Appends, that_begin_in_what_is_committed_bring_what_follows_it) {
  Solo solo(Term{5});
  solo.hear(2, "append t5 after 0.0 commit 2 5.1 5.2 5.3");
  EXPECT_EQ(solo.hear(2, "append t5 after 5.1 commit 2 5.2 5.3 5.4 5.5"), "appended t5 match 5");
  EXPECT_EQ(solo.core().log().last(), (LogId{.term = Term{5}, .index = Index{5}}));
  EXPECT_EQ(solo.hear(2, "append t5 after 0.0 commit 2 5.1"), "appended t5 match 5");
}

TEST(Snapshots, a_late_write_of_an_earlier_transfer_is_not_taken_for_one_of_this) {  // R-605, F-308
  Solo solo(Term{5});
  const SnapshotId id{.sender_term = Term{5}, .point = {.term = Term{3}, .index = Index{9}}, .configuration = {}};
  solo.hear(2, "snapshot t5 at 3.9 bytes 0+7 of 20");
  solo.host().snapshot_stored(id, 7);
  solo.hear(2, "snapshot t5 at 3.9 bytes 7+7 of 20");  // This write hangs.
  solo.host().snapshot_failed(id);
  solo.hear(2, "snapshot t5 at 3.9 bytes 0+7 of 20");
  solo.host().snapshot_stored(id, 14);
  EXPECT_EQ(solo.hear(2, "snapshot t5 at 3.9 bytes 14+6 of 20"), "")
      << "the first part is still on its way to the disk";
  solo.host().snapshot_stored(id, 7);
  EXPECT_EQ(solo.hear(2, "snapshot t5 at 3.9 bytes 14+6 of 20"), "snapshot stored t5 at 3.9 next byte 7");
}

}  // namespace
}  // namespace quorate::raft
