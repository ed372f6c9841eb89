#include "zookeeper/replica/front/caps/cap_holds.hpp"

#include <utility>

namespace quorate::replica {

void CapHolds::note(CapHold hold) {
  forget_old(hold.at);
  std::size_t of_this_cap = 0;
  for (CapHold& known : holds_) {
    if (known.cap.scope != hold.cap.scope || known.cap.target != hold.cap.target) {
      continue;
    }
    if (known.kind == hold.kind && known.session == hold.session && known.client.ip == hold.client.ip &&
        known.client.identities == hold.client.identities) {
      known = std::move(hold);
      return;
    }
    ++of_this_cap;
  }
  if (of_this_cap < holds_of_a_cap_max && holds_.size() < holds_max) {
    holds_.push_back(std::move(hold));
  }
}

std::vector<CapHold> CapHolds::recent(MonoTime now) {
  forget_old(now);
  return holds_;
}

void CapHolds::forget_old(MonoTime now) {
  std::erase_if(holds_, [now](const CapHold& hold) { return after_ms(hold.at, kept_ms) < now; });
}

}  // namespace quorate::replica
