#include "programs/server/process/fault_switches.hpp"

#include <algorithm>
#include <cerrno>
#include <sys/mman.h>

namespace quorate::server {

Result<FaultSwitches*> FaultSwitches::map(const net::Descriptor& memory) {
  void* const address = ::mmap(nullptr, sizeof(FaultSwitches), PROT_READ | PROT_WRITE, MAP_SHARED, memory.number(), 0);
  if (address == MAP_FAILED) {
    return std::unexpected(net::system_error("cannot share memory with the servers", errno));
  }
  return static_cast<FaultSwitches*>(address);
}

bool FaultSwitches::replace_session(std::int64_t from, std::int64_t to) {
  return std::ranges::any_of(losing_sessions, [from, to](std::atomic<std::int64_t>& slot) {
    std::int64_t expected = from;
    return slot.load(std::memory_order_relaxed) == from && slot.compare_exchange_strong(expected, to);
  });
}

}  // namespace quorate::server
