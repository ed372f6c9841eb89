#pragma once

// The bodies of changeAccess and getAccess.

#include <optional>
#include <string>
#include <string_view>

#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::wire {

[[nodiscard]] std::string encode_access_query(const AccessQuery& query);
[[nodiscard]] std::string encode_access_change(const tree::AccessChange& change);
// The caller checks `reader`. The form of a rule is checked when it is applied.
[[nodiscard]] Request read_access_request(Reader& reader, Opcode opcode);

// Returns nothing unless `body` holds a whole change. The views point into it.
[[nodiscard]] std::optional<tree::AccessChange> decode_access_change(ByteView body);

// A getAccess with this scheme asks what a copy of its target to the path in its id would expose.
inline constexpr std::string_view copy_query_scheme = "quorate.copy";

// In the history, a rule is added by a create at this path and removed by a delete. The data is the body of that
// changeAccess. No znode can have this path, and only a query for exactly this path finds these changes.
inline constexpr std::string_view rules_path = "/zookeeper/./access";

}  // namespace quorate::wire
