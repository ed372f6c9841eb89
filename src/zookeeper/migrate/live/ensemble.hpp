#pragma once

// The servers that are listed in ZooKeeper's configuration (zookeeper-files.md 7.8).

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "replicated_log/formats/server_line.hpp"
#include "support/base/result.hpp"

namespace quorate::migrate {

struct Ensemble {
  std::vector<formats::ServerLine> servers;  // Ascending by id.
  // Whether a switch must stop every voter. That is so with groups, weights or an oracle, where stopping a majority may
  // still leave a quorum (M-305).
  bool needs_all_voters = false;

  [[nodiscard]] const formats::ServerLine* find(std::uint64_t id) const;
  [[nodiscard]] std::vector<std::uint64_t> voters() const;  // Ascending.
  [[nodiscard]] std::string server_lines() const;           // In the form that parse_ensemble() takes.
  // Returns whether every ZooKeeper quorum includes one of the `stopped` servers, which must be distinct.
  [[nodiscard]] bool is_blocked_by(const std::vector<std::uint64_t>& stopped) const;
};

// Parses text with one `key=value` per line. Errors: invalid for a malformed server line, too many servers, or no
// voter.
Result<Ensemble> parse_ensemble(std::string_view text);

// Returns false if the line has only wildcard addresses. A server may list itself as 0.0.0.0 (M-109).
[[nodiscard]] bool has_address(const formats::ServerLine& line);
// Returns ZooKeeper's configuration text with wildcard addresses replaced by the real ones from `known`.
[[nodiscard]] std::string with_addresses(std::string_view text, const Ensemble& known);

}  // namespace quorate::migrate
