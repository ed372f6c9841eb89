#pragma once

// Schedules and rate-limits the deletion of containers and expired TTL znodes (protocol 9). The tree finds the
// candidates, and checks each one again when its deletion is applied.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "support/base/ids.hpp"

namespace quorate::replica {

class ContainerCleaner {
 public:
  ContainerCleaner(std::int64_t check_interval_ms, std::size_t per_minute_max);

  // Returns how many deletions may be proposed now. One pass over the tree's candidates starts in each interval, and
  // continues over several calls until all have been examined.
  [[nodiscard]] std::size_t allowance(MonoTime now);
  // Reports that `count` deletions were proposed after examining `looked` of the `listed` candidates. Candidates that
  // were due but could not be proposed must not be counted in `looked`.
  void proposed(std::size_t count, std::size_t looked, std::size_t listed);
  // One proposed deletion has been applied, or has failed.
  void settled();

  // Returns when allowance() becomes positive, or nothing while deletions are in flight.
  [[nodiscard]] std::optional<MonoTime> next_look() const;
  [[nodiscard]] std::size_t in_flight() const { return in_flight_; }

 private:
  static constexpr std::size_t batch_max = 256;  // The limit per loop iteration (design chapter 7).

  std::int64_t interval_us_;
  std::size_t per_minute_max_;
  MonoTime next_pass_{};
  MonoTime minute_start_{};
  std::size_t used_in_minute_ = 0;
  std::size_t in_flight_ = 0;
  std::size_t left_to_look_ = 0;  // The candidates that this pass has yet to examine.
  bool started_ = false;
  bool pass_is_running_ = false;
  bool pass_is_new_ = false;  // The pass has not examined any candidate yet.
};

}  // namespace quorate::replica
