#pragma once

// Groups changes into the entries of a history listing (H-501). Only sessions, transactions and times decide.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <quorate/changes.hpp>
#include <string>
#include <vector>

#include "zookeeper/history/session.hpp"

namespace quorate::history {

// A longer pause of a session ends its entry. The limit is long enough to span a leader election.
inline constexpr std::int64_t entry_pause_ms_max = 10'000;
// A new znode may be a copy of one that its session has deleted up to this long before (H-511).
inline constexpr std::int64_t copy_delay_ms_max = 60'000;

// The part of a change that grouping needs. It has no values, so that a large entry fits into memory.
struct Footprint {
  zk::Position position{};
  std::int64_t time_ms = 0;
  Session session{};
  std::string path{};
  // The znode's content_digest() on both sides of the change. Both are 0 for an ephemeral znode.
  std::uint64_t before = 0;
  std::uint64_t after = 0;
  zk::ChangeType type{};
  zk::ChangeCause cause{};
  bool is_wanted = true;   // The change passes the listing's filters.
  bool is_listed = false;  // Its entry has been listed. It may still end older entries.

  [[nodiscard]] static Footprint of(const zk::Change& change);
  [[nodiscard]] bool is_ephemeral() const { return before == 0 && after == 0; }
};

// The net effect of an entry, in znodes.
struct Effect {
  std::size_t deleted = 0;
  std::size_t created = 0;
  std::size_t changed = 0;
  std::size_t transient = 0;  // Created and deleted again.
  std::size_t unchanged = 0;  // Written, but left as they were.
  std::size_t ephemeral = 0;

  // Returns a text such as "deleted 43, created 3, changed 1".
  [[nodiscard]] std::string text() const;
};

// What one session did without a long pause. It points into the footprints that it was made from.
struct Entry {
  std::vector<Footprint*> changes{};  // Oldest first, and never empty.
  Session session{};
  std::string top{};  // The root of the smallest subtree that contains all of the changes.
  // The same for what the session deleted within copy_delay_ms_max before the entry. EntryReader adds what it deleted
  // after the entry. Empty if there is nothing.
  std::string other_deletes{};
  bool is_followed_by_delete = false;  // One of those later deletes came without a long pause.
  bool may_be_partial = false;  // Reading has stopped at a gap or a limit, and the entry may have begun before that.

  [[nodiscard]] const Footprint& first() const { return *changes.front(); }
  [[nodiscard]] const Footprint& last() const { return *changes.back(); }
  [[nodiscard]] Effect effect() const;
};

enum class Grouping : std::uint8_t {
  entries,
  deletes,  // Only deletes are joined, and any other change stands alone. `GET history` lists this by default.
};

// Groups the changes that have not been listed. `changes` are oldest first, and the result is ordered by the entries'
// last changes. If a change depends on one of another entry, that entry comes earlier, so undoing them from the back
// meets no conflict.
[[nodiscard]] std::vector<Entry> group_changes(std::deque<Footprint>& changes, Grouping grouping);

}  // namespace quorate::history
