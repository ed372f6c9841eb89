#include "programs/rsm/simulation/skewed_clocks.hpp"

#include <ctime>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

namespace quorate::rsm {
namespace {

constexpr time_t skewed_wall_seconds = 1'000'000'000;  // In 2001, long before the simulator's time.
constexpr time_t skew_of_others_seconds = 100'000'007;

thread_local bool are_clocks_skewed = false;

int read_clock(clockid_t clock, timespec* now) {
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, now));
  if (result == 0 && are_clocks_skewed) {
    const bool is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
    now->tv_sec = is_wall ? skewed_wall_seconds : now->tv_sec + skew_of_others_seconds;
  }
  return result;
}

}  // namespace

SkewedClocks::SkewedClocks() {
  are_clocks_skewed = true;
}

SkewedClocks::~SkewedClocks() {
  are_clocks_skewed = false;
}

}  // namespace quorate::rsm

// These functions override the C library's. They are weak symbols, so a program's own definitions take precedence.
extern "C" {

[[gnu::weak]] int clock_gettime(clockid_t clock, timespec* now) noexcept {
  return quorate::rsm::read_clock(clock, now);
}

[[gnu::weak]] int gettimeofday(timeval* now, void* zone) noexcept {
  const auto result = static_cast<int>(::syscall(SYS_gettimeofday, now, zone));
  if (result == 0 && quorate::rsm::are_clocks_skewed) {
    now->tv_sec = quorate::rsm::skewed_wall_seconds;
  }
  return result;
}

[[gnu::weak]] time_t time(time_t* into) noexcept {
  timespec now{};
  quorate::rsm::read_clock(CLOCK_REALTIME, &now);
  if (into != nullptr) {
    *into = now.tv_sec;
  }
  return now.tv_sec;
}
}
