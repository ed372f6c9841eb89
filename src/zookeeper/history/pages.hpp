#pragma once

// Reading a range of the history, page by page, from wherever the caller gets its pages.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <quorate/changes.hpp>
#include <quorate/error.hpp>
#include <string>

#include "zookeeper/history/net_changes.hpp"

namespace quorate::history {

// Answers one getChanges. It may block.
using PageSource = std::function<zk::Result<zk::ChangePage>(const std::string& path, const zk::ChangeQuery& query)>;

struct Range {
  std::int64_t after = 0;  // The range has the zxids in (after, through].
  std::int64_t through = 0;
};

// Returns the position just after the last transaction at or before a time. If the time lies in a gap or before the
// history, so does the position. Errors: those of `pages`.
[[nodiscard]] zk::Result<zk::Position> position_at(const PageSource& pages, std::int64_t time_ms);

// Checks a forward page that was asked for at `from`, for a reader that needs every change with its old value. Fails
// with no_auth if some are concealed because they predate the caller's session (H-419), and with history_gap.
[[nodiscard]] zk::Result<void> check_unbroken(const std::string& path, zk::Position from, const zk::ChangePage& page);

// Adds the changes in `range` to `into`. `how` supplies `recursive` and `with_data`. Fails with no_auth if changes are
// withheld, with limit_reached once `into` exceeds `memory_bytes_max`, with history_gap, or with an error of `pages`.
[[nodiscard]] zk::Result<void> read_changes(const PageSource& pages, const std::string& path, zk::ChangeQuery how,
                                            Range range, std::size_t memory_bytes_max, NetChanges& into);

}  // namespace quorate::history
