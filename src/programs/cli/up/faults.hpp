#pragma once

#include <span>

#include "programs/cli/up/member.hpp"

namespace quorate::cli::up {

// Causes the faults that need the servers' help: partitions, and the faults of one session (W-402).
class Faults {
 public:
  [[nodiscard]] static Result<Faults> create();

  // The descriptor that each server inherits.
  [[nodiscard]] int switches() const { return memory_.number(); }
  [[nodiscard]] bool is_cut_off(int server) const { return switches_->is_cut_off.at(static_cast<std::size_t>(server)); }
  // Returns null while there is no leader. A server that is paused or cut off does not count, whatever it believes.
  [[nodiscard]] Member* find_leader(std::span<Member> members) const;
  Outcome cut(int server, bool is_cut);
  // Carries out drop, expire or lose-reply. `has_begun` starts as false, and must be kept for each repeat of the order.
  Outcome disturb(const Order& order, std::span<Member> members, bool& has_begun);

 private:
  Faults(net::Descriptor memory, server::FaultSwitches* switches) : memory_(std::move(memory)), switches_(switches) {}

  Outcome lose_reply(std::int64_t session, Member& leader);

  net::Descriptor memory_;
  server::FaultSwitches* switches_;
};

}  // namespace quorate::cli::up
