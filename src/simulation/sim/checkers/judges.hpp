#pragma once

// The invariant checkers, which are outside the core and do not trust it. They see what every server writes, sends,
// commits and applies, and check the specification's invariants at every step (I-101 to I-112, I-204, I-301).

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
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

#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/raft/core.hpp"
#include "simulation/sim/checkers/check_counter.hpp"
#include "simulation/sim/checkers/log_model.hpp"
#include "simulation/sim/checkers/pending_writes.hpp"
#include "simulation/sim/checkers/shortcut_checker.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

struct Violation {
  std::string invariant;  // The rule's id, such as "I-101".
  std::string words;
};

class Judges : public CheckCounter {
 public:
  // Checks that a recovered log holds everything that was durable before the restart. If the disk is damaged
  // (`has_rot`), entries may be missing, provided that the server has detected the loss. Returns false if
  // anything is missing. Call this before passing the log to the core.
  bool recovered(NodeId server, const raft::Recovered& log, bool has_rot);
  // Returns the id of the server's last entry before its log was damaged, or a zero id if no repair is pending.
  [[nodiscard]] raft::LogId owed(NodeId server) { return server_of(server).owed; }
  [[nodiscard]] const LogModel& durable_log(NodeId server) { return server_of(server).durable; }
  [[nodiscard]] raft::HardState durable_hard_state(NodeId server) { return server_of(server).hard_state; }
  // Returns the entries above `after` that are committed, or may yet commit because two servers have stored them.
  [[nodiscard]] std::vector<raft::LogId> entries_that_count(Index after) const;
  // Returns the newest committed configuration, followed by all appended configurations that may still commit.
  [[nodiscard]] std::vector<const raft::Configuration*> open_configurations(const raft::Configuration& founding) const;
  // Returns the newest configuration in the log on this server's disk, whether it is committed or not.
  // Returns null if that log has none.
  [[nodiscard]] const raft::Configuration* stored_configuration(NodeId server);
  // Records that the server starts with a new disk, in this term and without a vote.
  void begins_at(NodeId server, Term term) { server_of(server).hard_state.term = server_of(server).newest.term = term; }
  // Records that the disk was replaced with an older copy, so the server may restart without acknowledged data.
  void put_back(NodeId server) { server_of(server).is_older = true; }
  // Records that the disk was lost. The new incarnation is not bound by the old one's votes and acknowledgements.
  void wiped(NodeId server, std::uint64_t incarnation);

  void staged(const raft::Core& core, raft::PersistToken token, const std::optional<raft::HardState>& hard_state,
              std::span<const raft::Entry> entries);
  void persisted(NodeId server, raft::PersistToken token);
  void sent(NodeId server, NodeId to, const raft::Message& message);
  void led(const raft::Core& core, MonoTime now);
  // Call it after each output. It checks the commit index, and a leader's view of its followers.
  void turned(const raft::Core& core);
  // `digest` is the digest of the state after the entry.
  void applied(const raft::Core& core, Index index, std::uint64_t digest);
  void snapshot_saved(raft::LogId point, std::uint64_t digest);
  void snapshot_installed(NodeId server, raft::LogId point, std::optional<std::uint64_t> digest);

  // These record the outcome of each write for I-204. `mark` identifies the write, and `index` is its log position.
  void proposed(std::uint64_t mark);
  void acknowledged(std::uint64_t mark);
  void refused(std::uint64_t mark);
  void committed_write(Index index, std::uint64_t mark);
  // The listener gets every entry once and in order, when the first server commits it.
  void tell_of_commits(std::function<void(const raft::Entry& entry)> listener) { on_commit_ = std::move(listener); }

  // The listener is called when a leader appends a configuration, before any other server receives it.
  void tell_of_configurations(std::function<void(NodeId leader)> listener) { on_configuration_ = std::move(listener); }

  // I-405: the cluster is now idle, so these servers may send each other only heartbeats. An empty list ends the check.
  void expect_quiet(std::vector<NodeId> among) { quiet_ = std::move(among); }

  // The one server that was not rolled back.
  struct Witness {
    NodeId id{};
    Index commit{};
    bool answers = false;  // The others can reach it, so they must keep its entries.
    bool is_contradicted = false;
  };
  // Records that a majority has lost committed entries. The logs may diverge from now on, so the rules that
  // compare servers with each other are no longer enforced. Rules about a single server still are.
  void expect_loss(Witness witness) {
    has_loss_ = true;
    witness_ = witness;
  }
  // Whether this server holds a committed entry in whose place the others have committed another.
  [[nodiscard]] bool is_contradicted(NodeId id) const { return witness_.id == id && witness_.is_contradicted; }
  [[nodiscard]] bool expects_loss() const { return has_loss_; }
  [[nodiscard]] Exemption unless_rolled_back() const { return unless("majority-rolled-back", has_loss_); }

  // Call this before an operator accepts a data loss. That creates a new cluster, to which the logs recorded
  // here do not apply. So the checkers ignore all further events, and stop enforcing the rules that need those logs.
  void retire() { is_retired_ = true; }
  [[nodiscard]] bool is_retired() const { return is_retired_; }
  [[nodiscard]] Exemption unless_loss_accepted() const { return unless("loss-accepted", is_retired_); }

  // Checks at the end of a run that each acknowledged write is in the log once, and that no refused write is.
  void judge_marks();

  // I-406: checks that the server holds at most `limit` of the resource `what`.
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
  // Returns how often the leadership has moved to a different server.
  [[nodiscard]] std::size_t successions() const { return successions_; }
  // The leader of one term, and when it was elected.
  struct Reign {
    NodeId leader{};
    MonoTime since{};
    // The leader's incarnation, or empty if the leader still had its first disk.
    std::optional<std::uint64_t> incarnation = {};
    Index announced{};  // The highest durable index that the leader has announced.
  };
  [[nodiscard]] Reign reign(Term term) const;
  // Returns the newest term that has had a leader, or 0 if none has.
  [[nodiscard]] Term newest_reign() const { return leaders_.empty() ? Term{} : leaders_.rbegin()->first; }
  // The newest term that is on this server's disk.
  [[nodiscard]] Term durable_term(NodeId id) const;
  [[nodiscard]] std::size_t truncations() const { return truncations_; }
  // Counts the entries that were committed in a later term than their own (Figure 8 of the Raft paper).
  [[nodiscard]] std::size_t inherited() const { return inherited_; }
  // Counts how often a leader had an entry of an older term that was stored by a quorum but not committed. This is the
  // situation in Figure 8 (c) of the Raft paper.
  [[nodiscard]] std::size_t figures_8() const { return figures_8_; }
  // Counts how often, during joint consensus, only one of the two majorities had the leader's last entry.
  [[nodiscard]] std::size_t split_decisions() const { return split_decisions_; }
  // Returns the hash of the whole committed log.
  [[nodiscard]] std::uint64_t digest() const { return canon_.back().hash; }

 private:
  // Tracks a leader's search, within one term, for the index at which a follower's log diverges from its own (I-404).
  struct Search {
    Term term{};
    Index hint{};
    std::uint64_t sequence = 0;  // The sequence number of the last rejected append that advanced the search.
    std::size_t refusals = 0;
    std::size_t refusals_max = 0;
  };
  struct Server {
    LogModel memory = {};   // The log, including entries that are not durable yet.
    LogModel durable = {};  // The log on disk.
    // The log as it was before the disk was wiped or damaged. A leader may still rely on acknowledgements of these
    // entries.
    LogModel former = {};
    raft::HardState hard_state = {};
    raft::HardState newest = {};  // The latest term and vote, which may not be durable yet.
    raft::LogId owed = {};
    Index relied_on{};  // A commit up to this index may rest on an acknowledgement from before the damage.
    Term led{};         // The newest term that the server has led since its last start.
    bool is_candidate = false;
    bool is_older = false;        // The disk was replaced with an older copy.
    raft::Configuration counted;  // The configuration that the server used for quorums at its previous output.
    std::optional<raft::LogId> counted_id = {};
    PendingWrites writes = {};
    Index commit{};
    Index applied{};
    Index configuration{};  // The index of the newest configuration entry in memory.
    Search search = {};
    // The current incarnation, or empty if the server still has its first disk.
    std::optional<std::uint64_t> incarnation = {};
  };
  struct Mark {
    bool is_acknowledged = false;
    bool is_refused = false;
    unsigned times = 0;
    Index index{};
  };

  [[nodiscard]] Server& server_of(NodeId id) {  // Inline, because it is called several times per message.
    return raw(id) < servers_.size() && servers_[raw(id)] ? *servers_[raw(id)] : make_server(id);
  }
  [[nodiscard]] Server& make_server(NodeId id);
  void accuse_of_excess(NodeId id, std::string_view what, std::size_t found, std::size_t limit);
  [[nodiscard]] const Server* find_server(NodeId id) const;
  // Returns whether events are ignored because retire() was called. If so, each of `rules` is counted as excused.
  [[nodiscard]] bool ignores(std::initializer_list<RuleId> rules);
  [[nodiscard]] Position position_of_snapshot(const Server& server, raft::LogId point) const;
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
  [[nodiscard]] static bool may_be_applied_ahead(const raft::Core& core, Index index);
  void judge_lead_over_disk(const raft::Core& core);
  void judge_fork(const LogModel& log, Index commit);
  void judge_quiet(NodeId from, NodeId to, const raft::Message& message);
  void judge_search(NodeId id, NodeId leader, const raft::AppendReply& reply);
  [[nodiscard]] std::size_t terms_apart(const LogModel& a, const LogModel& b) const;
  void judge_transfer(NodeId id, NodeId to, Term term);
  void judge_configuration(const raft::Core& core, Server& server, const raft::Entry& entry);

  std::vector<std::unique_ptr<Server>> servers_;  // By id.
  std::map<Term, Reign> leaders_;
  // All sent votes, by voter and term. A vote request counts as the candidate's vote for itself.
  std::map<std::pair<NodeId, Term>, NodeId> votes_;
  // Votes that were sent, and later lost from the voter's disk.
  std::set<std::tuple<NodeId, Term, NodeId>> former_votes_;
  // The hash of the log up to each entry ever seen, keyed by term and index.
  boost::unordered_flat_map<std::uint64_t, std::uint64_t> known_;
  std::map<Term, Index> committed_in_;                         // The highest committed index of each term.
  std::map<raft::LogId, raft::Configuration> configurations_;  // Every configuration that was ever appended.
  LogModel canon_;                                             // The committed log.
  std::vector<std::optional<std::uint64_t>> digests_;          // The state's digest at each index.
  boost::unordered_flat_map<std::uint64_t, Mark> marks_;
  std::vector<NodeId> quiet_;
  Witness witness_;
  ShortcutChecker shortcuts_{*this};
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
