#pragma once

// Tests a StateMachine in a simulated cluster, through crashes, partitions, disk faults, slow and failing calls, and
// changes of members. The cluster runs the same log, storage and repair code as a Member, on the calling thread and
// without sockets. Only a state on disk has real files, in the system's temporary directory. Link with
// Quorate::rsm_simulate.

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <quorate/rsm/state_machine.hpp>
#include <random>
#include <string>
#include <utility>

namespace quorate::rsm {

// Draw everything from it, so that a seed replays its run.
using Random = std::mt19937_64;

// One run for each seed from `first` to `last`, both included. A run has ten simulated seconds of faults.
struct Seeds {
  std::uint64_t first = 1;
  std::uint64_t last = 100;
};

struct Report {
  bool passed = false;
  std::uint64_t seed = 0;      // The one that failed, if one did.
  std::string message{};       // What differed, with the seed and the fewest commands that show it. Empty if it passed.
  std::uint64_t runs = 0;      // This and the following count what was tried.
  std::uint64_t commands = 0;  // Committed.
  std::uint64_t faults = 0;
  std::uint64_t loads = 0;  // Snapshots that members loaded, at a restart or from the leader.

  explicit operator bool() const { return passed; }
};

// simulate() without the type of the state machine.
struct Subject {
  Factory make = nullptr;
  std::function<std::string(Random&)> next_command{};
  std::function<bool(const StateMachine&)> invariant{};
  std::function<std::string(const StateMachine&)> observe{};
  Maker maker{};  // It is used if `make` is null.
};
[[nodiscard]] Report simulate(Seeds seeds, const Subject& subject);

// Simulated clients write the commands that `next_command` makes. After each command, every member's reply, saved
// records and digest must equal those of an object that has applied the committed log and was never reloaded. So must
// those of an object that is saved and loaded before each command. Writes must be applied at most once, reads must be
// linearizable, and the cluster must recover when the faults end.
//
// `invariant` must hold for the empty state and after every command. `observe` describes what your reads can see, so
// that a field which affects no reply is compared too. Both are optional.
//
// A view from freeze() is saved after later commands, and must still give the earlier state. For three seeds of four,
// Command::time runs 100 to 1,000,000 times as fast as the simulation, so that leases of up to months run out.
//
// One of the objects sees clocks that are years off. For that, Quorate::rsm_simulate defines clock_gettime(),
// gettimeofday() and time() in the test program; they are unchanged outside of that object's apply(). All objects live
// in one process, so a static variable is found only if it makes them differ: one that is set once is not.
//
// It stops at the first failure, and prints Report::message to standard error. It takes at least a second, because it
// applies the first run's log once more at the end. Call it on one thread at a time.
//
// With a factory that takes a directory, records and files may differ between equal states. Only replies, digests and
// `observe` are compared then, so `observe` is required and should describe the whole state. Attached files must stay
// unchanged. The extra object is loaded before each of the first 32 commands, and then before every 16th.
template <std::derived_from<StateMachine> Machine, FactoryOf<Machine> Make>
[[nodiscard]] Report simulate(Make make, Seeds seeds, const std::function<std::string(Random&)>& next_command,
                              const std::function<bool(const Machine&)>& invariant = {},
                              const std::function<std::string(const Machine&)>& observe = {}) {
  Subject subject{.next_command = next_command, .maker = maker_of<Machine>(std::move(make))};
  if (invariant) {
    subject.invariant = [&](const StateMachine& state) { return invariant(static_cast<const Machine&>(state)); };
  }
  if (observe) {
    subject.observe = [&](const StateMachine& state) { return observe(static_cast<const Machine&>(state)); };
  }
  return simulate(seeds, subject);
}

// The same for a state machine with a default constructor.
template <std::derived_from<StateMachine> Machine>
[[nodiscard]] Report simulate(Seeds seeds, const std::function<std::string(Random&)>& next_command,
                              const std::function<bool(const Machine&)>& invariant = {},
                              const std::function<std::string(const Machine&)>& observe = {}) {
  return simulate<Machine>([] { return std::make_unique<Machine>(); }, seeds, next_command, invariant, observe);
}

}  // namespace quorate::rsm
