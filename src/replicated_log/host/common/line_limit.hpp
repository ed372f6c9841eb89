#pragma once

#include <cstdint>
#include <optional>

#include "support/base/ids.hpp"

namespace quorate::host {

// Limits one kind of log line to one per second, so that clients cannot fill the disk by provoking it (S-504).
class LineLimit {
 public:
  // Returns nothing if this line must be suppressed, and otherwise how many were suppressed since the last logged one.
  std::optional<std::uint64_t> admit(MonoTime now);

 private:
  MonoTime next_{};
  std::uint64_t unsaid_ = 0;
};

}  // namespace quorate::host
