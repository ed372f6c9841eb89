#pragma once

// Checks whether the members of a cluster hold the same state. All members record digests of their trees at the same
// zxids, and report them through the four-letter word `hash` (operations 2.10; R-906).

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "support/net/address.hpp"

namespace quorate::cli {

// Maps a zxid to the digest of the tree at that zxid.
using Digests = std::map<std::int64_t, std::int64_t>;

// Parses the answer to the four-letter word `hash`.
[[nodiscard]] Digests parse_digests(const std::string& answer);

struct Comparison {
  std::string text;       // The report to print, with one line for each server.
  bool is_shown = false;  // At least two servers have a digest at the same zxid, so they were compared.
  bool differs = false;
  bool is_too_early = false;  // Every server has answered, and at most one has a digest yet.
};
// `servers` maps each server id to its digests, or to nothing if the server did not answer.
[[nodiscard]] Comparison compare(const std::map<std::uint64_t, std::optional<Digests>>& servers);

}  // namespace quorate::cli
