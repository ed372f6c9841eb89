#pragma once

// ZooKeeper's servers, as its configuration text names them (zookeeper-files.md 7.8).

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "wire/zookeeper/server_line.hpp"

namespace quorate::migrate {

struct Ensemble {
  std::vector<wire::ServerLine> servers;  // Ascending by id.
  // With groups, weights or an oracle, a quorum may avoid any given majority (M-305).
  bool needs_all_voters = false;

  [[nodiscard]] const wire::ServerLine* find(std::uint64_t id) const;
  [[nodiscard]] std::vector<std::uint64_t> voters() const;  // Ascending.
  // Whether every quorum of ZooKeeper has one of these servers, which are distinct.
  [[nodiscard]] bool is_blocked_by(const std::vector<std::uint64_t>& stopped) const;
};

// One `key=value` on each line. Errors: invalid for a malformed server line, too many servers, or no voter.
Result<Ensemble> parse_ensemble(std::string_view text);

}  // namespace quorate::migrate
