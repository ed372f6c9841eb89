#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "base/ids.hpp"

namespace quorate::server {

// Limits how fast an address can guess passwords: a token bucket for each address that only failures draw from. Any
// thread may call it.
class FailedLogins {
 public:
  static constexpr std::int64_t burst = 50;
  static constexpr std::int64_t interval_ms = 200;    // After the burst, one failure in so long.
  static constexpr std::size_t addresses_max = 4096;  // Beyond it the address that has failed least is forgotten.

  [[nodiscard]] bool admits(const std::string& address, MonoTime now);
  void note_failure(const std::string& address, MonoTime now);

 private:
  std::mutex mutex_;
  std::map<std::string, MonoTime> full_again_;  // When an address will have its whole burst back.
};

}  // namespace quorate::server
