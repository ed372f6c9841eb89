#pragma once

// What the configuration and an import mean for the host's dealings with the other servers.

#include "host/common/peer_options.hpp"
#include "server/config/config.hpp"

namespace quorate::server {

[[nodiscard]] host::PeerOptions peer_options(const Config& config);

}  // namespace quorate::server
