#pragma once

// LogMap is a sparse in-memory index of the durable log, so that a read finds its entries without scanning gigabytes.
// It knows the term of every entry, and the disk position of about one batch per 64 KiB, which takes 24 bytes. It can
// be copied, and is not thread-safe: the running log's map belongs to the event loop.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "replicated_log/raft/common/entry.hpp"
#include "support/base/ids.hpp"

namespace quorate::storage {

// A batch of entries in a record that is durable.
struct PlacedBatch {
  Index first{};
  Index last{};
  Term term{};
  std::uint64_t position = 0;    // The log_position() of the record.
  std::uint32_t in_payload = 0;  // The batch's offset in the record's payload.
};

class LogMap {
 public:
  // The entries [first, end), which are stored in order within one segment. `position` and `in_payload` locate the
  // batch that begins with `first`.
  struct Span {
    Index first{};
    Index end{};
    std::uint64_t position = 0;
    std::uint32_t in_payload = 0;
  };

  // A new map describes an empty log, which follows index 0 of term 0.
  LogMap() { begin_anew(Index{}, Term{}); }
  // Empties the map, so that the log begins after the entry `start`. If that entry's term is unknown, newest_up_to()
  // never returns it (K-22).
  void begin_anew(Index start, std::optional<Term> term);

  // Adds the next batch in the order of writing. It replaces all entries from its first index on.
  void add(const PlacedBatch& batch);
  // Forgets the entries in the segments before `sequence`.
  void forget_before(std::uint64_t sequence);

  [[nodiscard]] Index last() const { return last_; }
  // Returns the newest entry whose index and term do not exceed those of `bound`. Returns nothing if that entry
  // is before the start of the log.
  [[nodiscard]] std::optional<raft::LogId> newest_up_to(raft::LogId bound) const;
  // Returns the spans that hold the entries from `from` to `up_to`, in order, but at most `spans_max` of them. The
  // result is empty if the log does not hold the entry `from`.
  [[nodiscard]] std::vector<Span> spans(Index from, Index up_to, std::size_t spans_max) const;

 private:
  // Consecutive entries with the same term.
  struct Run {
    Index first{};
    Term term{};
  };
  struct Mark {
    Index index{};
    std::uint64_t position = 0;
    std::uint32_t in_payload = 0;
  };

  void truncate(Index first);

  Index start_{};  // The index before the first entry.
  Index last_{};
  std::deque<Run> runs_;  // The first run includes `start_`, if the term of that entry is known.
  std::deque<Mark> marks_;
};

}  // namespace quorate::storage
