#pragma once

// The table of error codes (protocol 13).

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "zookeeper/tree/common/status.hpp"

namespace quorate::wire {

struct ErrorInfo {
  tree::Status status{};
  std::string_view name;     // "NoNode"
  std::string_view meaning;  // A human-readable description.
  bool sent_to_clients = false;
};

[[nodiscard]] std::span<const ErrorInfo> error_table();
[[nodiscard]] const ErrorInfo* find_error(tree::Status status);  // Null for an unknown number.
[[nodiscard]] std::string_view error_name(tree::Status status);
[[nodiscard]] std::string describe_error(std::int32_t error);  // "-101 NoNode"

}  // namespace quorate::wire
