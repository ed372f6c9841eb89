#pragma once

// Application is what runs on a replicated log: a deterministic state machine, and the side that its clients see. They
// are ZooKeeper (replica::Replica), quorate::rsm and the simulator's registers. An application owns a Node, submits
// commands to it, and is called back through this interface. formats::ContentFormat describes its bytes.
//
// All calls come from the node's thread, except that a DetachedState is made, filled and destroyed on a disk thread.
// Functions with a body are optional.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "formats/peer/peer_message.hpp"
#include "node/common/node_types.hpp"
#include "node/state/applied_state.hpp"

namespace quorate::node {

// A state that is not in use: one that is being loaded from a snapshot, or one that such a state has replaced.
class DetachedState {
 public:
  virtual ~DetachedState() = default;
  // It refers to this object.
  [[nodiscard]] virtual formats::SnapshotSink sink() = 0;
  // False if the sink only checks the snapshot, because the memory does not hold two states. The member then restarts
  // to load it.
  [[nodiscard]] virtual bool keeps_state() const { return true; }
};

class Application {
 public:
  static constexpr std::size_t prefetch_entries = 32;

  // What the node must know of the state as it is now.
  struct Settings {
    WallTime last_time{};            // Of the last applied entry.
    std::int64_t time_shift_ms = 0;  // The log time minus the time that clients see.
    bool holds_time = false;         // The log time must not skip now, because commands under way rely on it.
    bool has_leases = false;         // As the last applied start of a term has said.
    bool allows_reconfig = false;    // Clients may change the members.
  };
  enum class Event : std::uint8_t {
    new_leader,          // The term or the leader has changed.
    leader_reconnected,  // Messages to the leader may have been lost.
    leading,             // This server leads, and has applied all that earlier leaders committed.
    formed,              // See Node::is_forming(), which has just ended.
  };

  virtual ~Application() = default;

  // ---- The state machine.
  // Executes the next entry, whatever its kind. The effect must depend only on the entry and the state. False
  // ends this call of Node::apply(), so that the caller can do something else first.
  virtual bool execute(const Committed& committed) = 0;
  // The first `prefetch_entries` of these are about to be executed.
  virtual void prefetch(std::span<const raft::Entry> /*entries*/) {}
  // Equal states have equal digests, which the servers compare.
  [[nodiscard]] virtual std::uint64_t digest() const = 0;
  [[nodiscard]] virtual StateSize size() const = 0;
  [[nodiscard]] virtual Settings settings() const = 0;

  // ---- Snapshots. One holds the state as it is at begin_snapshot(), whatever is executed meanwhile.
  // Adds what the application keeps in the header to what the node has put there.
  virtual void complete_header(formats::SnapshotHeader& /*header*/) const {}
  // False while no snapshot may begin, for whatever reason one is wanted.
  [[nodiscard]] virtual bool may_snapshot() const { return true; }
  virtual void begin_snapshot(formats::ItemWriter write) = 0;
  // Writes about so many items more. host::Snapshotter calls it between entries. True: that was all.
  virtual bool step_snapshot(std::size_t /*items*/) { return true; }
  // Whether step_snapshot() has nothing to write now, because another thread makes the items. It wakes the loop.
  [[nodiscard]] virtual bool is_snapshot_waiting() const { return false; }
  // After the last step: the files that belong to the snapshot.
  [[nodiscard]] virtual formats::AttachedFiles take_attachments() { return {}; }
  virtual void abandon_snapshot() {}
  // An empty state, for a snapshot from the leader.
  [[nodiscard]] virtual std::unique_ptr<DetachedState> load() const = 0;
  // Swaps the state in use with one that load() has returned, and whose sink has taken a whole snapshot. The
  // outcome of commands under way is unknown afterwards.
  virtual void install(const formats::SnapshotHeader& header, DetachedState& state) = 0;

  // ---- Scrubbing. An application that keeps its digest incrementally should compute it anew from its state,
  // in each snapshot and in these calls.
  // Checks about so many items more. host::StateScrubber calls it between entries. True: a whole check has ended.
  virtual bool step_check(std::size_t /*items*/) { return true; }
  // False once a snapshot or a check has found that the state does not match its digest.
  [[nodiscard]] virtual bool is_intact() const { return true; }

  // ---- What is not replicated.
  // Once in each Node::tick(), unless the node has halted. `interval_us` have passed since the previous one.
  virtual void on_tick(std::int64_t /*interval_us*/, bool /*is_ready_leader*/) {}
  virtual void on_event(Event /*event*/) {}
  // In each turn of a follower: appends its formats::ApplicationMessage, if it has one for the leader of `term`.
  virtual void report(NodeId /*leader*/, Term /*term*/, std::vector<formats::PeerEnvelope>& /*out*/) {}
  // Takes such a message. It is obsolete unless this server leads its term. An error closes the link.
  virtual Result<void> on_report(ByteView /*bytes*/, bool /*is_obsolete*/) { return {}; }
};

}  // namespace quorate::node
