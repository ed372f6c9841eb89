#pragma once

// A new cluster holds ephemeral creates back, because a lost write may have granted a lock whose holder still works
// . One revoked session in the tree stands for all such holders. The hold therefore is replicated and stored
// like any session, and ends when that session expires or an operator ends it.

#include "zookeeper/tree/tree.hpp"

namespace quorate::replica {

inline constexpr SessionId lock_hold_session{0x686f'6c64};  // "hold" in ASCII.

// Returns null unless ephemeral creates have to wait.
[[nodiscard]] inline const tree::Session* find_lock_hold(const tree::Tree& tree) {
  const tree::Session* const session = tree.sessions().find(lock_hold_session);
  return session != nullptr && session->is_revoked() ? session : nullptr;
}

}  // namespace quorate::replica
