#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "support/base/ids.hpp"
#include "zookeeper/replica/common/mailbox.hpp"
#include "zookeeper/replica/front/auth/identity.hpp"

namespace quorate::replica {

// The password logins that are delayed because too many logins from their address have failed. There is at most one for
// each connection slot.
class HeldLogins {
 public:
  struct Digest {
    std::int32_t xid = 0;
    VerifiedIdentity identity;
  };
  struct Login {
    ConnectionRef connection;
    MonoTime turn{};
    std::variant<Digest, SaslAnswer> outcome;
  };

  // Delays the login until `login.turn`. Replaces any login left by an earlier connection in the same slot.
  void hold(Login login);
  // Removes and returns the earliest login, if it is due.
  [[nodiscard]] std::optional<Login> take_due(MonoTime now);
  [[nodiscard]] std::optional<MonoTime> next_turn() const;
  [[nodiscard]] const std::map<std::uint32_t, Login>& by_slot() const { return by_slot_; }

 private:
  std::map<std::uint32_t, Login> by_slot_;
  std::set<std::pair<MonoTime, std::uint32_t>> turns_;
};

}  // namespace quorate::replica
