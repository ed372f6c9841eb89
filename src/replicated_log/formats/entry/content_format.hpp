#pragma once

// Lets the replicated log validate an application's bytes without running the application. Storage and the node use
// this to reject entries and snapshots that could not be applied or loaded.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/entry/command_header.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

struct SnapshotHeader;

// The properties of an entry that the log needs to know without applying it.
struct EntryFacts {
  std::uint32_t feature_level = 0;  // The level that a term's no-op states, or that a command raises the cluster to.
  bool has_leases = false;          // Set by a term's no-op if reads may rely on the leader's lease.
  CommandHeader command;            // This field and the following ones are set only for commands.
  // Whether the command is still accepted when low disk space makes the server refuse ordinary writes.
  bool is_essential = false;
  bool may_be_forwarded = false;  // If false, only a leader may originate the command.
};

// The functions have no state, so any thread may call them. They fail with `corrupt`, or with `unsupported` for data
// that a newer version wrote.
struct ContentFormat {
  // Checks the payload of the no-op that starts a term.
  Result<void> (*check_term_start)(ByteView bytes, EntryFacts& facts);
  Result<void> (*check_command)(ByteView bytes, EntryFacts& facts);
  // Checks the application's part of a snapshot's header.
  Result<void> (*check_header)(const SnapshotHeader& header);
  // Checks a block of a snapshot, and returns how many items it holds.
  Result<std::uint64_t> (*count_items)(ByteView block);
  // The time of the last entry that a snapshot includes, from its first block.
  Result<WallTime> (*read_time)(ByteView first_block);
  // Whether the application's snapshots may have attached files.
  bool has_attachments = false;
  // Whether a command holds nothing that would be missed after a trial start. If it is null, no directory
  // counts as a trial.
  bool (*is_dispensable)(ByteView command) = nullptr;
};

// Checks an entry of any kind.
Result<EntryFacts> check_entry(const ContentFormat& format, const raft::Entry& entry);

// An immutable file that is part of a snapshot.
struct AttachedFile {
  std::string name;  // Chosen by the application.
  std::string path;  // The file's location on the member's disk.
};

// The files that an application wants attached. They stay at their paths while `owner` lives.
struct AttachedFiles {
  std::vector<AttachedFile> files = {};
  std::shared_ptr<const void> owner = nullptr;
};

// A verified snapshot, from which the application pulls the blocks one by one.
struct SnapshotContents {
  std::function<Result<std::string>()> next_block;  // Returns an empty string after the last block.
  std::vector<AttachedFile> files = {};
};

// Receives the contents of a snapshot. Calls come one at a time and in file order, but from any thread. Any function
// may be empty. With the default sink, the blocks are only verified.
struct SnapshotSink {
  // Called before the first block, and again to discard the blocks of a file that turned out to be damaged.
  std::function<void()> reset = nullptr;
  // Takes a block of whole items and returns their count. Also called with empty blocks while attachments are read.
  std::function<Result<std::uint64_t>(ByteView block)> block = nullptr;
  // Called after the last block. On error the file counts as damaged, and the previous snapshot is tried.
  std::function<Result<void>()> finish = nullptr;
  // Called after finish(). Returns whether the sink needs another pass over all blocks, followed by finish().
  std::function<bool()> repeats = nullptr;
  // Called last, once every block and attachment is verified. If it fails, the load fails with its error.
  std::function<Result<void>(const SnapshotContents& contents)> pull = nullptr;
};

// Returns a sink that also tells `on_block` the size of each block. `sink` must take blocks.
[[nodiscard]] inline SnapshotSink observed(SnapshotSink sink, std::function<void(std::size_t)> on_block) {
  sink.block = [take = std::move(sink.block), on_block = std::move(on_block)](ByteView block) {
    on_block(block.size());
    return take(block);
  };
  return sink;
}

// Takes the items of a snapshot that is being written, one in each call.
using ItemWriter = std::function<void(ByteView item)>;

}  // namespace quorate::formats
