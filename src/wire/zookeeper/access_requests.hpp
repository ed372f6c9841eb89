#pragma once

// The bodies of changeAccess and getAccess.

#include <string>

#include "wire/zookeeper/jute.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::wire {

[[nodiscard]] std::string encode_access_query(const AccessQuery& query);
[[nodiscard]] std::string encode_access_change(const tree::AccessChange& change);
// The caller checks `reader`. The form of a rule is checked when it is applied.
[[nodiscard]] Request read_access_request(Reader& reader, Opcode opcode);

}  // namespace quorate::wire
