#pragma once

// Finds the client ports of the members that the user has not named.

#include <quorate/options.hpp>
#include <string_view>
#include <vector>

#include "zookeeper/client/load/channel.hpp"

namespace quorate::cli {

// Returns the members in `config`, the text of /zookeeper/config, that answer from here. A server line may lack the
// client port, and never has the TLS port, so the ports of `options.servers` are tried too. An address counts only if
// `clid` shows that member of the same cluster there, so that no login is ever sent to a stranger.
[[nodiscard]] std::vector<client::Destination> find_members(const zk::Options& options, std::string_view config);

}  // namespace quorate::cli
