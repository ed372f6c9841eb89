#pragma once

// Judges outside the core: they see what every server writes, says, commits and applies, believe none of them, and hold
// it against the invariants of the catalogue (I-101 to I-112, I-204, I-301) at every step.

#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "raft/common/types.hpp"
#include "raft/core.hpp"
#include "sim/checkers/check_counter.hpp"
#include "sim/checkers/log_model.hpp"

namespace quorate::sim {

struct Violation {
  std::string invariant;  // "I-101".
  std::string words;
};

class Judges : public CheckCounter {
 public:
  // What recovery made of a disk, before the core gets it. All that was durable has to be there. If `has_rot`, entries
  // may be missing, provided that the server knows how far its log went. False: something is missing.
  bool recovered(NodeId server, const raft::Recovered& log, bool has_rot);
  // The last entry that it had on disk before damage, until its repair has ended.
  [[nodiscard]] raft::LogId owed(NodeId server) { return server_of(server).owed; }
  [[nodiscard]] const LogModel& durable_log(NodeId server) { return server_of(server).durable; }
  [[nodiscard]] raft::HardState durable_hard_state(NodeId server) { return server_of(server).hard_state; }
  // The entries after `after` that are committed, or that may still be because two servers have acknowledged them.
  [[nodiscard]] std::vector<raft::LogId> entries_that_count(Index after) const;
  // The newest committed configuration and all that may follow it.
  [[nodiscard]] std::vector<const raft::Configuration*> open_configurations(const raft::Configuration& founding) const;
  // Its disk is new, and holds this term without a vote.
  void begins_at(NodeId server, Term term) { server_of(server).hard_state.term = server_of(server).newest.term = term; }
  // An older copy is on its disk, which lacks what it promised since, until its next start has shown that.
  void put_back(NodeId server) { server_of(server).is_older = true; }
  // The disk was lost, and what it promised is gone with it: this incarnation promised nothing yet.
  void wiped(NodeId server, std::uint64_t incarnation);

  void staged(const raft::Core& core, raft::PersistToken token, const std::optional<raft::HardState>& hard_state,
              std::span<const raft::Entry> entries);
  void persisted(NodeId server, raft::PersistToken token);
  void sent(NodeId server, NodeId to, const raft::Message& message);
  void led(const raft::Core& core, MonoTime now);
  // After each batch: commitment, and what a leader believes.
  void turned(const raft::Core& core);
  // `digest`: of the state behind the entry.
  void applied(const raft::Core& core, Index index, std::uint64_t digest);
  void snapshot_saved(raft::LogId point, std::uint64_t digest);
  void snapshot_installed(NodeId server, raft::LogId point, std::uint64_t digest);

  // I-204: definite answers. `index`: where the write stands that was answered.
  void proposed(std::uint64_t mark);
  void acknowledged(std::uint64_t mark);
  void refused(std::uint64_t mark);
  void committed_write(Index index, std::uint64_t mark);
  // Gets every entry once, in order, when it is committed anywhere.
  void tell_of_commits(std::function<void(const raft::Entry& entry)> listener) { on_commit_ = std::move(listener); }

  // Gets every leader that appends a configuration, before anybody else hears of it.
  void tell_of_configurations(std::function<void(NodeId leader)> listener) { on_configuration_ = std::move(listener); }

  // I-405: from now on nobody asks for anything, so these have only heartbeats for each other. Nobody: that is over.
  void expect_quiet(std::vector<NodeId> among) { quiet_ = std::move(among); }

  // a majority has forgotten what was committed. The log may fork from now on, so the rules that compare
  // servers with each other are excused. Those about a single server still hold.
  void expect_loss() { has_loss_ = true; }
  [[nodiscard]] bool expects_loss() const { return has_loss_; }
  [[nodiscard]] Exemption unless_rolled_back() const { return unless("majority-rolled-back", has_loss_); }

  // an operator is about to accept a loss, which ends the log that the judges know. From now on they ignore what
  // they are shown, and the rules that need their record of the logs are excused.
  void retire() { is_retired_ = true; }
  [[nodiscard]] bool is_retired() const { return is_retired_; }
  [[nodiscard]] Exemption unless_loss_accepted() const { return unless("loss-accepted", is_retired_); }

  // At the end: what was acknowledged is there once, what was refused is not there at all.
  void judge_marks();

  // I-406: a server has so many of something.
  void judge_limit(NodeId id, std::string_view what, std::size_t found, std::size_t limit) {
    if (checks("I-406") && found > limit) {
      accuse_of_excess(id, what, found, limit);
    }
  }

  void violate(std::string invariant, std::string words);
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }

  [[nodiscard]] Index committed() const { return canon_.last(); }
  [[nodiscard]] raft::LogId committed_id(Index index) const;
  [[nodiscard]] std::size_t leaders() const { return leaders_.size(); }
  // How often somebody else led than before.
  [[nodiscard]] std::size_t successions() const { return successions_; }
  // Who led a term, and since when.
  struct Reign {
    NodeId leader{};
    MonoTime since{};
    std::optional<std::uint64_t> incarnation = {};  // If its disk is not the first one.
    Index announced{};                              // It has told a follower that its log is durable up to here.
  };
  [[nodiscard]] Reign reign(Term term) const;
  // The newest term that anybody has led; 0: none.
  [[nodiscard]] Term newest_reign() const { return leaders_.empty() ? Term{} : leaders_.rbegin()->first; }
  // The newest term that is on this server's disk.
  [[nodiscard]] Term durable_term(NodeId id) const;
  [[nodiscard]] std::size_t truncations() const { return truncations_; }
  // Commitments that carried entries of earlier terms with them (Figure 8).
  [[nodiscard]] std::size_t inherited() const { return inherited_; }
  // Turns of a leader in which a quorum held an older term's entry on disk, and that committed nothing: Figure 8 (c).
  [[nodiscard]] std::size_t figures_8() const { return figures_8_; }
  // Turns of a leader in joint consensus in which one of the two majorities had its last entry and the other had not.
  [[nodiscard]] std::size_t split_decisions() const { return split_decisions_; }
  // Of everything that was committed.
  [[nodiscard]] std::uint64_t digest() const { return canon_.back().hash; }

 private:
  struct Write {
    raft::PersistToken token{};
    std::optional<raft::HardState> hard_state;
    Index first{};
    boost::container::small_vector<Position, 1> entries;
  };
  // For the place from which on a follower's log and its leader's differ, in one term (I-404).
  struct Search {
    Term term{};
    Index hint{};
    std::uint64_t sequence = 0;  // Of the append whose refusal was the last step.
    std::size_t refusals = 0;
    std::size_t refusals_max = 0;
  };
  struct Server {
    LogModel memory = {};   // With what is not durable yet.
    LogModel durable = {};  //
    LogModel former = {};   // As it was when the disk, or the end of its log, was lost: what it held was acknowledged.
    raft::HardState hard_state = {};
    raft::HardState newest = {};  // With what is not durable yet.
    raft::LogId owed = {};
    Term led{};  // The newest term that it led in this life.
    bool is_candidate = false;
    bool is_older = false;        // Its disk.
    raft::Configuration counted;  // By which it counted when it was looked at last.
    std::optional<raft::LogId> counted_id = {};
    std::deque<Write> writes = {};
    Index commit{};
    Index applied{};
    Index configuration{};  // Of the newest configuration entry in memory.
    Search search = {};
    std::optional<std::uint64_t> incarnation = {};  // If the disk is not the first one.
  };
  struct Mark {
    bool is_acknowledged = false;
    bool is_refused = false;
    unsigned times = 0;
    Index index{};
  };

  [[nodiscard]] Server& server_of(NodeId id) {  // Asked several times for each message.
    return raw(id) < servers_.size() && servers_[raw(id)] ? *servers_[raw(id)] : make_server(id);
  }
  [[nodiscard]] Server& make_server(NodeId id);
  void accuse_of_excess(NodeId id, std::string_view what, std::size_t found, std::size_t limit);
  [[nodiscard]] const Server* find_server(NodeId id) const;
  // Returns whether an event is ignored because a loss was accepted, and counts that for the rules that it concerns.
  [[nodiscard]] bool ignores(std::initializer_list<RuleId> rules);
  [[nodiscard]] Position position_of_snapshot(const Server& server, raft::LogId point) const;
  static void land(Server& server);
  void forget_unsaid(NodeId id, Term durable_term);
  static bool matches(const Server& server, const raft::Recovered& log, const LogModel& recovered);
  void judge_loss(NodeId id, Server& server, const raft::Recovered& log);
  void judge_repair(NodeId id, Server& server);
  [[nodiscard]] std::string name(NodeId id) const;
  [[nodiscard]] bool is_committed(const LogModel& log, Index index) const;
  void judge_announcement(NodeId id, const raft::LeaderFlushed& flushed);
  void judge_match(NodeId id, Index index, const Position& position);
  void judge_commit(const raft::Core& core, Server& server);
  void forget_votes(NodeId id, Term from);
  void judge_hard_state(NodeId id, Server& server, const raft::HardState& next);
  void judge_vote(NodeId voter, Term term, NodeId candidate);
  void judge_election(const raft::Core& core, const Server& server);
  void judge_quorum(const raft::Core& core, const Server& server, Index index);
  [[nodiscard]] bool is_held(const raft::Configuration& configuration, Index index);
  void judge_progress(const raft::Core& core);
  void look_for_figure_8(const raft::Core& core);
  void judge_bounds(const raft::Core& core);
  void judge_quiet(NodeId from, NodeId to, const raft::Message& message);
  void judge_search(NodeId id, NodeId leader, const raft::AppendReply& reply);
  [[nodiscard]] std::size_t terms_apart(const LogModel& a, const LogModel& b) const;
  void judge_transfer(NodeId id, NodeId to, Term term);
  void judge_configuration(const raft::Core& core, Server& server, const raft::Entry& entry);

  std::vector<std::unique_ptr<Server>> servers_;  // By id.
  std::map<Term, Reign> leaders_;
  std::map<std::pair<NodeId, Term>, NodeId> votes_;                // That left their servers, a candidate's own too.
  std::set<std::tuple<NodeId, Term, NodeId>> former_votes_;        // Of disks that were lost since.
  boost::unordered_flat_map<std::uint64_t, std::uint64_t> known_;  // Log id to running hash.
  std::map<Term, Index> committed_in_;                             // What was committed by then.
  std::map<raft::LogId, raft::Configuration> configurations_;      // All that were ever appended.
  LogModel canon_;                                                 // What is committed.
  std::vector<std::optional<std::uint64_t>> digests_;              // Of the state, by index.
  boost::unordered_flat_map<std::uint64_t, Mark> marks_;
  std::vector<NodeId> quiet_;
  bool has_loss_ = false;
  bool is_retired_ = false;
  std::size_t successions_ = 0;
  std::size_t truncations_ = 0;
  std::size_t figures_8_ = 0;
  std::size_t inherited_ = 0;
  std::size_t split_decisions_ = 0;
  std::optional<Violation> violation_;
  std::function<void(const raft::Entry& entry)> on_commit_;
  std::function<void(NodeId leader)> on_configuration_;
};

}  // namespace quorate::sim
