#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "replicated_log/host/common/peer_options.hpp"
#include "replicated_log/host/disk/storage_service.hpp"
#include "replicated_log/host/member/member_application.hpp"
#include "replicated_log/host/member/restart_reason.hpp"
#include "replicated_log/host/peers/member_observer.hpp"
#include "replicated_log/host/peers/peer_service.hpp"
#include "replicated_log/host/startup/divergence_mark.hpp"
#include "replicated_log/node/members/disk_handover.hpp"
#include "replicated_log/node/members/preferred_leader.hpp"
#include "replicated_log/node/node.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

// One member of a replicated log, from the moment at which its data is open until it stops. It connects the node to the
// disk, the peers and an application. It decides the order of their steps, when leadership is handed over, and how the
// member ends. It has no clock, thread or socket. A program runs it like this:
//
//   while (!member.is_over()) {
//     // Wait until member.next_turn(). Pass events to member.on_event(), and run what the disk threads have posted.
//     member.turn(wakeup);
//   }
//   member.finish();
//
// A turn is one iteration of this loop. The order of its steps gives these guarantees:
// - Peers' messages are read before the node's clock advances. If this process was paused between two turns, the node
//   therefore does not conclude that its peers were silent.
// - The log gets the node's output before any message is sent, and the node learns that an entry is durable only after
//   its flush.
// - Replies and peers' messages leave before a snapshot is advanced, so they never wait for this turn's slice of it.
// - The application's work is bounded in time. No call into the user's code starts later than 10 ms into a turn, so a
//   heartbeat is delayed by at most those 10 ms plus one such call.
class Member {
 public:
  // Why the event loop woke up. Peer traffic is told apart because a member that only exchanges heartbeats is idle.
  enum class Wakeup : std::uint8_t { timeout, peer_traffic, other };

  // The objects that a Member uses, which must outlive it. Member's constructor calls neither the application nor the
  // observer.
  struct Parts {
    node::Node& node;
    StorageService& storage;
    MemberEnvironment& environment;
    MemberApplication& application;
    MemberObserver& observer;
    Transport* transport;  // Null on a standalone server.
  };

  Member(const Parts& parts, const PeerOptions& options, const paxos::Cluster& cluster);

  // Makes a standalone server's new term durable, which commits its whole log. The server can then apply the log before
  // it enters the event loop.
  void commit_alone();

  // Returns when the next turn has to start at the latest.
  [[nodiscard]] MonoTime next_turn(MonoTime now);
  void on_event(const TransportEvent& event, MonoTime now) { peers_->on_event(event, now); }
  void turn(Wakeup wakeup);

  // Starts to transfer the leadership to `successor`. It fails if this server is not the leader or `successor` cannot
  // lead.
  Result<void> hand_over(NodeId successor, HandoverCause cause);
  // Returns the connected voter that is best suited to take over the leadership, or 0 if there is none.
  [[nodiscard]] NodeId successor() const { return peers_ ? peers_->successor(NodeId{}) : NodeId{}; }
  // Starts a membership change directly on this leader, without a client's reconfig request. The simulator uses this.
  Result<void> change_members(std::vector<raft::Member> target, const std::optional<QuorumGroups>& groups = {}) {
    return node_.mutable_core().change_members(std::move(target), false, groups);
  }
  // Records the election priority that a follower has announced, and whether it is ready to lead.
  void note_priority(NodeId peer, unsigned priority, bool is_ready);

  // Updates this member's report, and asks the other listed servers for theirs.
  void ask_for_reports();

  // Asks the member to stop. A leader first transfers its leadership, so that writes pause only briefly and not for an
  // election timeout. If no transfer succeeds within three election timeouts, it stops anyway.
  void request_stop() { is_stopping_ = true; }
  // Call this before every turn(). It returns true when the loop must end.
  [[nodiscard]] bool is_over();
  // Flushes the log, and records on disk how the member has ended.
  void finish();

  // ---- How the member has ended. These results are final after finish().

  [[nodiscard]] RestartReason restart_reason() const;
  // Returns the write or flush that has failed. The data on disk is then uncertain, and the process must stop.
  [[nodiscard]] const std::optional<Error>& disk_failure() const;
  [[nodiscard]] const std::optional<node::Divergence>& divergence() const { return divergence_; }
  // If this member's state has diverged, returns how the next start will repair it. Returns an error if the divergence
  // could not be recorded on disk.
  [[nodiscard]] const Result<Remedy>& remedy() const { return remedy_; }

  // Returns null on a standalone server.
  [[nodiscard]] PeerService* peers() const { return peers_.get(); }

 private:
  void carry_out_output();
  bool report_durable();
  void run_application();
  void advance_snapshot();
  void end_turn(Wakeup wakeup);
  void move_leadership();
  void update_report();
  void watch_reports();
  void finish_application();
  void seal_log();
  [[nodiscard]] bool is_state_wrong() const { return node_.has_diverged() || application_.has_failed(); }
  [[nodiscard]] bool is_handing_over();

  node::Node& node_;
  StorageService& storage_;
  MemberEnvironment& environment_;
  MemberApplication& application_;
  MemberObserver& observer_;
  const Logger logger_;
  const std::shared_ptr<ReportExchange> report_exchange_;
  const bool is_initial_member_;
  std::unique_ptr<PeerService> peers_;
  node::PreferredLeader preferred_;
  node::DiskHandover disk_handover_{node_.core()};

  node::Output output_;
  MonoTime now_{};  // When the node was last given the time.
  std::optional<MonoTime> next_tick_;
  // The member counts as idle from this time on. Any activity other than heartbeats postpones it.
  MonoTime idle_from_{};
  bool has_work_ = true;   // Work is pending, so the next loop iteration must start at once.
  bool was_busy_ = false;  // The current loop iteration started at once, because work was pending.
  // Applying used up the previous iteration's time, so this iteration skips it and runs the other steps.
  bool is_catching_up_ = false;

  bool is_stopping_ = false;
  std::optional<MonoTime> stop_deadline_;
  NodeId last_successor_{};
  std::optional<node::Divergence> divergence_;
  Result<Remedy> remedy_ = Remedy::stop;
};

}  // namespace quorate::host
