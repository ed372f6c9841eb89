#include "zookeeper/replica/front/requests/stranded_clients.hpp"

namespace quorate::replica {

bool StrandedClients::is_overdue(SessionId session, Zxid seen, std::int32_t timeout_ms, MonoTime now) {
  const std::pair key(session, seen);
  Record& record = records_.size() < records_max || records_.contains(key) ? records_[key] : shared_;
  if (record.ends <= now) {
    record.first = now;
  }
  record.ends = after_ms(now, timeout_ms + memory_ms);
  return after_ms(record.first, timeout_ms) <= now;
}

void StrandedClients::forget_old(MonoTime now) {
  if (now >= next_sweep_) {
    next_sweep_ = after_ms(now, 1000);
    std::erase_if(records_, [now](const auto& each) { return each.second.ends <= now; });
  }
}

}  // namespace quorate::replica
