#pragma once

#include "replicated_log/storage/directory/identity_slot.hpp"
#include "zookeeper/replica/front/common/history_request.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::sim {

// Keeps the change history of one simulated machine. Like the disk, it outlives the machine's processes.
class HistoryHost {
 public:
  virtual ~HistoryHost() = default;

  // Called before the starting server opens its log. See host::StartOptions::before_log.
  virtual void prepare(const storage::Identity& identity, std::uint64_t last_run) = 0;
  // Called when a process starts, before it applies any entry after its snapshot.
  virtual void start(replica::Replica& replica, const formats::StreamId& process) = 0;
  virtual void end(bool loses_power) = 0;
  virtual void tick() = 0;
  // Called when the leader's snapshot has replaced the state.
  virtual void installed() = 0;
  // Ends the current block. Called when a snapshot begins.
  virtual void seal() = 0;
  // Makes the history durable. Called before that snapshot is written, after which the log entries from which the
  // history could be rebuilt may be deleted (H-302).
  virtual void flush() = 0;
  [[nodiscard]] virtual replica::HistoryAnswer answer(const replica::HistoryRequest& request) = 0;
  // Reads the whole history, so that every page and every gap is checked. The process must be running.
  virtual void read_all() = 0;
};

}  // namespace quorate::sim
