#pragma once

// Turns a user's Options into those of the host and the node, and refuses what makes no sense.

#include <quorate/rsm/member.hpp>
#include <string>

#include "host/common/peer_options.hpp"
#include "host/disk/storage_options.hpp"
#include "host/startup/start_options.hpp"
#include "node/common/node_types.hpp"
#include "node/common/server_list.hpp"

namespace quorate::rsm {

struct Settings {
  std::string application;
  host::StartOptions start;
  host::PeerOptions peers;
  host::StorageOptions storage;
  node::NodeConfig node;  // Without the identity, which the directory holds.
};

// Errors: invalid.
[[nodiscard]] Result<Settings> settings_of(const Options& options);
[[nodiscard]] Result<node::ServerList> lines_of(const Members& members);
[[nodiscard]] Members members_of(const node::ServerList& lines);

}  // namespace quorate::rsm
