#pragma once

// What the replicated log needs to know about an application's bytes, without running the application. Storage and the
// node use it to keep everything out that could not be applied or loaded.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "formats/entry/command_header.hpp"
#include "raft/common/types.hpp"

namespace quorate::formats {

struct SnapshotHeader;

// What an entry says besides what it does.
struct EntryFacts {
  std::uint32_t feature_level = 0;  // That a term's start names, or that a command raises the cluster to.
  bool has_leases = false;          // Of a term's start: reads may rest on the leader's lease.
  CommandHeader command;            // This and the following describe a command.
  bool is_essential = false;        // It is written even when disk space is low.
  bool may_be_forwarded = false;    // Otherwise only a leader may propose it.
  bool revokes = false;             // It may take away what a client relies on, without that client's request.
};

// The functions have no state, so any thread may call them. Their errors are corrupt, and unsupported for what a newer
// version wrote.
struct ContentFormat {
  // The payload of the no-op that starts a term.
  Result<void> (*check_term_start)(ByteView bytes, EntryFacts& facts);
  Result<void> (*check_command)(ByteView bytes, EntryFacts& facts);
  // The application's part of a snapshot's header.
  Result<void> (*check_header)(const SnapshotHeader& header);
  // Checks a block of a snapshot, and returns how many items it holds.
  Result<std::uint64_t> (*count_items)(ByteView block);
  // The time of the last entry that a snapshot includes, from its first block.
  Result<WallTime> (*read_time)(ByteView first_block);
  // Its snapshots may have attached files.
  bool has_attachments = false;
};

// Checks an entry of any kind.
Result<EntryFacts> check_entry(const ContentFormat& format, const raft::Entry& entry);

// An immutable file that is part of a snapshot.
struct AttachedFile {
  std::string name;  // The application's.
  std::string path;  // On the member's disk.
};

// The files that an application wants attached. They stay at their paths while `owner` lives.
struct AttachedFiles {
  std::vector<AttachedFile> files = {};
  std::shared_ptr<const void> owner = nullptr;
};

// A snapshot that has verified, for an application that asks for its blocks one by one.
struct SnapshotContents {
  std::function<Result<std::string>()> next_block;  // It returns an empty one after the last.
  std::vector<AttachedFile> files = {};
};

// Takes what a snapshot holds. Calls come one at a time and in the file's order, but from any thread. A function may be
// empty: the default sink only has the blocks checked.
struct SnapshotSink {
  // Before the first block, and again if the blocks of a damaged file have to be forgotten.
  std::function<void()> reset = nullptr;
  // A block holds whole items. Returns how many. It also gets empty blocks while attachments are read.
  std::function<Result<std::uint64_t>(ByteView block)> block = nullptr;
  // After the last block. An error makes the file a damaged one, and the older one is tried.
  std::function<Result<void>()> finish = nullptr;
  // After finish(): whether the sink needs all blocks, and then finish(), once more.
  std::function<bool()> repeats = nullptr;
  // Last of all, when every block and every attachment has verified. Its error is that of the load.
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
