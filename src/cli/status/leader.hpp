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
  std::optional<std::uint64_t> number;  // None: its whitelist does not let `conf` tell.
};

// None: it does not answer, or its whitelist does not let `conf` tell.
[[nodiscard]] std::optional<std::uint64_t> ask_number(const client::Destination& server);

// Each is given a second to answer. nullopt: none says so.
[[nodiscard]] std::optional<Leader> find_leader(const std::vector<client::Destination>& servers);

}  // namespace quorate::cli
