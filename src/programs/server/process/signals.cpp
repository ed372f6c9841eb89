#include "programs/server/process/signals.hpp"

#include <atomic>
#include <csignal>

#include "programs/server/process/service_manager.hpp"

namespace quorate::server {

namespace {
std::atomic<std::uint64_t> hangups_taken{0};
}  // namespace

std::uint64_t hangup_count() {
  return hangups_taken.load();
}

bool Signals::take_stop() {
  while (const auto received = reader_.take()) {
    if (*received != SIGHUP) {
      notify_service_manager("STOPPING=1");
      return true;
    }
    ++hangups_taken;
  }
  return false;
}

}  // namespace quorate::server
