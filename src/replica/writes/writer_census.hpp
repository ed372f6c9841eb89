#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/ids.hpp"

namespace quorate::replica {

// Finds out whether some session writes far less than the busy ones, wherever in the cluster it is connected (S-210).
//
// Long queues of writes give the highest throughput, and cost nothing while every writer fills them. A light writer
// only waits in them. Every server applies every write, so all servers find the same and shorten their queues together.
// Sessions share counters by hash, which may hide a light writer for a period. No outcome depends on the finding.
class WriterCensus {
 public:
  static constexpr std::int64_t period_ms = 250;

  // A write counts once more for each KiB of its request.
  void count(SessionId session, std::size_t bytes) {
    counts_[(static_cast<std::uint64_t>(raw(session)) * multiplier_) >> (64U - counter_bits)] +=
        static_cast<std::uint32_t>(1 + (bytes >> 10U));
    has_writes_ = true;
  }
  // Ends the period if it is over. Returns has_light_writer().
  bool tick(MonoTime now);
  // True from the second period in a row with a light writer, until a second has passed without one. While the
  // cluster has few writes, every writer counts as light, so that a burst finds the queues short from its start.
  [[nodiscard]] bool has_light_writer() const { return periods_left_ > 0; }

 private:
  static constexpr unsigned counter_bits = 12;

  enum class Load : std::uint8_t { none, low, even, uneven };

  [[nodiscard]] Load load() const;

  std::array<std::uint32_t, std::size_t{1} << counter_bits> counts_{};
  bool has_writes_ = false;
  std::uint64_t multiplier_ = 0x9E3779B97F4A7C15;  // It changes with each period, and with it who shares a counter.
  MonoTime period_end_{};
  bool was_uneven_ = false;
  int periods_left_ = 0;
};

}  // namespace quorate::replica
