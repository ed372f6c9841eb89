#pragma once

#include <cstdint>

namespace quorate::history {

// The setting history.showRemovedTo: who may read values that were overwritten or deleted before the reader's session
// or HTTP request began (H-418).
enum class Audience : std::uint8_t {
  named,   // Operators, and the logins that an ACL or a grant names.
  local,   // Also callers on the server's machine.
  anyone,  // Everybody who passes the ACLs.
};

}  // namespace quorate::history
