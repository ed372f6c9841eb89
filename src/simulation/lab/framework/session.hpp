#pragma once

// A run that can be stepped, inspected, given faults and saved. `quorate lab run` and the playground use it.
//
// A step is one scenario command that takes no time, one event of the simulation, or one action of the user.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/commands.hpp"
#include "simulation/lab/framework/scenario.hpp"
#include "simulation/lab/framework/simulation.hpp"

namespace quorate::lab {

class Session {
 public:
  // A run that exceeds one of these limits ends with an error.
  static constexpr std::uint64_t steps_max = 20'000'000;
  static constexpr std::uint64_t requests_max = 100'000;
  static constexpr std::size_t in_flight_max = 200'000;

  // Checks the setup and the names of the commands, and starts the nodes. `protocol` must outlive the session.
  [[nodiscard]] static Result<std::unique_ptr<Session>> open(const Protocol& protocol, Scenario scenario,
                                                             Listeners listeners);

  // The following functions fail if the scenario has a mistake, such as an unknown node. The error names the line.

  // Plays the scenario to its end, or to the first violation unless the scenario expects one.
  Result<void> finish();
  // Takes the next step if it is due at or before `limit`. Otherwise moves the time to `limit` and returns false. The
  // simulation continues after the scenario's last line.
  Result<bool> step(Time limit = time_max);
  // Like step(), but at the end of the scenario it returns false and does not advance the time.
  Result<bool> step_in_scenario(Time limit);
  // Takes all steps up to this time.
  Result<void> advance_to(Time time);

  // Runs a command that takes no time, such as "crash 2" or "drop message 17", as the next step, and records it.
  // From here on the scenario's expectations are ignored, and its commands are skipped if they no longer apply. A
  // command that fails changes nothing.
  Result<void> act(std::string_view command);
  // A scenario file that repeats everything up to now exactly.
  [[nodiscard]] std::string save() const;

  [[nodiscard]] std::uint64_t position() const { return position_; }
  [[nodiscard]] Time now() const { return simulation().now(); }
  // The scenario has no more lines.
  [[nodiscard]] bool is_finished() const { return !wait_ && next_line_ == scenario_.lines.size(); }
  // The scenario is meant to go on after a violation.
  [[nodiscard]] bool expects_violation() const { return expects_violation_; }
  [[nodiscard]] const Scenario& scenario() const { return scenario_; }
  [[nodiscard]] const Simulation& simulation() const { return simulation_; }
  [[nodiscard]] Fields state(Id id) const { return simulation().state(id); }
  [[nodiscard]] Fields facts() const { return simulation().facts(); }
  // Returns everything that the playground draws, as one object (docs/internals/formats/trace.md).
  [[nodiscard]] Fields snapshot() const;
  [[nodiscard]] const Counters& counters() const { return simulation().recorder().counters(); }
  [[nodiscard]] const std::vector<StoryLine>& story() const { return simulation().recorder().story(); }
  [[nodiscard]] const std::vector<Violation>& violations() const { return simulation().recorder().violations(); }
  [[nodiscard]] std::size_t expectations_met() const { return expectations_met_; }
  // One sentence for each expectation that was not met.
  [[nodiscard]] const std::vector<std::string>& failures() const { return failures_; }

 private:
  // A `run`, `step` or `settle` that is under way.
  struct Wait {
    const Scenario::Line* line = nullptr;
    Time end = time_max;
    std::optional<std::uint64_t> events;  // For `step`, the number of events left.
    Words condition;                      // For `run until`, the condition to wait for.
    bool is_settle = false;
  };

  Session(const Protocol& protocol, Scenario scenario, Listeners listeners, bool is_violation_expected);
  Result<bool> take_step(Time limit, bool stops_at_end);
  Result<bool> run_event(Time limit);
  Result<void> update_wait();
  Result<void> end_wait_at_deadline();
  [[nodiscard]] Result<Wait> parse_wait(const Scenario::Line& line) const;
  Result<void> run_line(const Scenario::Line& line);
  Result<void> run_command(const Words& words);
  void note_failure(const Scenario::Line& line, const std::string& found);
  void add_elapsed(Scenario& journal) const;
  void add_to_journal(const Words& words);

  Scenario scenario_;
  bool expects_violation_;
  Simulation simulation_;
  Commands commands_;
  std::uint64_t position_ = 0;
  std::size_t next_line_ = 0;
  bool has_acted_ = false;  // An action of the user has changed the run.
  std::optional<Wait> wait_;
  bool is_drained_ = false;  // Every event up to the present time has run.
  std::size_t expectations_met_ = 0;
  std::vector<std::string> failures_;
  // The commands and waits so far, for save(). The other two hold the time of the last command, and the number of
  // events since then.
  Scenario journal_;
  Time journal_time_ = 0;
  std::uint64_t journal_events_ = 0;
};

}  // namespace quorate::lab
