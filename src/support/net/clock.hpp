#pragma once

// The system clocks. The modules below net, server and cli never read a clock, and get the time as an argument.

#include "support/base/ids.hpp"

namespace quorate::net {

[[nodiscard]] MonoTime monotonic_now();  // Microseconds since an arbitrary point. It never decreases.
[[nodiscard]] WallTime wall_now();       // Milliseconds since 1970.
// The processor time of the calling thread, without the time in which a busy machine runs other threads.
[[nodiscard]] std::int64_t thread_cpu_us();

}  // namespace quorate::net
