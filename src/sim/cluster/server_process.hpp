#pragma once

// What a Server's process is made of; private to it. Spread by duty: server.cpp (life, messages, turns),
// server_disk.cpp (the start, and the disk's threads), server_duties.cpp (what is asked of it).

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "host/disk/storage_service.hpp"
#include "sim/cluster/server.hpp"

namespace quorate::sim {

struct Server::Process {
  // The process ends now: what is under way on the disk happens, or not, or up to some point.
  void cut_short(bool tears, Prng& prng, Disk& disk, Counters& counters);

  [[nodiscard]] std::deque<host::Task>& tasks_of(host::DiskThread thread) { return tasks[std::to_underlying(thread)]; }

  // In the order in which they depend on each other.
  node::Node* node = nullptr;  // The application's.
  std::optional<host::StorageService> storage;
  std::array<std::deque<host::Task>, host::disk_threads> tasks;  // By thread. The first one of each is under way.
  std::deque<host::Task> for_loop;

  node::Output output;
  bool is_stirred = false;  // The node was told something since its last output.
  MonoTime ticked{};
  bool is_amid_turn = false;                // The rest of `output` waits for the processor.
  std::size_t unread = 0;                   // Messages that wait for the end of a pause.
  std::optional<raft::SnapshotId> staging;  // What is coming from a peer.
  struct Snapshots {
    bool is_ordered = false;
    bool is_walk_due = false;        // A turn for the next slice is scheduled.
    std::size_t files_at_start = 0;  // Each crash between a snapshot and its purge may have left one more.
  } snapshots;

  struct Repair {
    bool is_active = false;
    std::uint64_t scrubbed = 0;  // As of the last tick, as is the next one.
    std::uint64_t passes = 0;
    raft::LogId configuration{};   // That was staged last.
    std::uint64_t marks_owed = 0;  // Changes of term, vote or configuration that may still cost a sync.
    bool was_in_doubt = false;
  } repair;

  Index closed_through{};  // Entries up to here stand in earlier segments of the log than the newest one.
  MonoTime writes_end{};   // Of all that were begun: of the log, and of a snapshot that comes in.

  struct Peer {
    std::uint64_t heard = 0;      // Its incarnation, as it spoke last.
    std::uint64_t life = 0;       // That the link was made with.
    MonoTime spoke{};             // When its newest message came.
    bool is_unreachable = false;  // The link has broken, and is made again as soon as that is possible.
  };
  std::array<Peer, Network::servers_max> peers{};

  MonoTime led_since{};
  MonoTime served{};   // When it was last not about to hand over.
  MonoTime written{};  // When its disk last had all of its log, or more than before.
  Index durable{};

  std::uint32_t version = 0;
  std::uint32_t feature_level = 0;  // In force, as of the last tick.

  // As of the last turn.
  raft::Role role = raft::Role::follower;
  Term term{};
  Index commit{};
  bool has_full_window = false;
};

}  // namespace quorate::sim
