#pragma once

// quorate limit: sets, lists and removes caps, which are znodes below /zookeeper/config (S-215).

#include <cstdint>
#include <optional>
#include <string_view>

#include "cli/connect/cluster_target.hpp"
#include "replica/front/caps/cap.hpp"

namespace quorate::cli::caps {

struct LimitOptions {
  ConnectionOptions connection;
  replica::Cap cap;  // Of set; remove uses only its scope and target.
  bool as_json = false;
};

// A positive number of bytes, optionally followed by K, M or G for a power of 1024. nullopt if it exceeds cap_rate_max.
[[nodiscard]] std::optional<std::uint64_t> parse_byte_rate(std::string_view text);

// Each returns the exit code.
int run_set(const LimitOptions& options);
int run_list(const LimitOptions& options);
int run_remove(const LimitOptions& options);

}  // namespace quorate::cli::caps
