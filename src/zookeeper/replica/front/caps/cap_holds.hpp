#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/replica/common/client_names.hpp"
#include "zookeeper/replica/front/caps/cap.hpp"

namespace quorate::replica {

// Records that a cap has delayed a client.
struct CapHold {
  enum class Kind : std::uint8_t { requests, new_sessions, http };

  Cap cap = {};
  Kind kind = Kind::requests;
  ClientNames client = {};
  SessionId session{};  // Only with Kind::requests.
  MonoTime at{};
};

// The clients that one server's caps have recently delayed, for display to the operator (S-219).
class CapHolds {
 public:
  static constexpr std::int64_t kept_ms = 10'000;
  static constexpr std::size_t holds_max = 50;
  // The limit on records per cap, so that one cap with many clients cannot fill the whole list.
  static constexpr std::size_t holds_of_a_cap_max = 16;

  // Records a delay. It replaces any earlier record for the same client and cap.
  void note(CapHold hold);
  // Returns the recent delays in the order in which they began.
  [[nodiscard]] std::vector<CapHold> recent(MonoTime now);

 private:
  void forget_old(MonoTime now);

  std::vector<CapHold> holds_;
};

}  // namespace quorate::replica
