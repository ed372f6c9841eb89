#pragma once

// LogRepair is what a server knows while damage has left its log short of what it may have acknowledged:
// how far the log once went, the entries that survived behind the damage, what the other servers have shown of their
// logs, and from which of them it is fetching. Core sends the messages and changes the log.
//
// The repair is complete when the log has reached its ceiling, or when a survey of all other voters proves that no
// majority held more. No timeout completes it.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "raft/log.hpp"
#include "raft/membership.hpp"
#include "raft/types.hpp"

namespace quorate::raft {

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
    bool has_answered = false;  // The report answers the current attempt.
    MonoTime heard{};
  };
  // What a repair without a leader is waiting for.
  struct Wait {
    std::vector<NodeId> absent;    // Voters that have not shown their logs lately.
    std::vector<NodeId> doubtful;  // Voters that are in doubt themselves.
    NodeId source{};               // It is fetching from this server.
  };

  explicit LogRepair(const Timing& timing) : timing_(timing) {}

  // Attempts are numbered from `attempt` on, and must differ from those of earlier starts.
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
  // The servers to ask now: the members, and whoever has spoken to this one. It is empty between two rounds.
  [[nodiscard]] std::vector<NodeId> take_due(const StoredConfiguration& own, NodeId self, MonoTime now);
  [[nodiscard]] std::uint64_t attempt() const { return attempt_; }
  // A server has spoken that the configuration of a shortened log may not name.
  void meet(NodeId peer);
  void note(NodeId from, const LogReport& report, const StoredConfiguration& own, NodeId self, MonoTime now);
  // Whether a log that durably ends at `last` holds every entry that was, or can still be, committed with this server's
  // help.
  [[nodiscard]] bool is_complete(LogId last, Index commit, const StoredConfiguration& own, NodeId self) const;
  [[nodiscard]] Wait wait(const Configuration& own, NodeId self, MonoTime now) const;

  // ---- Fetching.
  // Begins to fetch from the next peer that has shown more than this, unless a fetch is under way. True if it did.
  bool begin_fetch(LogId last, Index commit, MonoTime now);
  [[nodiscard]] const std::optional<Fetch>& fetch() const { return fetch_; }
  [[nodiscard]] NodeId last_source() const { return last_source_; }
  [[nodiscard]] bool is_fetching_from(NodeId peer) const { return fetch_ && fetch_->source == peer; }
  void note_progress(Index reached, MonoTime now);
  void end_fetch() { fetch_.reset(); }

  // ---- Helping others: at most one read of the disk is under way for each.
  [[nodiscard]] bool is_reading_for(NodeId peer) const;
  void begin_read(NodeId peer);
  // False if the read was not for a repair.
  bool end_read(NodeId peer);
  void forget_reads() { reading_for_.clear(); }

  // For the exhaustive search.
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
  // All of them have answered while they did not lead, so nobody counts an acknowledgement of an earlier start any
  // more. Only answers from after that moment prove anything.
  bool is_fenced_ = false;
  MonoTime ask_again_{};
  std::optional<Fetch> fetch_;
  NodeId last_source_{};
  std::int64_t patience_us_ = 0;  // For the next part. It doubles with each fetch that falls silent.
  std::vector<NodeId> reading_for_;
};

}  // namespace quorate::raft
