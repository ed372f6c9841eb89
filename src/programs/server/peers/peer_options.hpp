#pragma once

// Builds the options for communicating with the other servers, including the answers about an import.

#include "programs/server/config/config.hpp"
#include "replicated_log/host/common/peer_options.hpp"

namespace quorate::server {

[[nodiscard]] host::PeerOptions peer_options(const Config& config);

}  // namespace quorate::server
