#include "simulation/lab/framework/session.hpp"

#include <algorithm>
#include <utility>

#include "simulation/lab/framework/expectation.hpp"

namespace quorate::lab {
namespace {

constexpr Time usual_wait = seconds(60);  // The default time limit of `run until` and `settle`.

std::string place_of(const Scenario::Line& line) {
  return fmt::format("{}`{}`", line.number == 0 ? "" : fmt::format("line {}: ", line.number), join(line.words));
}

std::unexpected<Error> error_in(const Scenario::Line& line, const Error& error) {
  return invalid(fmt::format("{}: {}", place_of(line), error.message));
}

}  // namespace

Session::Session(const Protocol& protocol, Scenario scenario, Listeners listeners, bool is_violation_expected)
    : scenario_(std::move(scenario)),
      expects_violation_(is_violation_expected),
      simulation_(protocol, scenario_.setup, std::move(listeners),
                  [this](std::string_view source, std::string_view command) {
                    return commands_.issue(source, split_words(command));
                  }),
      commands_(simulation_) {}

Result<std::unique_ptr<Session>> Session::open(const Protocol& protocol, Scenario scenario, Listeners listeners) {
  if (!scenario.protocol.empty() && scenario.protocol != protocol.name) {
    return invalid(fmt::format("the scenario is for the protocol {}, not for {}", scenario.protocol, protocol.name));
  }
  auto setup = complete_setup(protocol, scenario.setup);
  if (!setup) {
    return std::unexpected(setup.error());
  }
  scenario.protocol = protocol.name;
  scenario.setup = std::move(*setup);
  bool is_violation_expected = false;
  for (const Scenario::Line& line : scenario.lines) {
    const Words& words = line.words;
    if (words[0] == "expect" || is_wait(words)) {
      const auto has = [&words](std::string_view word) { return std::ranges::find(words, word) != words.end(); };
      listeners.wants_story = listeners.wants_story || has("story");
      is_violation_expected = is_violation_expected || (has("violation") && !has("story"));
    } else if (const auto checked = Commands::check(protocol, words); !checked) {
      return error_in(line, checked.error());
    }
  }
  std::unique_ptr<Session> session(
      new Session(protocol, std::move(scenario), std::move(listeners), is_violation_expected));
  const Result<void> started = session->simulation_.start();
  if (const auto begun = started ? session->update_wait() : started; !begun) {
    return std::unexpected(begun.error());
  }
  return session;
}

Result<void> Session::finish() {
  while (!is_finished() && (expects_violation_ || violations().empty())) {
    const auto stepped = take_step(time_max, true);
    if (!stepped) {
      return std::unexpected(stepped.error());
    }
  }
  return {};
}

Result<bool> Session::step(Time limit) {
  return take_step(std::clamp(limit, now(), time_max), false);
}

Result<bool> Session::step_in_scenario(Time limit) {
  return take_step(std::clamp(limit, now(), time_max), true);
}

Result<void> Session::advance_to(Time time) {
  while (time >= now()) {
    const auto stepped = step(time);
    if (!stepped || !*stepped) {
      return stepped ? Result<void>() : std::unexpected(stepped.error());
    }
  }
  return {};
}

Result<void> Session::act(std::string_view command) {
  const auto parsed = parse_scenario(command);
  if (!parsed || parsed->lines.size() != 1 || command.contains('\n')) {
    return invalid("an action is one line of text with one command");
  }
  if (auto done = run_command(parsed->lines[0].words); !done) {
    return done;
  }
  has_acted_ = true;
  ++position_;
  return update_wait();
}

Result<bool> Session::take_step(Time limit, bool stops_at_end) {
  if (position() >= steps_max || counters().requests > requests_max ||
      simulation().network().in_flight().size() > in_flight_max) {
    return invalid(fmt::format("the run is too large: the limits are {} steps, {} requests and {} messages in flight",
                               steps_max, requests_max, in_flight_max));
  }
  while (wait_) {
    const Time end = wait_->end;
    auto stepped = run_event(std::min(end, limit));
    if (!stepped || *stepped || (limit < end && now() == limit)) {
      return stepped;
    }
    if (const auto ended = end_wait_at_deadline(); !ended) {
      return std::unexpected(ended.error());
    }
  }
  if (is_finished()) {
    return stops_at_end ? Result<bool>(false) : run_event(limit);
  }
  const auto ran = run_line(scenario_.lines[next_line_++]);
  ++position_;
  if (!ran) {
    return std::unexpected(ran.error());
  }
  if (const auto updated = update_wait(); !updated) {
    return std::unexpected(updated.error());
  }
  return true;
}

Result<bool> Session::run_event(Time limit) {
  simulation_.recorder().set_step(position_ + 1);
  is_drained_ = !simulation_.step(limit);
  if (is_drained_) {
    return false;
  }
  ++position_;
  ++journal_events_;
  if (wait_ && wait_->events) {
    --*wait_->events;
  }
  const auto done = commands_.late_error() || has_acted_ ? update_wait() : commands_.late_error();
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

// Ends the wait if its condition holds, and begins the waits that follow it.
Result<void> Session::update_wait() {
  while (true) {
    if (wait_) {
      bool is_over = wait_->events == 0 || (wait_->is_settle && simulation().is_settled());
      if (!wait_->condition.empty()) {
        const auto found = evaluate(simulation(), wait_->condition);
        if (!found) {
          return error_in(*wait_->line, found.error());
        }
        is_over = found->empty();
      }
      if (!is_over) {
        return {};
      }
      wait_.reset();
    }
    if (is_finished() || !is_wait(scenario_.lines[next_line_].words)) {
      return {};
    }
    const Scenario::Line& line = scenario_.lines[next_line_++];
    auto parsed = parse_wait(line);
    if (!parsed) {
      return error_in(line, parsed.error());
    }
    wait_ = std::move(*parsed);
  }
}

Result<void> Session::end_wait_at_deadline() {
  const Wait wait = std::exchange(wait_, std::nullopt).value_or(Wait{});
  if (!wait.condition.empty()) {
    const std::string found = evaluate(simulation(), wait.condition).value_or("");
    if (!found.empty()) {
      note_failure(*wait.line, found);
    }
  } else if (wait.is_settle && !simulation().is_settled()) {
    note_failure(*wait.line, "messages are still in flight");
  }
  return update_wait();
}

Result<Session::Wait> Session::parse_wait(const Scenario::Line& line) const {
  Words words = line.words;
  Wait wait;
  wait.line = &line;
  Result<Time> length = usual_wait;
  if (words[0] == "step" && words.size() <= 2) {
    const auto count = parse_in_range(words.size() == 2 ? words[1] : "1", 1, steps_max);
    if (!count) {
      return std::unexpected(count.error());
    }
    wait.events = static_cast<std::uint64_t>(*count);
    return wait;
  }
  if (words[0] == "settle" && words.size() == 1) {
    wait.is_settle = true;
  } else if (words[0] == "run" && words.size() > 2 && words[1] == "until") {
    if (words.size() > 4 && words[words.size() - 2] == "within") {
      length = parse_duration(words.back());
      words.resize(words.size() - 2);
    }
    wait.condition.assign(words.begin() + 2, words.end());
  } else if (words[0] == "run" && words.size() == 2) {
    length = parse_duration(words[1]);
    if (length && now() + *length > time_max) {
      return invalid(fmt::format("a run lasts at most {}", format_duration(time_max)));
    }
  } else {
    return invalid("usage: run DURATION, run until CONDITION [within DURATION], step [COUNT] or settle");
  }
  if (!length) {
    return std::unexpected(length.error());
  }
  wait.end = std::min(now() + *length, time_max);
  return wait;
}

Result<void> Session::run_line(const Scenario::Line& line) {
  if (line.words[0] != "expect") {
    const auto done = run_command(line.words);
    if (!done && has_acted_) {
      simulation_.say("`{}` is skipped: {}.", join(line.words), done.error().message);
    } else if (!done) {
      return error_in(line, done.error());
    }
    return {};
  }
  const auto found = evaluate(simulation(), Words(line.words.begin() + 1, line.words.end()));
  if (!found) {
    return error_in(line, found.error());
  }
  if (!found->empty()) {
    note_failure(line, *found);
  } else if (!has_acted_) {
    ++expectations_met_;
    add_to_journal(line.words);
  }
  return {};
}

Result<void> Session::run_command(const Words& words) {
  Recorder& recorder = simulation_.recorder();
  recorder.set_step(position() + 1);
  auto done = commands_.issue({}, words);
  if (done) {
    if (recorder.is_tracing()) {
      recorder.trace(0, "command", Fields().add("words", join(words)));
    }
    add_to_journal(words);
    is_drained_ = false;
  }
  return done;
}

void Session::note_failure(const Scenario::Line& line, const std::string& found) {
  if (!has_acted_) {
    failures_.push_back(fmt::format("{}: {}", place_of(line), found));
  }
}

// Records the wait since the last command. `run DURATION` is easier to read, but only `step COUNT` can stop between two
// events of the same microsecond.
void Session::add_elapsed(Scenario& journal) const {
  if (is_drained_ && (now() > journal_time_ || journal_events_ > 0)) {
    journal.add("run " + format_duration(now() - journal_time_));
  } else if (journal_events_ > 0) {
    journal.add(fmt::format("step {}", journal_events_));
  }
}

void Session::add_to_journal(const Words& words) {
  add_elapsed(journal_);
  journal_.lines.push_back(Scenario::Line{.number = 0, .words = words});
  journal_time_ = now();
  journal_events_ = 0;
}

std::string Session::save() const {
  Scenario saved = journal_;
  saved.title = scenario_.title;
  saved.protocol = scenario_.protocol;
  saved.setup = scenario_.setup;
  add_elapsed(saved);
  for (const Violation& violation : violations()) {
    saved.add("expect violation " + violation.invariant);
  }
  return format_scenario(saved);
}

Fields Session::snapshot() const {
  const Simulation& world = simulation();
  std::vector<Fields> nodes;
  std::vector<Fields> cuts;
  for (Id id = 1; id <= world.size(); ++id) {
    nodes.push_back(Fields()
                        .add("id", id)
                        .add("name", world.info(id).name)
                        .add("kind", world.info(id).kind)
                        .add("state", state(id)));
    std::vector<Id> unreachable;
    for (Id to = 1; to <= world.size(); ++to) {
      if (world.network().is_cut(id, to)) {
        unreachable.push_back(to);
      }
    }
    if (!unreachable.empty()) {
      cuts.push_back(Fields().add("from", id).add("to", unreachable));
    }
  }
  std::vector<Fields> messages;
  for (const auto& [id, packet] : world.network().in_flight()) {
    Fields content;
    packet.payload->describe(content);
    Fields& message = messages.emplace_back();
    message.add("id", id).add("from", packet.from).add("to", packet.to).add("type", packet.payload->type());
    message.add("sent", packet.sent).add("due", packet.due).add("held", packet.is_held).add("fields", content);
  }
  std::vector<Fields> violated;
  for (const Violation& violation : violations()) {
    Fields& entry = violated.emplace_back();
    entry.add("invariant", violation.invariant).add("words", violation.details);
    entry.add("us", violation.time).add("step", violation.step);
  }
  Fields all;
  all.add("us", now()).add("step", position()).add("finished", is_finished()).add("nodes", nodes);
  return all.add("messages", messages).add("cuts", cuts).add("violations", violated).add("facts", facts());
}

}  // namespace quorate::lab
