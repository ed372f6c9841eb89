#pragma once

// Formats the results of `quorate bench` as a table, or as JSON with sorted keys.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "support/base/json_writer.hpp"
#include "zookeeper/client/load/fleet.hpp"
#include "zookeeper/client/load/mix_load.hpp"
#include "zookeeper/client/load/process_usage.hpp"
#include "zookeeper/client/load/watch_load.hpp"

namespace quorate::cli {

// The results of one measurement window.
struct Measured {
  client::load::LoadResult load;
  double seconds = 0.0;
  std::int64_t client_cpu_us = 0;  // Summed over all threads.
  double client_busy = 0.0;        // The CPU utilization of the busiest thread, from 0 to 1.
  std::optional<client::load::ProcessUsage> server_before;
  std::optional<client::load::ProcessUsage> server_after;
  std::uint64_t behind = 0;  // With --rate: operations that were due but never started.
  client::load::Losses losses;

  void merge(const Measured& other);
  [[nodiscard]] std::optional<double> server_busy() const;  // The average number of cores that the servers used.
  // Whether the load generator was the bottleneck: one of its threads was saturated and the servers were not.
  [[nodiscard]] bool is_bounded_by_client() const;
};

[[nodiscard]] std::string describe(const Measured& measured);
[[nodiscard]] JsonWriter to_json(const Measured& measured);

[[nodiscard]] std::string describe(const client::load::WatchResult& result, std::size_t watchers);
[[nodiscard]] JsonWriter to_json(const client::load::WatchResult& result);

// Formats a duration with three significant digits, such as "1.23 ms" or "45 us".
[[nodiscard]] std::string describe_us(std::uint64_t microseconds);

}  // namespace quorate::cli
