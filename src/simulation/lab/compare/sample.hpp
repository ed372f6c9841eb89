#pragma once

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <vector>

namespace quorate::lab::compare {

// The values of one measurement, one for each seed. All statistics of an empty sample are 0.
class Sample {
 public:
  void add(double value) { values_.insert(std::ranges::upper_bound(values_, value), value); }

  [[nodiscard]] double mean() const {
    return values_.empty() ? 0
                           : std::accumulate(values_.begin(), values_.end(), 0.0) / static_cast<double>(values_.size());
  }
  // The 5th and the 95th percentile: at least nine tenths of the values lie between them.
  [[nodiscard]] double low() const { return values_.empty() ? 0 : values_[tail()]; }
  [[nodiscard]] double high() const { return values_.empty() ? 0 : values_[values_.size() - 1 - tail()]; }

 private:
  [[nodiscard]] std::size_t tail() const { return values_.size() / 20; }

  std::vector<double> values_;  // Ascending.
};

}  // namespace quorate::lab::compare
