#pragma once

#include "zookeeper/http_api/reads/feed_waiters.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {

// Answers GET children.
void list_children(ReadGate& gate, FeedWaiters& waiters, const ApiCall& call);

}  // namespace quorate::http_api
