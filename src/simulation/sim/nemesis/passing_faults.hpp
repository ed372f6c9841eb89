#pragma once

// PassingFaults makes intact files look damaged or missing for a while, on any number of servers (F-313). Then it
// removes the cause and restarts those servers, after which the cluster must need no operator. One such fault
// is under way at a time.

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "simulation/sim/nemesis/damage_guard.hpp"
#include "simulation/sim/plan/faults.hpp"

namespace quorate::sim {

class PassingFaults {
 public:
  // `halt` must end a server's process. The caller is responsible for restarting it.
  PassingFaults(const Surroundings& around, const std::vector<std::unique_ptr<Server>>& servers,
                const DamageGuard& guard, std::function<void(Server&)> halt)
      : around_(around), servers_(servers), guard_(guard), halt_(std::move(halt)) {}

  // Starts the fault. Returns false if no server was affected.
  bool begin(const Fault& fault, Prng& prng);
  void end();
  // Returns how many disk calls the fault `bad_call` has made fail.
  [[nodiscard]] std::uint64_t failed_calls() const { return failed_calls_; }

 private:
  void mount_volumes();

  Surroundings around_;
  const std::vector<std::unique_ptr<Server>>& servers_;
  const DamageGuard& guard_;
  std::function<void(Server&)> halt_;
  Fault::Kind kind_{};
  std::vector<Server*> struck_;
  std::uint64_t failed_calls_ = 0;
  // The number of leaders elected before the fault began, not counting a leader that was still in office.
  std::uint64_t leaders_ = 0;
};

}  // namespace quorate::sim
