#pragma once

// What the log and the doctor say about a sequence counter that is going to wrap (S-240).

#include <cstddef>
#include <string>

#include "zookeeper/tree/common/high_counter.hpp"

namespace quorate::admin {

// Both return whole sentences. `count` is the number of znodes with high counters. The path appears only if it is
// visible.
[[nodiscard]] std::string counter_problem(const tree::HighCounter& counter, std::size_t count);
[[nodiscard]] std::string counter_remedy(const tree::HighCounter& counter);

}  // namespace quorate::admin
