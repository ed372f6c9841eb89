// Conduct sees a server's output only after all inputs of a turn. It must not reject a decision because of an input
// that arrived after that decision.

#include "simulation/sim/checkers/conduct.hpp"

#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/entry/configuration.hpp"

namespace quorate::sim {
namespace {

// Runs server 1 of two, of which only `voter` votes, and shows its inputs and outputs to a Conduct.
struct ObservedCore {
  static constexpr NodeId self{1};
  static constexpr NodeId peer{2};

  explicit ObservedCore(NodeId voter, raft::LogId snapshot = {}) : core(make(voter, snapshot)) {
    conduct.begins(core, false, false);
    conduct.serves();
    end_turn();
  }

  static std::vector<raft::Member> both_voters() {
    return {{.id = self, .incarnation_high = 1}, {.id = peer, .incarnation_high = 2}};
  }

  static raft::Core make(NodeId voter, raft::LogId snapshot) {
    raft::Config config{.self = self};
    config.codec = formats::configuration_codec();
    raft::Recovered recovered;
    recovered.hard_state.term = snapshot.term;
    recovered.snapshot = snapshot;
    recovered.configuration.members = both_voters();
    recovered.configuration.members[voter == self ? 1 : 0].role = raft::MemberRole::learner;
    return raft::Core(config, std::move(recovered), Blob(), Prng(1));
  }

  void receive(const raft::Message& message) {
    conduct.hears(core, peer, message, now);
    ASSERT_TRUE(core.step(peer, message));
    conduct.has_heard(core, false);
  }

  void end_turn() {
    conduct.ticks(core, now);
    core.tick(now);
    while (core.has_output()) {
      raft::Output output;
      core.take_output(output);
      show_writes(output.snapshot_writes);
      show_reads(output.snapshot_reads);
      if (!output.log_reads.empty()) {
        core.log_unavailable(peer);
      }
      if (output.token) {
        core.persisted(*output.token);
      }
    }
    conduct.rests(core, now);
  }

  void show_writes(const std::vector<raft::SnapshotWrite>& writes) {
    node::Output output;
    output.snapshot_writes = writes;
    conduct.obeys(core, output);
    written.insert(written.end(), writes.begin(), writes.end());
  }

  void show_reads(const std::vector<raft::SnapshotRead>& reads) {
    node::Output output;
    output.snapshot_reads = reads;
    conduct.obeys(core, output);
    read.insert(read.end(), reads.begin(), reads.end());
  }

  [[nodiscard]] std::string violated() const { return judges.violation().value_or(Violation{}).invariant; }

  MonoTime now{1};
  Judges judges;
  Conduct conduct{judges};
  raft::Core core;
  std::vector<raft::SnapshotWrite> written;
  std::vector<raft::SnapshotRead> read;
};

TEST(Conduct, an_append_may_overtake_a_snapshot_chunk_only_within_its_turn) {
  ObservedCore follower(ObservedCore::peer);
  const raft::SnapshotId id{.sender_term = Term{1}, .point = {Term{1}, Index{1}}, .configuration = {}};
  follower.receive(raft::SnapshotChunk{.term = Term{1}, .id = id, .offset = 0, .total = 1, .bytes = Blob::copy("s")});
  raft::Entry entry;
  entry.term = Term{1};
  entry.index = Index{1};
  follower.receive(
      raft::AppendRequest{.term = Term{1}, .previous = {}, .commit = Index{1}, .sequence = 1, .entries = {entry}});
  follower.end_turn();
  ASSERT_EQ(follower.core.commit_index(), Index{1});
  ASSERT_EQ(follower.written.size(), 1U);
  EXPECT_EQ(follower.violated(), "");

  follower.show_writes({follower.written.front()});
  EXPECT_EQ(follower.violated(), "R-607");
}

TEST(Conduct, a_chunk_may_be_read_again_after_a_repeated_reply_only_if_it_has_timed_out) {
  for (const bool has_timed_out : {false, true}) {
    const raft::LogId point{Term{1}, Index{5}};
    ObservedCore leader(ObservedCore::self, point);
    const Term term = leader.core.term();
    const raft::Progress& peer = leader.core.peers().front();
    leader.receive(raft::AppendReply{.term = term, .sequence = 1, .hint = {}});
    leader.end_turn();
    ASSERT_EQ(leader.read.size(), 1U);
    const raft::SnapshotId id{.sender_term = term, .point = point, .configuration = {}};
    leader.core.snapshot_chunk(ObservedCore::peer, {.id = id, .offset = 0, .total = 1, .bytes = Blob::copy("s")});
    leader.end_turn();

    const raft::SnapshotReply repeated{.term = term, .id = id, .offset = 0};
    if (has_timed_out) {
      leader.now = peer.snapshot->deadline;
      leader.receive(repeated);
      leader.end_turn();
    } else {
      leader.receive(repeated);
      leader.show_reads({leader.read.front()});
    }
    EXPECT_EQ(leader.read.size(), 2U);
    EXPECT_EQ(leader.violated(), has_timed_out ? "" : "R-608");
  }
}

TEST(Conduct, a_new_voter_counts_unless_its_exit_was_known_before_the_change) {
  for (const bool is_known_before : {false, true}) {
    ObservedCore leader(ObservedCore::self);
    leader.receive(raft::AppendReply{
        .term = leader.core.term(), .is_accepted = true, .match = leader.core.commit_index(), .hint = {}});
    leader.end_turn();
    if (is_known_before) {
      leader.conduct.learns_of_death(leader.core, ObservedCore::peer);  // The core ignores it.
    }
    ASSERT_TRUE(leader.core.change_members_at_once(ObservedCore::both_voters()));
    leader.conduct.learns_of_death(leader.core, ObservedCore::peer);
    leader.core.process_is_gone(ObservedCore::peer);
    leader.end_turn();
    EXPECT_EQ(leader.violated(), is_known_before ? "R-414" : "");
  }
}

}  // namespace
}  // namespace quorate::sim
