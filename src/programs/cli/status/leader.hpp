#pragma once

// Finds the leader and the ids of servers with four-letter words. The leader is found by `srvr`, which is always
// allowed.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "programs/cli/connect/four_letter_word.hpp"
#include "zookeeper/client/load/channel.hpp"

namespace quorate::cli {

struct Leader {
  client::Destination server;
  std::optional<std::uint64_t> number;  // The leader's server id, if it reports one.
};

// Returns text with the server's id and admin port. Sends the four-letter word `conf`, and falls back to `clid` if that
// is refused. `clid` is always allowed, and reports both values in the same form as `conf`.
[[nodiscard]] std::string ask_identity(const client::Destination& server, std::string* tls_failure = nullptr);

// Returns the server's id, or nothing if the server does not answer or does not report it.
[[nodiscard]] std::optional<std::uint64_t> ask_number(const client::Destination& server);

// Asks the servers in turn, with a timeout of one second each. Returns nothing if none reports being the leader.
[[nodiscard]] std::optional<Leader> find_leader(const std::vector<client::Destination>& servers);

}  // namespace quorate::cli
