#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "raft/common/log.hpp"
#include "raft/common/membership.hpp"
#include "raft/common/types.hpp"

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
    NodeId source{};               // It is fetching from this server.
  };

  explicit LogRepair(const Timing& timing) : timing_(timing) {}

  // The survey's attempts are numbered from `attempt` on, which must differ from the numbers of earlier processes.
  void begin(Loss loss, std::uint64_t attempt);
  void end();
  [[nodiscard]] bool is_active() const { return loss_.has_value(); }
  // These two need an active repair.
  [[nodiscard]] LogId ceiling() const { return loss_->ceiling; }
  [[nodiscard]] LogId configuration() const { return loss_->configuration; }

  // ---- Salvage.
  // Removes a run that continues `log` at a known position, and returns it as if a peer had sent it. Runs that are
  // wholly at or below `commit` are dropped.
  [[nodiscard]] std::optional<RepairEntries> take_salvage(const Log& log, Index commit);

  // ---- The survey.
  // Returns the servers to ask now, which are the members and those from meet(). Each is asked once per heartbeat.
  [[nodiscard]] std::vector<NodeId> take_due(const StoredConfiguration& own, NodeId self, MonoTime now);
  [[nodiscard]] std::uint64_t attempt() const { return attempt_; }
  // Adds a server to the survey. A shortened log may have lost the configuration that names it.
  void meet(NodeId peer);
  void note(NodeId from, const LogReport& report, const StoredConfiguration& own, NodeId self, MonoTime now);
  // Returns whether a log that durably ends at `last` holds every entry that has been committed, or could still be
  // committed, by counting an acknowledgement that this server gave before the damage.
  [[nodiscard]] bool is_complete(LogId last, Index commit, const StoredConfiguration& own, NodeId self) const;
  [[nodiscard]] Wait wait(const Configuration& own, NodeId self, MonoTime now) const;

  // ---- Fetching.
  // Starts a fetch from the next peer that has reported more than this, unless one is running. Returns whether it did.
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
  // The survey has two rounds. A leader does not answer, so when all voters have answered once, no leader still counts
  // an acknowledgement from before the damage. The survey is then "fenced", and only later answers count as proof.
  bool is_fenced_ = false;
  MonoTime ask_again_{};
  std::optional<Fetch> fetch_;
  NodeId last_source_{};
  std::int64_t fetch_timeout_us_ = 0;  // How long to wait for the next message. It doubles with each failed fetch.
};

}  // namespace quorate::raft
