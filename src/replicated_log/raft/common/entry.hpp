#pragma once

// The entries of the replicated log.

#include <compare>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// The index and the term of an entry, which identify it across all servers. The zero value is the position before the
// first entry. Ids compare by term first and then by index, which is Raft's order of "more up to date".
struct LogId {
  Term term{};
  Index index{};

  friend auto operator<=>(const LogId&, const LogId&) = default;
};

enum class EntryKind : std::uint8_t {
  noop = 0,           // The first entry of a term. The host may put settings into its command.
  command = 1,        // A request for the state machine.
  configuration = 2,  // A list of members. It is in force as soon as it is in the log.
};

struct Entry {
  Term term{};
  Index index{};
  WallTime time{};  // The leader's time. It never goes back along the log.
  EntryKind kind = EntryKind::noop;
  Blob command;

  friend bool operator==(const Entry&, const Entry&) = default;
};

// A view of consecutive entries in an immutable, reference-counted array, which the code calls a "row". The log, the
// disk write, the messages and the state machine all share that array. Copying or slicing a view takes constant time,
// and keeps the whole array in memory.
class Entries {
 public:
  Entries() = default;
  Entries(std::vector<Entry> entries);
  Entries(std::initializer_list<Entry> entries) : Entries(std::vector<Entry>(entries)) {}
  // Creates `count` entries by calling `make(position)`, with a single allocation.
  template <class Make>
  static Entries generate(std::size_t count, Make make) {
    const auto row = std::make_shared<Entry[]>(count);
    const std::span<Entry> entries(row.get(), count);
    for (std::size_t position = 0; position < count; ++position) {
      entries[position] = make(position);
    }
    return Entries(row, entries);
  }

  // Returns a view of `length` entries from `offset` on. The range must lie inside this view.
  [[nodiscard]] Entries slice(std::size_t offset, std::size_t length) const;
  // Returns everything after the first `offset` entries.
  [[nodiscard]] Entries from(std::size_t offset) const { return slice(offset, view_.size() - offset); }

  [[nodiscard]] const Entry* begin() const { return view_.data(); }
  [[nodiscard]] const Entry* end() const { return view_.data() + view_.size(); }
  [[nodiscard]] std::size_t size() const { return view_.size(); }
  [[nodiscard]] bool empty() const { return view_.empty(); }
  [[nodiscard]] const Entry& operator[](std::size_t position) const { return view_[position]; }
  [[nodiscard]] const Entry& front() const { return view_.front(); }
  [[nodiscard]] const Entry& back() const { return view_.back(); }

  friend bool operator==(const Entries& a, const Entries& b);

 private:
  Entries(std::shared_ptr<const void> row, std::span<const Entry> view) : row_(std::move(row)), view_(view) {}

  std::shared_ptr<const void> row_;  // This keeps the entries of `view_` alive.
  std::span<const Entry> view_;
};

}  // namespace quorate::raft
