#include "programs/cli/play/replay.hpp"

#include <memory>
#include <optional>
#include <utility>

#include "simulation/lab/framework/session.hpp"
#include "simulation/lab/shrink/shrink.hpp"
#include "support/base/generic/immovable.hpp"

namespace quorate::cli::play {
namespace {

// Runs the simulation for one request. It advances one step at a time and checks the limits after each, so that no
// scenario can exceed them.
class Replay : private Immovable {
 public:
  Result<void> run(const RunRequest& request, bool is_traced) {
    lab::Listeners listeners;
    if (is_traced) {
      listeners.trace = [this](std::string_view line) { record(line); };
    }
    auto opened = lab::Session::open(*request.protocol, request.scenario, std::move(listeners));
    if (!opened) {
      return std::unexpected(opened.error());
    }
    session_ = std::move(*opened);
    note_progress();
    for (const UserAction& action : request.actions) {
      if (auto done = act(action); !done) {
        return done;
      }
    }
    while (request.actions.empty() && step_in_scenario(run_time_max)) {
    }
    advance_to(request.until);
    if (stopped_.empty() && session_->now() >= run_time_max) {
      stopped_ = fmt::format("The playground ends a run after {}.", lab::format_duration(run_time_max));
    }
    return {};
  }

  [[nodiscard]] const lab::Session& session() const { return *session_; }
  [[nodiscard]] const std::string& trace() const { return trace_; }

  [[nodiscard]] lab::Fields summary() const {
    const lab::Scenario& scenario = session_->scenario();
    lab::Fields fields;
    fields.add("title", scenario.title).add("seed", std::to_string(scenario.setup.seed));
    fields.add("servers", scenario.setup.servers).add("us", session_->now()).add("stopped", stopped_);
    fields.add("expectations_met", session_->expectations_met()).add("expectations_failed", session_->failures());
    if (end_) {
      fields.add("end", *end_);
    }
    return fields;
  }

 private:
  void record(std::string_view line) {
    is_trace_full_ = is_trace_full_ || trace_.size() + line.size() >= trace_bytes_max;
    if (!is_trace_full_) {
      trace_ += line;
      trace_ += '\n';
    }
  }

  Result<void> act(const UserAction& action) {
    while (session_->position() < action.step && step(run_time_max)) {
    }
    const bool is_reached = session_->position() == action.step;
    advance_to(action.time);
    if (!stopped_.empty()) {
      return lab::invalid(fmt::format("`{}` comes after the end of the run. {}", action.command, stopped_));
    }
    if (!is_reached || session_->now() != action.time) {
      return lab::invalid(fmt::format("`{}` does not fit this run: its step and time disagree", action.command));
    }
    if (const auto done = session_->act(action.command); !done) {
      return lab::invalid(fmt::format("`{}`: {}", action.command, done.error().message));
    }
    note_progress();
    return {};
  }

  // Runs the steps up to `time`. If the clock already shows `time`, no further steps of that microsecond are run,
  // because the user may have paused between two of them.
  void advance_to(lab::Time time) {
    if (time > session_->now()) {
      while (step(time)) {
      }
    }
  }

  bool step(lab::Time limit) {
    return step_in_scenario(limit) || (stopped_.empty() && session_->is_finished() && note_step(session_->step(limit)));
  }

  bool step_in_scenario(lab::Time limit) {
    return stopped_.empty() && !session_->is_finished() && note_step(session_->step_in_scenario(limit));
  }

  bool note_step(const Result<bool>& stepped) {
    if (!stepped) {
      stopped_ = fmt::format("The scenario cannot go on: {}.", stepped.error().message);
      return false;
    }
    note_progress();
    return *stepped;
  }

  void note_progress() {
    if (!end_ && session_->is_finished()) {
      end_.emplace().add("step", session_->position()).add("us", session_->now());
    }
    if (!session_->violations().empty() && (session_->is_finished() || !session_->expects_violation())) {
      stopped_ = "The run ends here, because an invariant is violated.";
    } else if (is_trace_full_ || session_->position() >= run_steps_max) {
      stopped_ = fmt::format("The playground ends a run after {} steps or {} MiB of trace.", run_steps_max,
                             trace_bytes_max >> 20U);
    }
  }

  std::string trace_;
  bool is_trace_full_ = false;
  std::string stopped_;
  std::optional<lab::Fields> end_;
  std::unique_ptr<lab::Session> session_;
};

Result<std::string> answer_with_shrunk(lab::Fields answer, const lab::Protocol& protocol,
                                       const lab::Scenario& scenario) {
  // Half of the usual work keeps the answer within the time limit of a request.
  const auto shrunk = lab::shrink(protocol, scenario, lab::shrink_work_max / 2);
  if (!shrunk) {
    return std::unexpected(shrunk.error());
  }
  return answer.add("shrunk", shrunk->fields()).json();
}

Result<std::string> shrink_requested_run(const RunRequest& request) {
  const auto saved = save_run(request);
  const auto scenario = saved ? lab::parse_scenario(*saved) : std::unexpected(saved.error());
  if (!scenario) {
    return std::unexpected(scenario.error());
  }
  return answer_with_shrunk({}, *request.protocol, *scenario);
}

}  // namespace

Result<std::string> trace_run(const RunRequest& request) {
  Replay replay;
  if (const auto ran = replay.run(request, true); !ran) {
    return std::unexpected(ran.error());
  }
  return replay.summary().json() + "\n" + replay.trace();
}

Result<std::string> save_run(const RunRequest& request) {
  Replay replay;
  // Trace this replay too, so that the trace size limit stops it at the same step as the run that the user saw.
  if (const auto ran = replay.run(request, true); !ran) {
    return std::unexpected(ran.error());
  }
  std::string text = replay.session().save();
  if (text.size() > lab::scenario_bytes_max) {
    return lab::invalid(fmt::format("the run does not fit a scenario file of {} bytes", lab::scenario_bytes_max));
  }
  return text;
}

Result<std::string> search_violation(const RunRequest& request) {
  if (request.shrink == ShrinkTarget::this_run) {
    return shrink_requested_run(request);
  }
  RunRequest trial{.protocol = request.protocol, .scenario = request.scenario, .actions = {}, .until = 0};
  lab::Fields result;
  std::uint64_t seeds = 0;
  for (std::uint64_t steps = 0; seeds < search_seeds_max && steps < search_steps_max; ++trial.scenario.setup.seed) {
    Replay replay;
    if (const auto ran = replay.run(trial, false); !ran) {
      return std::unexpected(ran.error());
    }
    ++seeds;
    steps += replay.session().position();
    if (!replay.session().violations().empty()) {
      result.add("seed", std::to_string(trial.scenario.setup.seed));
      if (request.shrink == ShrinkTarget::found_run) {
        return answer_with_shrunk(result.add("seeds", seeds), *request.protocol, trial.scenario);
      }
      break;
    }
  }
  return result.add("seeds", seeds).json();
}

}  // namespace quorate::cli::play
