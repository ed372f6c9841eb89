#pragma once

// Requests as ZooKeeper would have understood them, where its texts cannot hold what a client sent (protocol 1.2).

#include <string>

#include "base/bytes.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::wire {

// `body`, which was decoded with `scratch` last, with U+FFFD for whatever in its ACLs is no UTF-8: itself if that is
// nothing, else `storage`. Clients that read such an ACL would fail to decode it.
[[nodiscard]] ByteView with_readable_acls(ByteView body, const DecodeScratch& scratch, std::string& storage);

}  // namespace quorate::wire
