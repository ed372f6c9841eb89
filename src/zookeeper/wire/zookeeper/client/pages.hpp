#pragma once

// The client's half of getChildrenPage (S-225).

#include <optional>
#include <string>

#include "zookeeper/wire/zookeeper/children_page.hpp"

namespace quorate::wire {

[[nodiscard]] std::string encode_page_request(const ChildrenPageRequest& request);
// The names point into `body`. Returns nothing if the body is truncated.
[[nodiscard]] std::optional<ChildrenPageReply> decode_page_reply(ByteView body);

}  // namespace quorate::wire
