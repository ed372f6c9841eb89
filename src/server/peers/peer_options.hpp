#pragma once

// Builds the options for communicating with the other servers, including the answers about an import.

#include "host/common/peer_options.hpp"
#include "server/config/config.hpp"

namespace quorate::server {

[[nodiscard]] host::PeerOptions peer_options(const Config& config);

}  // namespace quorate::server
