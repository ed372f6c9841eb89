#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "programs/server/process/event_lines.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/high_counter.hpp"

namespace quorate::server {

// Decides when the log warns of a sequence counter that is going to wrap (S-240): when it is first seen, when it
// becomes critical or wraps, and once an hour. It remembers only the counters of the last call.
class CounterLines {
 public:
  // Returns at most one line per call, so call it once a second. `count` counters are high, and `highest` lists the top
  // ones.
  std::optional<EventLine> next(std::span<const tree::HighCounter> highest, std::size_t count, MonoTime now);

 private:
  struct Warning {
    tree::HighCounter::Stage stage = tree::HighCounter::Stage::low;
    MonoTime at{};
  };
  std::map<std::string, Warning> warnings_;  // By path.
};

}  // namespace quorate::server
