#pragma once

// The write-ahead log: segments that are allocated before their use, and recycled (design chapter 8,
// docs/internals/formats/log.md and data-directory.md).
//
// A flush is a value: stage() and take_flush() belong to the loop, Flush::run() does the I/O on whatever thread the
// shell likes, finish() belongs to the loop again. At most one flush is under way; what is staged meanwhile is the next
// one, so the batch follows the load by itself. Nothing is shared between the two sides: what a flush needs
// moves into it and comes back.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "raft/common/types.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/log/log_map.hpp"
#include "storage/segment/segment.hpp"

namespace quorate::storage {

struct WalConfig {
  std::uint64_t segment_bytes = 64U << 20;  // preAllocSize
  std::size_t recycled_segments_max = 2;    // Kept ready beside the reserve.
  bool force_sync = true;                   // forceSync=no: nothing is durable, and the log says so loudly.
  // Segments start at 4 MiB and double each time up to segment_bytes, so that a log with few writes takes little space.
  bool segments_grow = false;
  // More spares are kept while the log is long, so that all of what a snapshot releases is used again. A new segment
  // has to be filled with zeros, which doubles the bytes written for it.
  bool spares_follow_log = false;
};

// Of one part that is read back: commands and entry headers, and entries. One entry is always read.
struct ReadLimits {
  std::size_t bytes_max = 1U << 20;
  std::size_t entries_max = 16384;
};

class Wal {
 public:
  // Where recovery leaves the log: everything a new segment needs in order to continue it.
  struct Position {
    std::vector<Segment> segments;     // Those that stay, oldest first.
    std::uint64_t chain = 0;           // Checksum of the last record that is provably durable.
    std::uint64_t synced_through = 0;  // Its position.
    Index first_index{1};              // The first entry behind it.
    std::uint64_t keep_bytes = 0;      // It ends here in the newest segment; what follows there is cut.
    bool replace_newest = false;       // The newest segment holds no such record: the new one takes its number.
    std::uint64_t sequence = 0;        // Of the newest segment; 0: none.
    // Payloads of records behind it. They are valid but perhaps only in the page cache, so they are written anew into
    // the new segment and synced there before they count.
    std::vector<std::string> tail;
    Index tail_first{};  // The first entry that the tail holds or replaces; 0: none.
    Index last_index{};  // With the tail.
    Term last_term{};
    raft::HardState hard_state;
    raft::LogId configuration{};  // As in LogMark.
    Index commit_hint{};
    LogMap map;                    // Of what stays where it is: all but the tail.
    std::vector<Segment> voided;   // Of a log that a snapshot took the place of: they go.
    std::optional<Index> install;  // The snapshot under whose name an installation was cut short: it is finished.
    bool may_lack_last = false;    // Noted before the evidence goes.
  };

  // Continues after what recovery found, in a new segment that holds a copy of the tail; durable when it returns, and
  // a crash at any point of it leaves the same log. Keeps a reference to `directory`.
  static Result<std::unique_ptr<Wal>> open(DataDirectory& directory, WalConfig config, const Position& position);
  ~Wal();

  // Queues entries and term and vote for the next flush. Entries replace any tail from the first one's index on
  //
  void stage(const std::optional<raft::HardState>& hard_state, std::span<const raft::Entry> entries, Index commit_hint,
             raft::PersistToken token);
  // The newest configuration entry of the log that is staged. The flush that changes it also records it apart from the
  // log, as it does a new term or vote.
  void stage_configuration(raft::LogId newest);
  // The next flush begins a new segment, which is then worth taking.
  void close_segment();
  // Queues an empty record if the last one written has no successor that proves it durable: done when idle, it lets
  // recovery tell damage of that record from a torn write. The same if more is committed than the log says: a
  // restarted server holds on to what it knows to be committed. True if a flush is now worth taking.
  bool stage_marker(Index commit_hint = {});
  // The core is not in doubt any more: with the next flush later starts are not either. Costs nothing when they
  // would not be anyway.
  void end_doubt();
  // False while a flush waits for space: the spare job's success ends that.
  [[nodiscard]] bool has_staged() const;
  [[nodiscard]] std::size_t staged_bytes() const;
  [[nodiscard]] bool flush_under_way() const;

  class Flush {
   public:
    Flush(Flush&&) noexcept;
    Flush& operator=(Flush&&) noexcept;
    ~Flush();
    // pwrite and fdatasync. After ErrorCode::no_space nothing of this flush counts as written: handed to
    // finish(), its content is queued again. Any other error is final: the process stops.
    // A flush that begins a new segment takes several fsyncs, and calls `on_sync` after each of the additional ones.
    Result<void> run(std::function<void()> on_sync = {});
    std::int64_t duration_us = 0;  // Set by the shell that timed it, for mntr's fsync figures.

   private:
    friend class Wal;
    struct Job;
    explicit Flush(std::unique_ptr<Job> job);
    std::unique_ptr<Job> job_;
  };
  [[nodiscard]] Flush take_flush();
  // Takes a flush or a spare job back, whatever run() said. Returns the newest token that is durable.
  raft::PersistToken finish(Flush&& flush);

  // A part of the log as it is durable when the job is taken, for a follower that lags. Like a flush it runs anywhere
  // and is handed back; several may be under way, and nothing that one of them reads is recycled meanwhile.
  class Read {
   public:
    Read(Read&&) noexcept;
    Read& operator=(Read&&) noexcept;
    ~Read();
    // io: it cannot be read. corrupt: it is not what was written (F-304).
    Result<void> run();
    [[nodiscard]] raft::LogId before() const;  // The position that the entries follow.
    // At least one, if run() succeeded.
    [[nodiscard]] std::vector<raft::Entry> take_entries();

   private:
    friend class Wal;
    struct Job;
    explicit Read(std::unique_ptr<Job> job);
    std::unique_ptr<Job> job_;
  };
  // The entries behind the newest position at or below `bound`, by index and by term, `up_to` at most. nullopt:
  // the log on disk does not reach back that far, or ends there.
  [[nodiscard]] std::optional<Read> take_read(raft::LogId bound, Index up_to, const ReadLimits& limits);
  void finish(Read&& read);

  // The log begins anew behind `point`, the last entry of a snapshot that was staged whole in the file `staged`
  // the snapshot gets its name, a new segment with the term and vote of before begins, and the old segments
  // are void; each durable before the next, and a crash anywhere leaves the old log or the new one. For a log that does
  // not hold `point` durably; no flush is under way. Entries that are staged are dropped, for they belong to the old
  // log; term and vote and the token go with it. run() may say no_space before anything was changed: then, after
  // finish(), everything is as before. Any other error is final. The core is told of the snapshot before it is told of
  // the token that finish() returns, and stages no entries meanwhile.
  [[nodiscard]] Flush take_install(const std::string& staged, raft::LogId point);

  // Segments wholly below `index` may be recycled. The next spare job does it.
  void release(Index index);
  // Housekeeping: segments that were released go, and a spare segment is prewritten so that rolling over never waits.
  // Its run() is slow, so it belongs to a background thread, not to the one that flushes; a flush may be under way
  // meanwhile. nullopt: nothing to do, or one is under way. Its no_space is the disk-full signal, its success
  // clears it; while low_on_space() it is worth asking about once a second. So it is after another error of the
  // environment.
  [[nodiscard]] std::optional<Flush> take_spare_job();

  // How far the log is durable, for DataDirectory::advance_mark(). Empty with forceSync=no.
  [[nodiscard]] std::optional<LogMark> mark() const;
  // At a clean stop: records that the log ends here, and takes no more writes. It waits for the disk, and does nothing
  // while a write is under way or has failed.
  Result<void> seal();

  // The segments that are still needed, oldest first; the last one is open.
  struct Extent {
    std::uint64_t first = 1;
    std::uint64_t last = 0;
    std::uint64_t end = 0;  // The offset in the last one up to which records are written.
  };
  [[nodiscard]] Extent extent() const;
  // This closed segment is damaged, so its file is removed and not recycled. Returns the index at which the segment
  // after it begins: release() takes it from there on.
  Index condemn(std::uint64_t sequence);

  // About how many bytes on disk the log after `index` has, with the padding of its records.
  [[nodiscard]] std::uint64_t bytes_since(Index index) const;
  // So much log has followed the newest snapshot, at `newest`, that there may soon be no room for the next one beside
  // it: that is due now, and lets the log go before the disk is full.
  [[nodiscard]] bool crowds_snapshot(Index newest) const;
  [[nodiscard]] std::uint64_t disk_bytes() const;
  [[nodiscard]] bool low_on_space() const;     // Only what is open already, and the reserve, is left.
  [[nodiscard]] bool waits_for_space() const;  // Not even that: a flush found no space and has not been written since.
  // That flush could not even overwrite the prewritten segment: the file system is copy-on-write.
  [[nodiscard]] bool overwrites_fail() const;
  // What the open segment still takes, about, beside what is staged or under way.
  [[nodiscard]] std::uint64_t room() const;
  [[nodiscard]] std::uint64_t segments() const;

 private:
  Wal();
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace quorate::storage
