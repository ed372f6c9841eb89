#pragma once

// Reads the CPU time and memory use of processes from /proc.

#include <cstdint>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::client::load {

struct ProcessUsage {
  std::int64_t cpu_us = 0;  // User plus system time, with a resolution of 10 ms.
  std::int64_t resident_bytes = 0;
};

// The sum over these processes. An error names the one that cannot be read.
Result<ProcessUsage> read_usage(const std::vector<int>& pids);

}  // namespace quorate::client::load
