#include "lab/framework/session.hpp"

#include <algorithm>
#include <utility>

#include "lab/framework/expectation.hpp"

namespace quorate::lab {
namespace {

constexpr Time usual_wait = seconds(60);  // For `run until` and `settle`.

bool is_wait(const Words& words) {
  return words[0] == "run" || words[0] == "step" || words[0] == "settle";
}

std::string place_of(const Scenario::Line& line) {
  return fmt::format("{}`{}`", line.number == 0 ? "" : fmt::format("line {}: ", line.number), join(line.words));
}

std::unexpected<Error> error_in(const Scenario::Line& line, const Error& error) {
  return invalid(fmt::format("{}: {}", place_of(line), error.message));
}

}  // namespace

Session::Run::Run(const Protocol& protocol, const Setup& setup, const Listeners& listeners)
    : simulation(protocol, setup, listeners,
                 [this](std::string_view command) { return commands.execute(split_words(command)); }),
      commands(simulation) {}

Session::Session(Scenario scenario, Listeners listeners)
    : scenario_(std::move(scenario)), listeners_(std::move(listeners)) {}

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
  std::unique_ptr<Session> session(new Session(std::move(scenario), std::move(listeners)));
  for (const Scenario::Line& line : session->scenario_.lines) {
    const Words& words = line.words;
    if (words[0] == "expect" || is_wait(words)) {
      const auto has = [&words](std::string_view word) { return std::ranges::find(words, word) != words.end(); };
      session->listeners_.wants_story = session->listeners_.wants_story || has("story");
      session->expects_violation_ = session->expects_violation_ || (has("violation") && !has("story"));
    } else if (const auto checked = Commands::check(protocol, words); !checked) {
      return error_in(line, checked.error());
    }
  }
  session->run_ = std::make_unique<Run>(protocol, session->scenario_.setup, session->listeners_);
  const Result<void> started = session->run_->simulation.start();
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
  run_->has_acted = true;
  ++run_->position;
  return update_wait();
}

Result<bool> Session::take_step(Time limit, bool stops_at_end) {
  if (position() >= steps_max || counters().requests > requests_max ||
      simulation().network().in_flight().size() > in_flight_max) {
    return invalid(fmt::format("the run is too large: the limits are {} steps, {} requests and {} messages in flight",
                               steps_max, requests_max, in_flight_max));
  }
  while (run_->wait) {
    const Time end = run_->wait->end;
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
  auto done = run_line(scenario_.lines[run_->next_line++]);
  ++run_->position;
  done = done ? update_wait() : done;
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

Result<bool> Session::run_event(Time limit) {
  Run& run = *run_;
  run.simulation.recorder().set_step(run.position + 1);
  run.is_drained = !run.simulation.step(limit);
  if (run.is_drained) {
    return false;
  }
  ++run.position;
  ++run.journal_events;
  if (run.wait && run.wait->events) {
    --*run.wait->events;
  }
  const auto done = run.commands.late_error() || run.has_acted ? update_wait() : run.commands.late_error();
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

// Ends the wait if its condition holds, and begins the waits that follow it.
Result<void> Session::update_wait() {
  std::optional<Wait>& wait = run_->wait;
  while (true) {
    if (wait) {
      bool is_over = wait->events == 0 || (wait->is_settle && simulation().is_settled());
      if (!wait->condition.empty()) {
        const auto found = evaluate(simulation(), wait->condition);
        if (!found) {
          return error_in(*wait->line, found.error());
        }
        is_over = found->empty();
      }
      if (!is_over) {
        return {};
      }
      wait.reset();
    }
    if (is_finished() || !is_wait(scenario_.lines[run_->next_line].words)) {
      return {};
    }
    const Scenario::Line& line = scenario_.lines[run_->next_line++];
    auto parsed = parse_wait(line);
    if (!parsed) {
      return error_in(line, parsed.error());
    }
    wait = std::move(*parsed);
  }
}

Result<void> Session::end_wait_at_deadline() {
  const Wait wait = std::exchange(run_->wait, std::nullopt).value_or(Wait{});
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
  const bool is_changed = run_->has_acted;
  if (line.words[0] != "expect") {
    const auto done = run_command(line.words);
    if (!done && is_changed) {
      run_->simulation.say("`{}` is skipped: {}.", join(line.words), done.error().message);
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
  } else if (!is_changed) {
    ++run_->expectations_met;
    add_to_journal(line.words);
  }
  return {};
}

Result<void> Session::run_command(const Words& words) {
  Recorder& recorder = run_->simulation.recorder();
  recorder.set_step(position() + 1);
  auto done = run_->commands.execute(words);
  if (done) {
    if (recorder.is_tracing()) {
      recorder.trace(0, "command", Fields().add("words", join(words)));
    }
    add_to_journal(words);
    run_->is_drained = false;
  }
  return done;
}

void Session::note_failure(const Scenario::Line& line, const std::string& found) {
  if (!run_->has_acted) {
    run_->failures.push_back(fmt::format("{}: {}", place_of(line), found));
  }
}

// A duration reads better, but only a count of events can name a place between two events of the same microsecond.
void Session::add_elapsed(Scenario& journal) const {
  if (run_->is_drained && (now() > run_->journal_time || run_->journal_events > 0)) {
    journal.add("run " + format_duration(now() - run_->journal_time));
  } else if (run_->journal_events > 0) {
    journal.add(fmt::format("step {}", run_->journal_events));
  }
}

void Session::add_to_journal(const Words& words) {
  add_elapsed(run_->journal);
  run_->journal.lines.push_back(Scenario::Line{.number = 0, .words = words});
  run_->journal_time = now();
  run_->journal_events = 0;
}

std::string Session::save() const {
  Scenario saved = run_->journal;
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
    nodes.push_back(
        Fields().add("id", id).add("name", world.name(id)).add("kind", world.info(id).kind).add("state", state(id)));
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
