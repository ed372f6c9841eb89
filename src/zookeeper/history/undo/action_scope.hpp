#pragma once

// The meaning of `--action`, which 0.3.0 has printed, and with which programs undo a row of `GET history` (H-508).

#include <cstdint>

#include "zookeeper/history/pages.hpp"
#include "zookeeper/history/undo/scope.hpp"

namespace quorate::history {

// Narrows `scope` to changes of the session that has made the transaction `zxid`. Fails with bad_arguments unless that
// is a client's request within the scope. Other errors: history_gap, and those of the PageSource.
[[nodiscard]] zk::Result<UndoScope> scope_of_action(const PageSource& pages, const UndoScope& scope, std::int64_t zxid,
                                                    std::int64_t now);

}  // namespace quorate::history
