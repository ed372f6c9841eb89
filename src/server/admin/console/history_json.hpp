#pragma once

// What the routes about history share: their way to the journal, and their answers (docs/http-api.md).

#include <cstddef>
#include <functional>
#include <optional>
#include <quorate/changes.hpp>

#include "base/json_writer.hpp"
#include "server/admin/console/console_api.hpp"
#include "wire/zookeeper/client/changes.hpp"

namespace quorate::server {

// Asks for a page as the call's caller, from any thread. `then` runs on the main loop. It is destroyed without having
// run if the call has been refused instead, or if the loop ends. `was_stale`: the server had no leader or was catching
// up when it was asked.
void ask_for_changes(ConsoleApi& api, const ApiCall& call, const wire::ChangesRequest& request,
                     std::move_only_function<void(zk::ChangePage, bool was_stale)> then, bool may_refuse = true);
// The same for a worker thread, which waits. nullopt: it has failed, and has refused the call if it may.
[[nodiscard]] std::optional<zk::ChangePage> await_changes(ConsoleApi& api, const ApiCall& call,
                                                          const wire::ChangesRequest& request, bool may_refuse = true);

// The keys "before" and "after", each an object or null. Data beyond `data_bytes_max` is cut off, so further keys say
// where the two differ (H-520).
void write_sides(JsonWriter& json, const zk::ZnodeImage* before, const zk::ZnodeImage* after,
                 std::size_t data_bytes_max);
// The keys of a change, into an object that is open.
void write_change(JsonWriter& json, const zk::Change& change, std::size_t data_bytes_max);

}  // namespace quorate::server
