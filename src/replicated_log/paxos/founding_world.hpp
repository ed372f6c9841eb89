#pragma once

// A simulation of a few servers that bootstrap a cluster. Tests drive its disks and its network step by step or at
// random. Invariant checkers examine every write and every message.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/paxos/founding.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"

namespace quorate::paxos {

// An event on a simulated server. For a message, `other` is the server at the other end.
struct FoundingEvent {
  enum class Kind : std::uint8_t { start, crash, wipe, cut, mend, store, admit, send, receive, lose };
  Kind kind{};
  NodeId server{};
  NodeId other{};
  const FoundingMessage* message = nullptr;
};

class FoundingWorld {
 public:
  explicit FoundingWorld(unsigned servers, std::uint64_t seed = 1);
  // Calls `watcher` after every event from now on.
  void watch(std::function<void(const FoundingEvent&)> watcher) { watcher_ = std::move(watcher); }

  // The operator's actions. A new list of servers takes effect at the server's next start.
  void list(NodeId id, const std::vector<unsigned>& ids);
  void start(NodeId id, bool is_told_to_found = false);
  void crash(NodeId id, std::size_t kept);        // The first `kept` pending writes reach the disk.
  void wipe(NodeId id);                           // Stops the server and empties its disk.
  void restore(NodeId id, const Backup& backup);  // Wipes the server, and puts the backup on its disk.
  void cut(NodeId id, bool is_cut);               // While a server is cut off, its messages are lost both ways.
  // Admits a joining server as a leader would, and informs all members as a committed configuration would. Returns
  // false unless the server is joining and a majority of the initial members belongs to the cluster.
  bool admit(NodeId id);

  // The events of the clock, the network and the disks.
  void tick(std::int64_t microseconds);
  bool deliver(std::size_t packet, bool is_repeated = false);
  void lose(std::size_t packet);
  bool finish_write(NodeId id);
  // Takes one step without faults. It completes a write, or else delivers a packet, or else advances the time.
  void calm_event();
  // Starts and reconnects all servers with the same server list, and acts as an operator who follows the advice in
  // their reports. Returns true if one of two states is reached within `bound_us`: all servers belong to or ask to join
  // one cluster, or all report a conflict that the operator caused.
  bool heal(std::int64_t bound_us);

  [[nodiscard]] const std::vector<NodeId>& ids() const { return ids_; }
  [[nodiscard]] bool is_up(NodeId id) const { return servers_.at(id).founding.has_value(); }
  [[nodiscard]] bool is_cut(NodeId id) const { return servers_.at(id).is_cut; }
  [[nodiscard]] Report report(NodeId id) const { return servers_.at(id).founding->report(); }
  [[nodiscard]] const Cluster* cluster(NodeId id) const { return servers_.at(id).founding->cluster(); }
  [[nodiscard]] const FoundingState& disk(NodeId id) const { return servers_.at(id).disk; }
  [[nodiscard]] Incarnation incarnation(NodeId id) const { return *servers_.at(id).incarnation; }
  [[nodiscard]] std::size_t packets() const { return network_.size(); }
  [[nodiscard]] std::size_t writes(NodeId id) const { return servers_.at(id).writes.size(); }
  [[nodiscard]] MonoTime now() const { return now_; }
  // Returns how many clusters have been bootstrapped, including those whose disks are gone.
  [[nodiscard]] std::size_t clusters_founded() const { return ledger_.size(); }
  // Returns how often each rare situation has occurred, by name (I-505).
  [[nodiscard]] const std::map<std::string, unsigned>& marks() const { return marks_; }
  // Returns the first violated invariant, or an empty text.
  [[nodiscard]] const std::string& violation() const { return violation_; }
  [[nodiscard]] std::string describe() const;

 private:
  struct Packet {
    NodeId from{};
    NodeId to{};
    FoundingMessage message;
  };
  struct Write {
    PersistToken token{};
    FoundingState state;
    std::vector<FoundingEnvelope> then_send;
  };
  struct Server {
    std::optional<Incarnation> incarnation;  // The identity of the data directory. It survives a crash, but not a wipe.
    FoundingState disk;
    std::vector<Listed> listed;
    std::optional<Founding> founding;
    std::deque<Write> writes;
    bool is_cut = false;
    bool is_told_to_found = false;
    unsigned incarnations = 0;
  };
  struct Facts {
    Cluster cluster;
    Seats members;
    bool has_served = false;
  };

  void tell(FoundingEvent::Kind kind, NodeId server) const;
  void tell(FoundingEvent::Kind kind, NodeId server, const Packet& packet) const;
  Packet take(std::size_t packet);
  void collect(NodeId id);
  void post(NodeId id, const FoundingEnvelope& envelope);
  void store(NodeId id, const FoundingState& state);
  void judge_statement(NodeId id, const FoundingMessage& message);
  void judge_founded(const Cluster& cluster);
  [[nodiscard]] bool serves(const ClusterId& id) const;
  void judge_disks();
  void judge_restore(NodeId id, const FoundingState& before);
  // Returns whether a second cluster is tolerated, because the operator misused --found, or because a restore was
  // combined with a lost disk or with --found.
  [[nodiscard]] bool is_excused() const;
  void tell_leaders();
  NodeId find_server_to_empty(NodeId id);
  void violated(const std::string& law);
  bool follow_reports();
  [[nodiscard]] bool is_healed() const;

  std::function<void(const FoundingEvent&)> watcher_;
  Prng prng_;
  MonoTime now_{1};
  std::vector<NodeId> ids_;
  std::map<NodeId, Server> servers_;
  std::vector<Packet> network_;
  std::map<ClusterId, Facts> ledger_;
  // --found was given to a server that had lost its disk. A second cluster is then the operator's fault.
  bool is_operator_in_error_ = false;
  bool was_told_to_found_ = false;
  bool has_restored_ = false;
  bool has_lost_state_ = false;  // A wiped disk held a vote, an enrolment or a membership, or --found was used.
  std::map<RestoreVote, std::set<NodeId>> votes_;  // Every vote that was ever durable, with its voters.
  std::map<std::string, unsigned> marks_;
  std::string violation_;
};

}  // namespace quorate::paxos
