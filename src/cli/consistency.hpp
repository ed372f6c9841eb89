#pragma once

// Whether the members of a cluster hold the same state, as they say it themselves: each keeps digests of its tree at
// the same zxids (`hash`, operations 2.10; R-906).

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "net/address.hpp"

namespace quorate::cli {

// By zxid.
using Digests = std::map<std::int64_t, std::int64_t>;

// What `hash` answers.
[[nodiscard]] Digests parse_digests(const std::string& answer);

struct Comparison {
  std::string text;       // For people, a line for each server.
  bool is_shown = false;  // Two servers at least have a digest at one zxid.
  bool differs = false;
  bool is_too_early = false;  // Every server has answered, and at most one has a digest yet.
};
// By number of the server; whoever did not answer has none.
[[nodiscard]] Comparison compare(const std::map<std::uint64_t, std::optional<Digests>>& servers);

}  // namespace quorate::cli
