#pragma once

// The two interfaces that a program implements to run a Member: its environment and its client-facing side.

#include <cstdint>

#include "replicated_log/node/common/pump.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

class MemberEnvironment {
 public:
  virtual ~MemberEnvironment() = default;

  [[nodiscard]] virtual MonoTime now() const = 0;
  [[nodiscard]] virtual WallTime wall_time() const = 0;
  // Blocks until all pending log writes are durable or have failed. A member calls this only before and after its event
  // loop.
  virtual void flush_all() = 0;
};

enum class HandoverCause : std::uint8_t { shutdown, requested, drained, preferred, slow_disk };

// The side of an application that faces its clients. node::Application is the side that executes entries.
//
// In each turn (one iteration of the event loop), Member calls these functions in the order in which they are declared,
// except that on_output() may also follow apply(). No function may block. A function that runs requests or callbacks
// must do a bounded amount of work, and report any remaining work through has_work().
class MemberApplication {
 public:
  virtual ~MemberApplication() = default;

  // ---- Between two turns.

  // Returns whether the next turn should start at once.
  [[nodiscard]] virtual bool has_work() const = 0;
  // Returns when the next turn has to start at the latest.
  [[nodiscard]] virtual MonoTime deadline(MonoTime now) const = 0;

  // ---- A turn.

  // Submits the clients' writes and read barriers to the node.
  virtual void take_requests(MonoTime now) = 0;
  // Called after the member has carried out an output of the node, possibly several times in a turn. The application
  // handles the read barriers in `output`.
  virtual void on_output(const node::Output& output, MonoTime now) = 0;
  // Applies committed entries until `budget_ms` has passed. Returns true if applying has produced new requests, which
  // the member then proposes in the same loop iteration.
  virtual bool apply(std::int64_t budget_ms) = 0;
  // Sends the replies. It must not start a user's callback after the time `until`.
  virtual void deliver(MonoTime until) = 0;
  // Returns whether the application wants a snapshot that the node has not asked for.
  [[nodiscard]] virtual bool wants_snapshot(MonoTime /*now*/) { return false; }
  virtual void end_turn(MonoTime /*now*/) {}
  // This is called once a second, at the end of a turn.
  virtual void tick(MonoTime /*now*/) {}

  // ---- Stopping.

  // This leader has started a transfer of its leadership.
  virtual void on_handover(NodeId /*successor*/, HandoverCause /*cause*/) {}
  // Returns whether the application cannot continue, so that the member has to stop.
  [[nodiscard]] virtual bool has_failed() const { return false; }
  // Called after the event loop has ended and the log is durable. The application may still apply entries and reply.
  virtual void finish() {}
  // This is called instead of finish() if the disk has failed or the state may be wrong. Nothing more may be answered.
  virtual void abort() {}
};

}  // namespace quorate::host
