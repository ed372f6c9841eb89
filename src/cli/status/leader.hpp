#pragma once

// What servers say of themselves (four-letter words): which of several leads, by `srvr`, which every one answers.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "net/address.hpp"

namespace quorate::cli {

struct Leader {
  net::Address address;
  std::optional<std::uint64_t> number;  // None: its whitelist does not let `conf` tell.
};

// The answer to a four-letter word; empty: none within a second.
[[nodiscard]] std::string ask_word(const net::Address& server, const std::string& word);

// None: it does not answer, or its whitelist does not let `conf` tell.
[[nodiscard]] std::optional<std::uint64_t> ask_number(const net::Address& server);

// Each is given a second to answer. nullopt: none says so.
[[nodiscard]] std::optional<Leader> find_leader(const std::vector<net::Address>& servers);

}  // namespace quorate::cli
