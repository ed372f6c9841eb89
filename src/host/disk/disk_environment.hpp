#pragma once

// DiskEnvironment is all that the disk classes need from their surroundings: clocks, threads that may wait for the
// disk, and a way back to the loop. A server has real ones. The simulator runs the same tasks on its one thread, each
// after a delay, and may end the process inside any of them.

#include <cstddef>
#include <cstdint>
#include <functional>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "raft/common/types.hpp"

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
  // The loop runs such tasks in order, between two of its steps.
  virtual void run_on_loop(Task task) = 0;

  // Only the loop thread calls the remaining functions.
  virtual void run_on(DiskThread thread, Task task) = 0;
  // Runs `change`, which alters the application's state or its snapshot walk, while no other thread reads that state.
  virtual void exclusively(const std::function<void()>& change) { change(); }
  // Called when a snapshot begins, before any of its tasks is given to a thread.
  virtual void on_snapshot_begun(raft::LogId /*point*/) {}
  // The leader's snapshot has replaced the state. It is called inside exclusively().
  virtual void on_snapshot_installed(raft::LogId /*point*/) {}
  // The leader's snapshot could not be stored or loaded. It has been logged, and will be sent again.
  virtual void on_snapshot_refused(const Error& /*why*/) {}
};

}  // namespace quorate::host
