#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "support/base/ids.hpp"

namespace quorate::replica {

// Detects a light writer, which is a session anywhere in the cluster that writes far less than the busy ones (S-210).
//
// Long write queues give the highest throughput, and do no harm while all writers are equally busy. For a light writer
// they only add latency. Every server applies every write, so all servers detect a light writer and shorten their
// queues together. Writes are counted by a hash of the session id, so a collision may hide a light writer for one
// period. The result affects only performance.
class WriterCensus {
 public:
  static constexpr std::int64_t period_ms = 250;

  // Counts a write with a weight of 1, plus 1 for each KiB of its request.
  void count(SessionId session, std::size_t bytes) {
    counts_[(static_cast<std::uint64_t>(raw(session)) * multiplier_) >> (64U - counter_bits)] +=
        static_cast<std::uint32_t>(1 + (bytes >> 10U));
    has_writes_ = true;
  }
  // Ends the period if it is over. Returns has_light_writer().
  bool tick(MonoTime now);
  // Becomes true after two consecutive periods with a light writer, and false after one second without any. While the
  // cluster has few writes, every writer counts as light, so that the queues are already short when a burst begins.
  [[nodiscard]] bool has_light_writer() const { return periods_left_ > 0; }

 private:
  static constexpr unsigned counter_bits = 12;

  enum class Load : std::uint8_t { none, low, even, uneven };

  [[nodiscard]] Load load() const;

  std::array<std::uint32_t, std::size_t{1} << counter_bits> counts_{};
  bool has_writes_ = false;
  // The hash multiplier. It changes every period, so that different sessions collide.
  std::uint64_t multiplier_ = 0x9E3779B97F4A7C15;
  MonoTime period_end_{};
  bool was_uneven_ = false;
  int periods_left_ = 0;
};

}  // namespace quorate::replica
