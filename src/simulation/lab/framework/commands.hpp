#pragma once

// The scenario commands that take no simulated time: faults, repairs, client operations and steering by hand. Scenario
// files, command-line flags, random faults and the playground all act through these. A command that fails has no
// effect.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/nemesis.hpp"
#include "simulation/lab/framework/simulation.hpp"

namespace quorate::lab {

// Checks the number of words against Command::arguments.
[[nodiscard]] Result<void> check_usage(const Command& command, const Words& words);
// Parses "1,2,5-9", a node's name, "leader" or "all". Returns the ids in ascending order.
[[nodiscard]] Result<std::vector<Id>> parse_nodes(const World& world, std::string_view word);

class Commands {
 public:
  explicit Commands(Simulation& simulation);

  // Checks what can be checked before the run: the command's name and the number of its arguments.
  [[nodiscard]] static Result<void> check(const Protocol& protocol, const Words& words);
  // Runs the command. If it succeeds, it is reported to the listener with this IssuedCommand::source.
  Result<void> issue(std::string_view source, const Words& words);
  // The first error of a command that `at` had scheduled.
  [[nodiscard]] const Result<void>& late_error() const { return late_error_; }

 private:
  struct Entry {
    std::string_view name;
    std::string_view arguments;
    Result<void> (Commands::*run)(const Words&);
  };
  [[nodiscard]] static const Entry* find(std::string_view name);
  Result<void> execute(const Words& words);

  Result<void> at(const Words& words);
  Result<void> say(const Words& words);
  Result<void> show(const Words& words);
  Result<void> request(const Words& words);
  Result<void> workload(const Words& words);
  Result<void> change_status(const Words& words);
  Result<void> clock(const Words& words);
  Result<void> partition(const Words& words);
  Result<void> cut(const Words& words);
  Result<void> heal(const Words& words);
  Result<void> hold(const Words& words);
  Result<void> release(const Words& words);
  Result<void> rate(const Words& words);
  Result<void> latency(const Words& words);
  Result<void> disk_latency(const Words& words);
  Result<void> steer(const Words& words);
  Result<void> sync(const Words& words);
  Result<void> timeout(const Words& words);
  Result<void> timers(const Words& words);
  Result<void> faults(const Words& words);
  Result<void> recover(const Words& words);
  Result<void> check_liveness(const Words& words);

  // Parses "A B [TYPE]", starting at words[from]. If those words are absent, the route covers all links.
  [[nodiscard]] Result<Route> parse_route(const Words& words, std::size_t from, bool is_both_ways) const;
  [[nodiscard]] std::string names_in(const std::string& word) const;
  void tell(Id id, std::string sentence);
  void schedule_operation(Time interval);
  void run_operation();

  Simulation& simulation_;
  Nemesis nemesis_;
  Prng workload_random_;
  std::uint64_t workload_round_ = 0;  // Changes with every `workload` command.
  std::uint64_t operations_ = 0;
  bool is_in_workload_ = false;
  Result<void> late_error_;
};

}  // namespace quorate::lab
