#include "zookeeper/replica/front/auth/held_logins.hpp"

namespace quorate::replica {

void HeldLogins::hold(Login login) {
  const std::uint32_t slot = login.connection.slot;
  if (const auto earlier = by_slot_.find(slot); earlier != by_slot_.end()) {
    turns_.erase({earlier->second.turn, slot});
  }
  turns_.emplace(login.turn, slot);
  by_slot_.insert_or_assign(slot, std::move(login));
}

std::optional<HeldLogins::Login> HeldLogins::take_due(MonoTime now) {
  if (turns_.empty() || turns_.begin()->first > now) {
    return std::nullopt;
  }
  const std::uint32_t slot = turns_.begin()->second;
  turns_.erase(turns_.begin());
  return std::move(by_slot_.extract(slot).mapped());
}

std::optional<MonoTime> HeldLogins::next_turn() const {
  return turns_.empty() ? std::nullopt : std::optional(turns_.begin()->first);
}

}  // namespace quorate::replica
