#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "replicated_log/raft/common/entry.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// The part of the log that is in memory. Older entries are on disk, or in a snapshot.
//
//   start()        first() ... durable() ... last()
//   not in memory  in memory and on disk  |  in memory only
class Log {
 public:
  // Creates an empty log that continues after `start`.
  explicit Log(LogId start)
      : start_(start), last_(start), released_{start}, durable_(start.index), handed_to_disk_(start.index) {}

  // The first of the entries must directly follow last().
  void append(Entries entries);
  // Appends the entries that were found on disk. They are stored in many small arrays instead of a single large one, so
  // that each array can be freed soon after its entries have been applied.
  void restore(std::vector<Entry> entries);
  // Drops the entries up to `index` from memory. They must be durable.
  void release(Index index);

  // Deletes the entries from `first` on. Their copies on disk no longer count as durable.
  void truncate(Index first);
  // Deletes all entries, because a snapshot that ends at `start` has replaced them.
  void reset(LogId start);

  // Returns the entries that have not been given to the disk yet, and counts them as given.
  [[nodiscard]] Entries take_unpersisted();
  [[nodiscard]] bool has_unpersisted() const { return handed_to_disk_ < last().index; }
  // Everything up to `index` is durable. A lower index than before is ignored.
  void persisted(Index index);

  [[nodiscard]] LogId start() const { return start_; }  // This is the position before the first entry in memory.
  [[nodiscard]] Index first() const { return next(start_.index); }
  [[nodiscard]] LogId last() const { return last_; }
  [[nodiscard]] Index durable() const { return durable_; }
  // Returns nothing for an index before start() or after last().
  [[nodiscard]] std::optional<Term> term_at(Index index) const;
  // This is like term_at(), but it also knows the terms of most entries that have been released since startup.
  [[nodiscard]] std::optional<Term> known_term(Index index) const;
  // The entry must be in memory.
  [[nodiscard]] const Entry& at(Index index) const;
  [[nodiscard]] bool holds(LogId id) const { return term_at(id.index) == id.term; }
  // Returns the newest entry whose index and term are not above those of `bound`, or start() if memory has none.
  [[nodiscard]] LogId newest_up_to(LogId bound) const;
  // Appends the entries from `first` to `last` to `into` without copying them, as one view per underlying array.
  void rows(Index first, Index last, std::vector<Entries>& into) const;
  // Returns the entries from `first` to `last` as a single view. They are copied only if they span several arrays.
  [[nodiscard]] Entries range(Index first, Index last) const;
  // Returns as many entries from `from` on as the two limits allow, but at least one.
  [[nodiscard]] Entries range_within(Index from, std::size_t entries_max, std::size_t bytes_max) const;
  // Returns how much memory an entry takes.
  [[nodiscard]] static std::size_t bytes_of(const Entry& entry) { return sizeof(Entry) + entry.command.size(); }
  // These two measure the entries in memory.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t size() const { return raw(last_.index) - raw(start_.index); }

 private:
  [[nodiscard]] const Entries& row_of(Index index) const;
  void drop_oldest_row();
  void note_released_term();

  LogId start_;
  LogId last_;
  std::vector<LogId> released_;  // The log's original start, and then the first released entry of each term.
  // The entries, as one non-empty array per append, oldest first. The oldest array may start with released entries.
  std::vector<Entries> rows_;
  std::size_t dropped_ = 0;  // The number of unused elements at the front of `rows_`, whose entries were all released.
  Index durable_{};
  Index handed_to_disk_{};
  std::size_t bytes_ = 0;
};

}  // namespace quorate::raft
