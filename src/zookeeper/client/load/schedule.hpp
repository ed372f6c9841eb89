#pragma once

// The intended start times of operations at a fixed rate, whether or not the server keeps up. Latency is measured from
// the intended start, so it includes the time lost to a stalled server, as it would for a real user. A closed loop
// stops sending during a stall and so hides it, which is known as coordinated omission.

#include <cstdint>

#include "support/base/ids.hpp"

namespace quorate::client::load {

class Schedule {
 public:
  // Operation number n (from 0) is meant to start n / rate after `start`, at connection n modulo `connections`.
  Schedule(MonoTime start, double operations_a_second, std::uint64_t connections);

  // The intended start of this connection's operation number `sequence` (from 0).
  [[nodiscard]] MonoTime intended(std::uint64_t connection, std::uint64_t sequence) const;
  // The number of operations, over all connections, that should have started by `now`.
  [[nodiscard]] std::uint64_t due_in_all(MonoTime now) const;
  [[nodiscard]] MonoTime intended_in_all(std::uint64_t number) const;

 private:
  MonoTime start_;
  double interval_us_;
  std::uint64_t connections_;
};

}  // namespace quorate::client::load
