#pragma once

// A latency histogram of fixed size. A bucket is at most 1/32 as wide as its values, so percentiles are accurate to 3
// per cent. Counts are exact.

#include <array>
#include <cstddef>
#include <cstdint>

namespace quorate {

class Histogram {
 public:
  void record(std::uint64_t value);
  void merge(const Histogram& other);
  // Removes the values of `earlier`, an older copy of this histogram. The minimum and the maximum stay as they are.
  void subtract(const Histogram& earlier);
  void reset();

  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] std::uint64_t sum() const { return sum_; }
  [[nodiscard]] std::uint64_t minimum() const { return count_ == 0 ? 0 : minimum_; }
  [[nodiscard]] std::uint64_t maximum() const { return maximum_; }
  // Returns the upper bound of the bucket that holds the quantile `share` (0 to 1), but at most maximum(). Returns 0 if
  // the histogram is empty.
  [[nodiscard]] std::uint64_t percentile(double share) const;
  // How many values lie in the bucket of `value` and below.
  [[nodiscard]] std::uint64_t count_up_to(std::uint64_t value) const;

 private:
  static constexpr std::size_t sub_bits = 5;
  static constexpr std::size_t buckets = (64 - sub_bits + 1) << sub_bits;

  static std::size_t bucket_of(std::uint64_t value);
  static std::uint64_t upper_bound_of(std::size_t bucket);

  std::array<std::uint64_t, buckets> counts_{};
  std::uint64_t count_ = 0;
  std::uint64_t sum_ = 0;
  std::uint64_t minimum_ = UINT64_MAX;
  std::uint64_t maximum_ = 0;
};

}  // namespace quorate
