#pragma once

// Carries the bytes of one forwarded connection in both directions. It blocks, so it belongs on a thread of its own.

#include "support/net/stream.hpp"

namespace quorate::migrate {

// Returns when the server has ended and the client has got all of its bytes, or when either connection breaks. It holds
// one buffer for each direction, so a slow reader slows the sender down.
void relay(net::Stream& client, net::Stream& server);

}  // namespace quorate::migrate
