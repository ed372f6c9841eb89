#pragma once

// Helpers that the history routes share, to query the journal and to write JSON answers (docs/http-api.md).

#include <cstddef>
#include <functional>
#include <quorate/changes.hpp>
#include <quorate/error.hpp>

#include "support/base/json_writer.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::http_api {

// Requests a page of changes with the caller's permissions. Any thread may call it. `then` runs on the main loop, and
// is never called if the call is refused or the loop ends. `was_stale` is true if the server had no leader or was
// catching up at the time of the query.
void ask_for_changes(ReadGate& gate, const ApiCall& call, const wire::ChangesRequest& request,
                     std::move_only_function<void(zk::ChangePage, bool was_stale)> then, bool may_refuse = true);
// The blocking form, for the executor. On failure it returns `cancelled`, and refuses the call if `may_refuse` is set.
[[nodiscard]] zk::Result<zk::ChangePage> await_changes(ReadGate& gate, const ApiCall& call,
                                                       const wire::ChangesRequest& request, bool may_refuse = true);

// Writes the keys "before" and "after", each an object or null. Data beyond `data_bytes_max` is truncated, and extra
// keys then show where the two values differ (H-520).
void write_sides(JsonWriter& json, const zk::ZnodeImage* before, const zk::ZnodeImage* after,
                 std::size_t data_bytes_max);
// Writes the keys of a change into the JSON object that is currently open.
void write_change(JsonWriter& json, const zk::Change& change, std::size_t data_bytes_max);

}  // namespace quorate::http_api
