#pragma once

// DiskEnvironment is all that the disk classes need from their surroundings: clocks, threads that may block on the
// disk, and a way to post results to the event loop. A server uses real clocks and threads. The simulator runs the same
// tasks on its single thread, each after a delay, and may simulate a crash in the middle of any task.

#include <cstddef>
#include <cstdint>
#include <functional>

#include "replicated_log/raft/common/types.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

using Task = std::move_only_function<void()>;

// Each thread runs its tasks one at a time and in order, and never blocks another thread.
enum class DiskThread : std::uint8_t {
  flush,      // Writes the log.
  segments,   // Prepares and releases log segments.
  snapshots,  // Writes and deletes this server's snapshots.
  catch_up,   // Reads for followers that lag, and receives the leader's snapshot.
  mark,       // Records how far the log is durable.
  scrub,      // Rereads files.
};
inline constexpr std::size_t disk_threads = 6;

class DiskEnvironment {
 public:
  virtual ~DiskEnvironment() = default;

  // Any thread may call these three.
  [[nodiscard]] virtual MonoTime now() const = 0;
  [[nodiscard]] virtual WallTime wall_time() const = 0;
  // Queues a task for the event loop, which runs such tasks in order.
  virtual void run_on_loop(Task task) = 0;

  // Only the loop thread calls the remaining functions.
  virtual void run_on(DiskThread thread, Task task) = 0;
  // Runs `change` while no other thread reads the application's state. Use it to modify that state or to advance a
  // snapshot of it.
  virtual void exclusively(const std::function<void()>& change) { change(); }
  // Whether the application's own files can hold back more changes until the log on disk has their entries.
  [[nodiscard]] virtual bool can_hold_back_changes() const { return true; }
  // Called when a snapshot begins, before any of its tasks is given to a thread.
  virtual void on_snapshot_begun(raft::LogId /*point*/) {}
  // Called once the log on disk has reached that snapshot's entry. A task that this function gives to the snapshots'
  // thread runs before the snapshot is complete.
  virtual void on_snapshot_logged() {}
  // Called, inside exclusively(), when the leader's snapshot has replaced the state.
  virtual void on_snapshot_installed(raft::LogId /*point*/) {}
  // Called when the leader's snapshot could not be stored or loaded. The caller logs the error, and the leader will
  // resend the snapshot.
  virtual void on_snapshot_refused(const Error& /*why*/) {}
};

}  // namespace quorate::host
