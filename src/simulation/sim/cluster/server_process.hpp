#pragma once

// The parts of the process that runs on a Server. Only that class includes this file.

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "replicated_log/host/disk/storage_service.hpp"
#include "replicated_log/host/member/member.hpp"
#include "simulation/sim/cluster/level_checker.hpp"
#include "simulation/sim/cluster/member_checker.hpp"
#include "simulation/sim/cluster/message_faults.hpp"
#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/cluster/transport.hpp"
#include "simulation/sim/kernel/alarm.hpp"

namespace quorate::sim {

struct Server::Process {
  // Interrupts the disk tasks at a crash. Each task in progress runs completely, in part or not at all.
  void cut_short(bool tears, Prng& prng, Disk& disk, Counters& counters);

  [[nodiscard]] std::deque<host::Task>& tasks_of(host::DiskThread thread) { return tasks[std::to_underlying(thread)]; }

  // Each of these fields may refer only to those declared before it.
  node::Node* node = nullptr;  // The application owns it.
  std::optional<host::StorageService> storage;
  std::array<std::deque<host::Task>, host::disk_threads> tasks;  // One queue per thread, with its running task first.
  std::deque<host::Task> for_loop;
  std::optional<Transport> transport;
  std::optional<MessageFaults> message_faults;
  std::optional<MemberChecker> checker;
  std::optional<LevelChecker> level_checker;
  std::optional<host::Member> member;
  std::optional<Alarm> timer;

  std::vector<host::TransportEvent> events;
  node::Output barriers;  // Confirmed and refused reads that the application has not been given yet.
  bool is_in_turn = false;
  bool has_missed_turn = false;            // New input arrived during the current turn.
  std::optional<MonoTime> stop_requested;  // When a graceful stop was requested, on the machine's clock.
  bool is_second_host = false;
  // Until its upgrade, a server holds the feature level by a pin, or by being a release that lacks the higher levels.
  bool holds_level = false;
  bool is_earlier_release = false;

  std::optional<raft::SnapshotId> staging;  // The snapshot that is being received from a peer.
  bool has_refused_snapshot = false;        // A transfer has failed, and the next one has not begun.
  bool is_snapshot_ordered = false;
  // The number of snapshot files when the process started. Earlier crashes may have left old ones undeleted.
  std::size_t snapshots_at_start = 0;

  bool is_repairing = false;
  bool was_in_doubt = false;
  bool has_ended_doubt = false;
  std::uint64_t repaired = 0;  // These two are the scrubber's counts after the last turn.
  std::uint64_t scrub_passes = 0;
  raft::LogId staged_configuration{};
  // The number of pending changes of term, vote or configuration. Each may need one extra sync.
  std::uint64_t marks_owed = 0;
  // The durable index that the server will record in its next storage::LogMark. Empty while a mark is being written.
  std::optional<Index> next_marked;
  Index closed_through{};  // Entries up to this index are in closed log segments.
  MonoTime writes_end{};   // When all pending writes to the log or to a received snapshot will be done.
};

}  // namespace quorate::sim
