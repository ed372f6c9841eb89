#pragma once

// Replaces invalid UTF-8 in requests, as ZooKeeper does when it decodes them into Java strings (protocol 1.2).

#include <string>

#include "support/base/bytes.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::wire {

// Returns `body` with invalid UTF-8 in its ACLs replaced by U+FFFD, because clients could not decode such an ACL. The
// result is `body` itself if nothing changes, and otherwise points into `storage`. `body` must be the request last
// decoded with `scratch`.
[[nodiscard]] ByteView with_readable_acls(ByteView body, const DecodeScratch& scratch, std::string& storage);

}  // namespace quorate::wire
