#pragma once

// What servers say of themselves (four-letter words): which of several leads, by `srvr`, which every one answers.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/connect/four_letter_word.hpp"
#include "client/load/channel.hpp"

namespace quorate::cli {

struct Leader {
  client::Destination server;
  std::optional<std::uint64_t> number;  // None: it does not tell.
};

// The answer to `conf`. If that is refused, that to `clid`, which every whitelist allows, and which since 0.4.0 has the
// same lines for the server's id and its admin port.
[[nodiscard]] std::string ask_identity(const client::Destination& server, std::string* tls_failure = nullptr);

// None: it does not answer, or does not tell.
[[nodiscard]] std::optional<std::uint64_t> ask_number(const client::Destination& server);

// Each is given a second to answer. nullopt: none says so.
[[nodiscard]] std::optional<Leader> find_leader(const std::vector<client::Destination>& servers);

}  // namespace quorate::cli
