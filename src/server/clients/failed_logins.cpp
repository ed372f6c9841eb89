#include "server/clients/failed_logins.hpp"

#include <algorithm>

namespace quorate::server {

bool FailedLogins::admits(const std::string& address, MonoTime now) {
  const std::lock_guard lock(mutex_);
  const auto found = full_again_.find(address);
  return found == full_again_.end() || found->second <= after_ms(now, (burst - 1) * interval_ms);
}

void FailedLogins::note_failure(const std::string& address, MonoTime now) {
  const std::lock_guard lock(mutex_);
  if (full_again_.size() == addresses_max && !full_again_.contains(address)) {
    full_again_.erase(std::ranges::min_element(full_again_, {}, [](const auto& entry) { return entry.second; }));
  }
  MonoTime& full_again = full_again_[address];
  full_again = after_ms(std::max(full_again, now), interval_ms);
}

}  // namespace quorate::server
