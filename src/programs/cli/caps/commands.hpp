#pragma once

// quorate limit: sets, lists and removes caps, which are znodes below /zookeeper/config (S-215).

#include <cstdint>
#include <optional>
#include <string_view>

#include "programs/cli/connect/cluster_target.hpp"
#include "zookeeper/replica/front/caps/cap.hpp"

namespace quorate::cli::caps {

struct LimitOptions {
  ConnectionOptions connection;
  replica::Cap cap;  // The cap to set. `limit remove` uses only its scope and target.
  bool as_json = false;
};

// Parses a positive number of bytes with an optional suffix K, M or G (powers of 1024). Returns nothing if the text is
// malformed or the value exceeds cap_rate_max.
[[nodiscard]] std::optional<std::uint64_t> parse_byte_rate(std::string_view text);

// Each returns the exit code.
int run_set(const LimitOptions& options);
int run_list(const LimitOptions& options);
int run_remove(const LimitOptions& options);

}  // namespace quorate::cli::caps
