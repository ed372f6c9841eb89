#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "replicated_log/raft/common/log.hpp"
#include "replicated_log/raft/common/membership.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// What a server knows while damage has left its log shorter than what it may have acknowledged. It holds
// the log's former end (the "ceiling"), the entries that survived behind the damage (the "salvage"), and what the peers
// have reported about their logs. Repairer sends the messages and changes the log.
//
// The repair is complete when the log has reached its ceiling again. That may never happen, if the lost entries existed
// on no other server. In that case a survey of all other voters can prove that they were never committed. No timeout
// completes a repair.
class LogRepair {
 public:
  // The transfer from one peer.
  struct Fetch {
    NodeId source{};
    Index reached{};  // The two logs are known to agree up to here.
    MonoTime deadline{};
  };
  struct Peer {
    std::optional<LogReport> report{};
    bool has_answered = false;  // The report answers the current attempt of the survey.
    MonoTime heard{};
  };
  // What a repair without a leader is waiting for.
  struct Wait {
    std::vector<NodeId> absent;    // Voters that have not shown their logs lately.
    std::vector<NodeId> doubtful;  // Voters that are in doubt themselves.
    NodeId source{};               // The peer that this server is fetching from, or 0.
  };

  explicit LogRepair(const Timing& timing) : timing_(timing) {}

  // The survey's attempts are numbered from `attempt` on, which must differ from the numbers of earlier processes.
  void begin(Loss loss, std::uint64_t attempt);
  void end();
  [[nodiscard]] bool is_active() const { return loss_.has_value(); }
  // Call these two only during a repair.
  [[nodiscard]] LogId ceiling() const { return loss_->ceiling; }
  [[nodiscard]] LogId configuration() const { return loss_->configuration; }

  // ---- Salvage.
  // Finds a sequence of salvaged entries that is known to continue `log`, removes it from the salvage, and returns it
  // as if a peer had sent it. Sequences that end at or below `commit` are dropped.
  [[nodiscard]] std::optional<RepairEntries> take_salvage(const Log& log, Index commit);

  // ---- The survey.
  // Returns the servers to ask now, which are the members and those from meet(). Each is asked once per heartbeat.
  [[nodiscard]] std::vector<NodeId> take_due(const StoredConfiguration& own, NodeId self, MonoTime now);
  [[nodiscard]] std::uint64_t attempt() const { return attempt_; }
  // Adds a server to the survey. The damage may have destroyed the configuration entry that lists this server.
  void meet(NodeId peer);
  void note(NodeId from, const LogReport& report, const StoredConfiguration& own, NodeId self, MonoTime now);
  // Returns whether the repair can end with a log that is durable up to `last`. The log must hold every entry that this
  // server's acknowledgements from before the damage have helped to commit, or could still help to commit.
  [[nodiscard]] bool is_complete(LogId last, Index commit, const StoredConfiguration& own, NodeId self) const;
  [[nodiscard]] Wait wait(const Configuration& own, NodeId self, MonoTime now) const;

  // ---- Fetching.
  // Starts a fetch from the next peer whose report is ahead of `last` or `commit`, unless a fetch is running. Returns
  // whether a fetch was started.
  bool begin_fetch(LogId last, Index commit, MonoTime now);
  [[nodiscard]] const std::optional<Fetch>& fetch() const { return fetch_; }
  [[nodiscard]] NodeId last_source() const { return last_source_; }
  [[nodiscard]] bool is_fetching_from(NodeId peer) const { return fetch_ && fetch_->source == peer; }
  void note_progress(Index reached, MonoTime now);
  void end_fetch() { fetch_.reset(); }

  // The model checker compares states by these.
  [[nodiscard]] const std::map<NodeId, Peer>& peers() const { return peers_; }
  [[nodiscard]] std::span<const SalvagedRun> salvage() const { return loss_->salvage; }

 private:
  [[nodiscard]] const LogReport* answer_of(const Member& member) const;
  [[nodiscard]] bool have_all_answered(const Configuration& own, NodeId self) const;
  [[nodiscard]] bool is_recent(const Peer& peer, MonoTime now) const;
  void next_attempt();

  Timing timing_;
  std::optional<Loss> loss_;
  std::map<NodeId, Peer> peers_;
  std::uint64_t attempt_ = 0;
  LogId surveyed_{};  // The configuration whose voters are asked.
  // Whether the first of the survey's two rounds is complete. Leaders do not answer, so once all voters have answered,
  // no leader can still be counting an acknowledgement from before the damage. Only the second round's answers are
  // proof.
  bool is_fenced_ = false;
  MonoTime ask_again_{};
  std::optional<Fetch> fetch_;
  NodeId last_source_{};
  std::int64_t fetch_timeout_us_ = 0;  // How long to wait for the next message. It doubles with each failed fetch.
};

}  // namespace quorate::raft
