// The judges are told of one thing each that must never be. What they make of a broken core is the mutants' part
// (test/mutants).

#include "simulation/sim/checkers/judges.hpp"

#include <cstdint>
#include <gtest/gtest.h>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/raft/core.hpp"

namespace quorate::sim {
namespace {

constexpr NodeId one{1};
constexpr NodeId two{2};
constexpr NodeId three{3};

std::string broken(const Judges& judges) {
  return judges.violation() ? judges.violation()->invariant : "nothing";
}

// A core whose every act the judges see, on a disk that is quick.
class Watched {
 public:
  // `digest`: of its state before the first entry.
  Watched(Judges& judges, NodeId id, const std::vector<unsigned>& voters, std::uint64_t digest = 0)
      : judges_(judges), core_(make(id, voters)), digest_(digest) {
    core_.tick(MonoTime{1});
    settle();
  }

  void settle() {
    while (core_.has_output()) {
      core_.take_output(output_);
      if (output_.token) {
        judges_.staged(core_, *output_.token, output_.hard_state, output_.append);
      }
      if (core_.role() == raft::Role::leader && std::exchange(led_, core_.term()) != core_.term()) {
        judges_.led(core_, MonoTime{1});
      }
      judges_.turned(core_);
      if (output_.token) {
        judges_.persisted(core_.self(), *output_.token);
        core_.persisted(*output_.token);
      }
      send(output_.send);
      send(output_.send_after_sync);
      for (const raft::Entries& part : output_.apply) {
        for (const raft::Entry& entry : part) {
          judges_.applied(core_, entry.index, digest_ + raw(entry.index));
          core_.applied(entry.index);
        }
      }
    }
  }
  void step(NodeId from, raft::Message message) {
    ASSERT_TRUE(core_.step(from, std::move(message)));
    settle();
  }
  void propose(const std::string& command) {
    const Blob bytes = Blob::copy(command);
    ASSERT_TRUE(core_.propose({&bytes, 1}, WallTime{1}));
    settle();
  }
  // One of five: its time is over, it asks for votes, and the judges see that servers 2 and 3 give theirs.
  void lead() {
    for (std::int64_t time = 0; core_.role() == raft::Role::follower; time += 100'000) {
      core_.tick(MonoTime{1 + time});
      settle();
    }
    const raft::VoteRequest request = *asked_;
    for (const NodeId id : {two, three}) {
      Watched voter(judges_, id, {1, 2, 3, 4, 5});
      voter.step(core_.self(), request);
      step(id, raft::VoteReply{.term = core_.term(), .campaign = request.campaign, .is_granted = true});
    }
    ASSERT_EQ(core_.role(), raft::Role::leader);
  }
  [[nodiscard]] const raft::Core& core() const { return core_; }
  static raft::Core make(NodeId id, const std::vector<unsigned>& voters) {
    raft::Config config{.self = id};
    config.has_pre_vote = false;
    config.codec = formats::configuration_codec();
    raft::Recovered recovered;
    for (const unsigned voter : voters) {
      recovered.configuration.members.push_back(raft::Member{.id = NodeId{voter}});
    }
    return raft::Core(config, std::move(recovered), Blob(), Prng(3));
  }

 private:
  void send(const std::vector<raft::Envelope>& envelopes) {
    for (const raft::Envelope& envelope : envelopes) {
      judges_.sent(core_.self(), envelope.to, envelope.message);
      if (const auto* request = std::get_if<raft::VoteRequest>(&envelope.message)) {
        asked_ = *request;
      }
    }
  }

  Judges& judges_;
  raft::Core core_;
  std::uint64_t digest_;
  raft::Output output_;
  Term led_{};
  std::optional<raft::VoteRequest> asked_;
};

TEST(Judges, find_nothing_where_all_is_well) {
  Judges judges;
  Watched alone(judges, one, {1});
  alone.propose("a");
  Watched leader(judges, three, {1, 2, 3});
  EXPECT_EQ(judges.committed(), Index{2});
  EXPECT_EQ(broken(judges), "nothing");
}

TEST(Judges, see_two_leaders_of_a_term) {  // I-101
  Judges judges;
  Watched here(judges, one, {1});
  Watched there(judges, two, {2});
  EXPECT_EQ(broken(judges), "I-101");
}

TEST(Judges, forget_a_leader_whose_term_never_reached_its_disk) {  // I-101, R-103
  for (const bool is_durable : {false, true}) {
    Judges judges;
    raft::Core core = Watched::make(one, {1});
    raft::Output output;
    core.tick(MonoTime{1});
    core.take_output(output);
    judges.staged(core, output.token.value(), output.hard_state, output.append);
    judges.led(core, MonoTime{1});
    raft::Recovered log;
    if (is_durable) {
      judges.persisted(one, output.token.value());
      log.hard_state = output.hard_state.value();
      log.entries.assign(output.append.begin(), output.append.end());
    }
    judges.recovered(one, log, false);
    const Watched other(judges, two, {2});
    EXPECT_EQ(broken(judges), is_durable ? "I-101" : "nothing");
  }
}

// The server restarts with a damaged log, and then leads the same term again with other entries.
TEST(Judges, forget_the_entries_of_a_term_that_was_lost_with_the_log) {  // I-104, R-103
  Judges judges;
  for (const std::int64_t time : {1, 2}) {
    raft::Core core = Watched::make(one, {1});
    raft::Output output;
    core.tick(MonoTime{1});
    const Blob command = Blob::copy(std::to_string(time));
    ASSERT_TRUE(core.propose({&command, 1}, WallTime{time}));
    core.take_output(output);
    judges.staged(core, output.token.value(), output.hard_state, output.append);
    judges.led(core, MonoTime{time});
    raft::Recovered log;
    log.loss = raft::Loss{};
    log.hard_state.vote = two;  // No unflushed write has this vote, so the checker compares every one.
    judges.recovered(one, log, true);
    EXPECT_EQ(broken(judges), "nothing");
  }
}

// A slow disk still lacks an entry of term 1 when the server votes in term 2. The vote survives a crash, but no entry.
TEST(Judges, let_only_an_own_vote_with_entries_of_its_term_overtake_earlier_entries) {  // I-107, R-124
  const auto verdict = [](NodeId vote, bool has_entry_of_term) {
    Judges judges;
    const raft::Core core = Watched::make(one, {1, 2, 3});
    const raft::Entry old{.term = Term{1}, .index = Index{1}, .command = {}};
    const raft::Entry later{.term = Term{2}, .index = Index{2}, .command = {}};
    raft::Recovered log;
    log.hard_state = {.term = Term{2}, .vote = vote};
    judges.staged(core, raft::PersistToken{1}, raft::HardState{.term = Term{1}}, {&old, 1});
    judges.staged(core, raft::PersistToken{2}, log.hard_state, {});
    judges.staged(core, raft::PersistToken{3}, std::nullopt, {&later, has_entry_of_term ? 1U : 0U});
    judges.recovered(one, log, false);
    return broken(judges);
  };
  EXPECT_EQ(verdict(one, true), "nothing");
  EXPECT_EQ(verdict(one, false), "I-107");
  EXPECT_EQ(verdict(two, true), "I-107");
}

TEST(Judges, take_a_snapshot_from_its_own_log_once_a_majority_was_set_back) {  // I-107, I-112
  Judges judges;
  judges.expect_loss({});
  raft::Core core = Watched::make(one, {1});
  raft::Output output;
  core.tick(MonoTime{1});
  core.take_output(output);
  judges.staged(core, output.token.value(), output.hard_state, output.append);
  judges.persisted(one, output.token.value());
  raft::Recovered log;
  log.hard_state = output.hard_state.value();
  log.snapshot = core.log().last();  // The checker has not seen this entry committed.
  EXPECT_TRUE(judges.recovered(one, log, false));
  EXPECT_EQ(broken(judges), "nothing");
}

TEST(Judges, see_two_votes_of_a_term) {  // I-102
  Judges judges;
  Watched voter(judges, one, {1, 2, 3});
  voter.step(two, raft::VoteRequest{.term = Term{4}, .last = {}, .campaign = 7});
  EXPECT_EQ(broken(judges), "nothing");
  judges.sent(one, three, raft::VoteReply{.term = Term{4}, .campaign = 8, .is_granted = true});
  EXPECT_EQ(broken(judges), "I-102");
}

TEST(Judges, see_a_leader_that_changes_its_log) {  // I-103
  Judges judges;
  Watched leader(judges, one, {1});
  leader.propose("a");
  const std::vector<raft::Entry> other = {
      {.term = leader.core().term(), .index = Index{2}, .kind = raft::EntryKind::command, .command = Blob::copy("b")}};
  judges.staged(leader.core(), raft::PersistToken{99}, std::nullopt, other);
  EXPECT_EQ(broken(judges), "I-103");
}

TEST(Judges, see_an_acknowledgement_of_what_is_not_durable) {  // I-106
  Judges judges;
  Watched follower(judges, one, {1, 2, 3});
  follower.step(two, raft::Heartbeat{.term = Term{1}, .round = 1});
  judges.sent(one, two, raft::AppendReply{.term = Term{1}, .is_accepted = true, .match = Index{1}, .hint = {}});
  EXPECT_EQ(broken(judges), "I-106");
}

TEST(Judges, see_a_disk_that_lost_what_was_promised) {  // I-107
  Judges judges;
  Watched alone(judges, one, {1});
  EXPECT_FALSE(judges.recovered(one, raft::Recovered{}, false));
  EXPECT_EQ(broken(judges), "I-107");
}

TEST(Judges, see_another_entry_committed_where_one_was) {  // I-109
  Judges judges;
  Watched alone(judges, one, {1});
  Watched follower(judges, two, {1, 2, 3});
  follower.step(three,
                raft::AppendRequest{.term = Term{2},
                                    .previous = {},
                                    .commit = Index{1},
                                    .sequence = 1,
                                    .entries = {raft::Entry{.term = Term{2}, .index = Index{1}, .command = {}}}});
  EXPECT_EQ(broken(judges), "I-109");
}

TEST(Judges, see_an_entry_left_out) {  // I-110
  Judges judges;
  Watched alone(judges, one, {1});
  judges.applied(alone.core(), Index{3}, 3);
  EXPECT_EQ(broken(judges), "I-110");
}

TEST(Judges, see_a_leader_that_believes_too_much) {  // I-111
  Judges judges;
  Watched leader(judges, one, {1, 2, 3, 4, 5});
  leader.lead();
  EXPECT_EQ(broken(judges), "nothing");
  leader.step(three,
              raft::AppendReply{.term = leader.core().term(), .is_accepted = true, .match = Index{1}, .hint = {}});
  EXPECT_EQ(broken(judges), "I-111");
}

// Server 4 flushes an entry, loses it to damage, and ends its repair without it.
TEST(Judges, ask_a_repair_for_every_entry_whose_commit_may_rest_on_the_damaged_log) {
  constexpr NodeId four{4};
  const auto verdict = [&](const std::vector<NodeId>& acknowledging, bool is_committed_first) {
    Judges judges;
    Watched leader(judges, one, {1, 2, 3, 4, 5});
    leader.lead();
    const raft::Entry entry = leader.core().log().at(Index{1});
    raft::Recovered log;
    log.hard_state = {.term = entry.term};
    log.loss = raft::Loss{.ceiling = {.term = entry.term, .index = entry.index}, .configuration = {}};
    for (const NodeId id : acknowledging) {
      judges.staged(Watched::make(id, {1, 2, 3, 4, 5}), raft::PersistToken{9},
                    id == four ? std::optional(log.hard_state) : std::nullopt, {&entry, 1});
      judges.persisted(id, raft::PersistToken{9});
    }
    const auto commit = [&] {
      for (const NodeId id : acknowledging) {
        leader.step(id, raft::AppendReply{.term = entry.term, .is_accepted = true, .match = entry.index, .hint = {}});
      }
    };
    if (is_committed_first) {
      commit();
    }
    judges.recovered(four, log, true);
    commit();
    EXPECT_EQ(judges.committed(), entry.index);
    EXPECT_EQ(broken(judges), "nothing");
    judges.turned(Watched::make(four, {1, 2, 3, 4, 5}));
    return broken(judges);
  };
  EXPECT_EQ(verdict({two, three, four}, true), "R-125");
  EXPECT_EQ(verdict({two, four}, false), "R-125");
  EXPECT_EQ(verdict({two, three, four}, false), "nothing");
}

TEST(Judges, see_a_snapshot_of_what_was_never_committed) {  // I-112
  Judges judges;
  Watched alone(judges, one, {1});
  judges.snapshot_saved(raft::LogId{.term = Term{1}, .index = Index{1}}, 1);
  EXPECT_EQ(broken(judges), "nothing");
  judges.snapshot_saved(raft::LogId{.term = Term{1}, .index = Index{2}}, 2);
  EXPECT_EQ(broken(judges), "I-112");
}

TEST(Judges, see_answers_that_are_not_true) {  // I-204
  for (const bool is_refused : {false, true}) {
    Judges judges;
    judges.proposed(5);
    is_refused ? judges.refused(5) : judges.acknowledged(5);
    judges.judge_marks();
    EXPECT_EQ(broken(judges), is_refused ? "nothing" : "I-204");
  }
  for (const bool is_refused : {false, true}) {
    Judges judges;
    judges.proposed(5);
    judges.committed_write(Index{2}, 5);
    is_refused ? judges.refused(5) : judges.acknowledged(5);
    judges.judge_marks();
    EXPECT_EQ(broken(judges), is_refused ? "I-204" : "nothing");
  }
}

// Its log has one term, and that of the follower none: two refusals are enough.
TEST(Judges, see_a_leader_that_looks_for_the_common_part_entry_by_entry) {  // I-404, R-305
  Judges judges;
  Watched leader(judges, one, {1, 2, 3, 4, 5});
  leader.lead();
  const Term term = leader.core().term();
  const auto refuse = [&](unsigned hint) {
    judges.sent(three, one,
                raft::AppendReply{.term = term,
                                  .is_accepted = false,
                                  .match = {},
                                  .sequence = 100 - hint,
                                  .hint = raft::LogId{.term = Term{1}, .index = Index{hint}}});
  };
  refuse(9);
  refuse(8);
  refuse(8);  // It came twice.
  EXPECT_EQ(broken(judges), "nothing");
  refuse(7);
  EXPECT_EQ(broken(judges), "I-404");
}

TEST(Judges, see_talk_where_nobody_asks_for_anything) {  // I-405
  Judges judges;
  Watched follower(judges, one, {1, 2, 3});
  judges.expect_quiet({one, two});
  judges.sent(one, two, raft::HeartbeatReply{.term = {}, .round = 1});
  judges.sent(one, three, raft::AppendReply{.term = {}, .is_accepted = true, .match = {}, .hint = {}});
  EXPECT_EQ(broken(judges), "nothing");
  judges.sent(one, two, raft::AppendReply{.term = {}, .is_accepted = true, .match = {}, .hint = {}});
  EXPECT_EQ(broken(judges), "I-405");
}

TEST(Judges, see_a_queue_beyond_its_limit) {  // I-406
  Judges judges;
  judges.judge_limit(one, "snapshots", 4, 4);
  EXPECT_EQ(broken(judges), "nothing");
  judges.judge_limit(one, "snapshots", 5, 4);
  EXPECT_EQ(broken(judges), "I-406");
}

TEST(Judges, see_states_that_differ) {  // I-301
  Judges judges;
  Watched alone(judges, one, {1});
  Watched follower(judges, two, {1, 2, 3}, 17);
  follower.step(one, raft::AppendRequest{.term = Term{1},
                                         .previous = {},
                                         .commit = Index{1},
                                         .sequence = 1,
                                         .entries = {alone.core().log().at(Index{1})}});
  EXPECT_EQ(broken(judges), "I-301");
}

}  // namespace
}  // namespace quorate::sim
