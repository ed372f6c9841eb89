#pragma once

// Records a run's story (its narration in sentences), trace (docs/internals/formats/trace.md), counters and violations.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "simulation/lab/framework/node.hpp"
#include "simulation/sim/kernel/scheduler.hpp"

namespace quorate::lab {

// A command that has run, or one that imitates a random fault of the network.
struct IssuedCommand {
  Time time = 0;
  // The name of the command that caused this one, such as "faults", "workload" or "loss". It is empty for a line of the
  // scenario and for an action of the user.
  std::string source;
  Words words;
};

// Selects the outputs of a run. Only those are formatted, and the selection never changes the run itself.
struct Listeners {
  bool wants_story = false;
  bool wants_messages = false;                       // The story also names each message that arrives or is lost.
  std::function<void(std::string_view line)> trace;  // Called with each trace line, without the newline.
  std::function<void(IssuedCommand)> command = nullptr;
};

struct StoryLine {
  enum class Kind : std::uint8_t {
    event,      // An event that a node or a checker reports.
    detail,     // A routine event.
    fault,      // A fault, a repair or another command.
    narration,  // A scenario's `say`.
    picture,    // One row of a scenario's `show`.
    violation,
  };
  Time time = 0;
  Kind kind = Kind::event;
  std::string text;
};

struct Violation {
  std::string invariant;
  std::string details;
  Time time = 0;
  std::uint64_t step = 0;
};

struct Counters {
  std::uint64_t messages = 0;  // Sent to other nodes, whether or not they arrived.
  std::uint64_t bytes = 0;
  std::uint64_t lost = 0;
  std::map<std::string_view, std::uint64_t> by_type;
  std::uint64_t disk_writes = 0;
  std::uint64_t requests = 0;
  std::uint64_t commits = 0;   // Writes that were acknowledged to their clients.
  std::uint64_t reads = 0;     // Reads that were answered.
  std::uint64_t refusals = 0;  // Requests that failed.
  std::vector<Time> commit_latencies;
  // The time from each crash, pause or partition to the first commit of a write that began after it.
  std::vector<Time> recoveries;
  std::map<std::string, std::int64_t, std::less<>> own;  // The protocol's own counters. See World::count().
};

class Recorder {
 public:
  static constexpr std::size_t story_lines_max = 200'000;

  Recorder(const sim::Scheduler& scheduler, Listeners listeners)
      : scheduler_(scheduler), listeners_(std::move(listeners)) {}

  [[nodiscard]] bool is_tracing() const { return listeners_.trace != nullptr; }
  [[nodiscard]] bool is_narrating() const { return listeners_.wants_story || is_tracing(); }
  [[nodiscard]] bool wants_messages() const { return listeners_.wants_messages; }
  [[nodiscard]] bool wants_commands() const { return listeners_.command != nullptr; }

  // The number of the current step, which trace lines and violations carry.
  void set_step(std::uint64_t step) { step_ = step; }
  [[nodiscard]] std::uint64_t step() const { return step_; }
  void trace(Id node, std::string_view event, const Fields& fields = {}) const;
  void tell(StoryLine::Kind kind, Id node, std::string text);
  void violate(std::string_view invariant, std::string details);
  // Tells the listener of a command that takes effect after `delay`.
  void note_command(std::string_view source, const Words& words, Time delay = 0) const;

  // Notes that this step's command has found nothing to act on. `reason` is a clause, and must be a string literal.
  void note_unmatched(std::string_view reason) { unmatched_[step_] = reason; }
  // Withdraws that note, for example when a cut link loses its first message.
  void note_matched(std::uint64_t step) { unmatched_.erase(step); }
  // Why each unmatched command had no effect, keyed by its step.
  [[nodiscard]] const std::map<std::uint64_t, std::string_view>& unmatched() const { return unmatched_; }

  void note_liveness_check(std::string_view invariant);
  // Invalidates an earlier liveness check. Call it for commands that change a node without reporting a fault.
  void note_disturbance() { is_liveness_checked_ = false; }
  // Liveness was checked, and no fault, request or other disturbance has come since.
  [[nodiscard]] bool is_liveness_checked() const { return is_liveness_checked_; }

  // Returns the request's id.
  std::uint64_t begin_request(bool is_read);
  // Returns false if the request has already ended.
  bool end_request(std::uint64_t id, bool is_ok);
  // Starts measuring a recovery.
  void note_fault();

  [[nodiscard]] Counters& counters() { return counters_; }
  [[nodiscard]] const Counters& counters() const { return counters_; }
  [[nodiscard]] const std::vector<StoryLine>& story() const { return story_; }
  [[nodiscard]] const std::vector<Violation>& violations() const { return violations_; }

 private:
  struct Operation {
    Time start = 0;
    bool is_read = false;
    bool has_ended = false;
  };

  [[nodiscard]] Time now() const { return raw(scheduler_.now()); }

  const sim::Scheduler& scheduler_;
  Listeners listeners_;
  std::uint64_t step_ = 0;
  Counters counters_;
  std::vector<StoryLine> story_;
  std::vector<Violation> violations_;
  std::map<std::uint64_t, std::string_view> unmatched_;
  bool is_liveness_checked_ = false;
  std::vector<Operation> operations_;  // Indexed by request id - 1.
  std::vector<Time> open_faults_;      // The times of the faults not yet recovered from, ascending.
};

}  // namespace quorate::lab
