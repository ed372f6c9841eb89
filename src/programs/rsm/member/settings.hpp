#pragma once

// Validates a user's Options, and converts them to the settings of the host and the node.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <quorate/rsm/member.hpp>
#include <string>

#include "replicated_log/host/common/peer_options.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/host/startup/start_options.hpp"
#include "replicated_log/node/common/node_types.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "support/net/address.hpp"

namespace quorate::rsm {

inline constexpr std::size_t members_max = 7;
inline constexpr std::chrono::hours timeout_max{24 * 365};  // A longer one would overflow the clock.

struct Settings {
  std::string application;
  host::StartOptions start;
  host::PeerOptions peers;
  host::StorageOptions storage;
  node::NodeConfig node;  // Lacks the identity, which is read from the data directory.
  std::optional<net::HostPort> listen_address;
  std::size_t queued_bytes_max = 0;
  std::int64_t stall_us = 0;
  std::function<void(const Status&)> on_status;
};

// These two fail with Code::invalid if their input is not valid.
[[nodiscard]] Result<Settings> settings_of(const Options& options);
[[nodiscard]] Result<node::ServerList> lines_of(const Members& members, std::size_t count_max = members_max);
[[nodiscard]] Members members_of(const node::ServerList& lines);

}  // namespace quorate::rsm
