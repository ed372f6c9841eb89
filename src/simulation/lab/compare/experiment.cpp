#include "simulation/lab/compare/experiment.hpp"

#include "simulation/lab/protocols.hpp"

namespace quorate::lab::compare {
namespace {

constexpr double heartbeat_bytes = 32;
constexpr std::size_t value_bytes = 100;

std::int64_t number_in(const Fields& fields, std::string_view key) {
  return parse_in_range(fields.find(key).value_or(""), 0, INT64_MAX).value_or(-1);
}

}  // namespace

Traffic Traffic::since(const Traffic& before) const {
  return {messages - before.messages, heartbeats - before.heartbeats, notices - before.notices, bytes - before.bytes,
          disk_writes - before.disk_writes};
}

Experiment::Experiment(const std::string& header, std::uint64_t seed)
    : seed_(seed), random_(seed * 0x9e3779b97f4a7c15U) {
  Result<Scenario> scenario = parse_scenario(header);
  const Result<const Protocol*> protocol =
      scenario ? find_protocol(scenario->protocol) : std::unexpected(scenario.error());
  if (!protocol) {
    error_ = protocol.error();
    return;
  }
  protocol_ = scenario->protocol;
  scenario->setup.seed = seed;
  auto session = Session::open(**protocol, std::move(*scenario), {});
  if (session) {
    session_ = std::move(*session);
  } else {
    error_ = session.error();
  }
}

void Experiment::note(const Result<void>& outcome) {
  if (!outcome) {
    error_ = outcome.error();
  }
}

void Experiment::act(const std::string& command) {
  if (!error_) {
    note(session_->act(command));
  }
}

void Experiment::run(Time duration) {
  if (!error_) {
    note(session_->advance_to(session_->now() + duration));
  }
}

void Experiment::idle() {
  run(random_.between(1, heartbeat_interval));
}

Time Experiment::run_until(const std::function<bool()>& condition) {
  if (error_) {
    return 0;
  }
  const Time start = session_->now();
  while (!error_ && !condition()) {
    if (const Result<bool> stepped = session_->step(start + seconds(60)); !stepped || !*stepped) {
      note(stepped ? invalid("the protocol makes no progress") : std::unexpected(stepped.error()));
    }
  }
  return session_->now() - start;
}

Time Experiment::write() {
  if (error_) {
    return 0;
  }
  const Time start = session_->now();
  const Counters& counters = session_->counters();
  const std::uint64_t commits = counters.commits;
  const std::string value = fmt::format("{:0{}}", ++writes_, value_bytes);
  while (!error_ && counters.commits == commits) {
    const Id server = coordinator();
    const std::uint64_t refused = counters.refusals;
    if (server != 0) {
      act(fmt::format("write {} {}", server, value));
    }
    const Time deadline = session_->now() + seconds(2);
    while (server != 0 && !error_ && counters.commits == commits && counters.refusals == refused &&
           session_->now() < deadline) {
      if (const Result<bool> stepped = session_->step(deadline); !stepped) {
        error_ = stepped.error();
      }
    }
    if (counters.commits == commits) {
      run(ms(1));
    }
    if (session_->now() > start + seconds(60)) {
      note(invalid("a write is not acknowledged"));
    }
  }
  return session_->now() - start;
}

Id Experiment::coordinator() const {
  if (error_) {
    return 0;
  }
  const Simulation& simulation = session_->simulation();
  if (has_leaders()) {
    return simulation.cluster().leader();
  }
  Id server = preferred_ != 0 ? preferred_ : simulation.size();
  while (server != 0 && !simulation.is_up(server)) {
    --server;
  }
  return server;
}

std::int64_t Experiment::commit_index(Id server) const {
  if (error_ || server == 0) {
    return -1;
  }
  NodeState state;
  session_->simulation().node(server).describe(state);
  return static_cast<std::int64_t>(state.commit.value_or(0));
}

std::int64_t Experiment::fact(std::string_view key) const {
  return error_ ? -1 : number_in(session_->facts(), key);
}

Traffic Experiment::traffic() const {
  if (error_) {
    return {};
  }
  const Counters& counters = session_->counters();
  double heartbeats = 0;
  double notices = 0;
  for (const auto& [type, count] : counters.by_type) {
    heartbeats += type.starts_with("heartbeat") || type == "ping" ? static_cast<double>(count) : 0;
    notices += type == "commit" || (type == "chosen" && !has_leaders()) ? static_cast<double>(count) : 0;
  }
  return {.messages = static_cast<double>(counters.messages) - heartbeats,
          .heartbeats = heartbeats,
          .notices = notices,
          .bytes = static_cast<double>(counters.bytes) - heartbeats * heartbeat_bytes,
          .disk_writes = static_cast<double>(counters.disk_writes)};
}

Result<void> Experiment::result() const {
  if (!error_ && session_->violations().empty()) {
    return {};
  }
  const std::string why = error_ ? error_->message : session_->violations().front().details;
  return failure(ErrorCode::diverged, fmt::format("{} with seed {}: {}", protocol_, seed_, why));
}

}  // namespace quorate::lab::compare
