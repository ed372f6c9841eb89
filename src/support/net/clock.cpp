#include "support/net/clock.hpp"

#include <chrono>
#include <ctime>

namespace quorate::net {

namespace {

std::int64_t read_clock_us(clockid_t clock) {
  timespec now{};
  (void)::clock_gettime(clock, &now);
  return std::int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1000;
}

}  // namespace

MonoTime monotonic_now() {
  // Unlike the steady clock, this one keeps running while the machine is suspended, just as sessions and leases keep
  // expiring on other machines.
  return MonoTime{read_clock_us(CLOCK_BOOTTIME)};
}

std::int64_t thread_cpu_us() {
  return read_clock_us(CLOCK_THREAD_CPUTIME_ID);
}

WallTime wall_now() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return WallTime{std::chrono::duration_cast<std::chrono::milliseconds>(now).count()};
}

}  // namespace quorate::net
