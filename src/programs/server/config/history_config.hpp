#pragma once

// The settings history.* (docs/history.md).

#include <cstdint>
#include <string>
#include <vector>

#include "zookeeper/history/disclosure/audience.hpp"

namespace quorate::server {

class GivenValues;
struct Finding;

struct HistoryConfig {
  bool is_enabled = true;
  std::int64_t age_ms_max = 86'400'000;
  std::uint64_t bytes_max = 1U << 30;
  std::vector<std::string> excluded;
  history::Audience shows_removed_to = history::Audience::local;
};

// A value that cannot be read is an error in `findings`.
HistoryConfig read_history_config(const GivenValues& values, std::vector<Finding>& findings);

}  // namespace quorate::server
