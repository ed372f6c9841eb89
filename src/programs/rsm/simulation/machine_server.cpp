#include "programs/rsm/simulation/machine_server.hpp"

#include <fmt/format.h>
#include <utility>
#include <variant>

#include "replicated_log/storage/snapshot/install.hpp"
#include "simulation/sim/cluster/machine_start.hpp"

namespace quorate::rsm {

namespace {

constexpr std::int64_t poll_us = 20'000;
constexpr std::int64_t save_us = 10'000;

}  // namespace

void MachineServer::set_subject(const Subject& subject, LogChecker& checker, std::int64_t time_factor,
                                const TaskFaults& faults) {
  checker_ = &checker;
  const auto schedule = [this](SimulatedHost::Job job) {
    // Delay a save, so that more commands are applied first. The frozen view must not reflect them.
    const std::int64_t delay_us = save_us * static_cast<std::int64_t>(1 + raw(node().applied()) % 8);
    later(job == SimulatedHost::Job::save ? delay_us : faults_->draw_load_us(), [this, job] {
      host_->run(job);
      turn();
    });
  };
  host_.emplace(subject.maker, disk(), faults_.emplace(faults), schedule, time_factor);
}

void MachineServer::boot(host::StartOptions& options, sim::Counters& /*counters*/) {
  // A sole voter must not wait for the other listed voters, because nothing in this program adds them.
  options.cluster.is_told_to_found = true;
  if (host_->has_files()) {
    host_->forget();
  }
}

// Unnoticed damage counts as unfinished work, because it would cause activity when the cluster must be idle at the end
// of a run.
std::string MachineServer::unfinished_membership_work() const {
  const Index newest = storage().newest_snapshot();
  if (!host_->has_files() || !wear().faults.is_damaged || newest == Index{}) {
    return {};
  }
  sim::Disk copy = disk();
  auto directory = storage::DataDirectory::peek(format(), copy, sim::machine_paths, NodeId{});
  if (directory && *directory) {
    (void)storage::verify_snapshot(**directory, {.path = storage::snapshot_path(**directory, newest), .index = newest});
    if (!(*directory)->attachments().take_damage().empty()) {
      return fmt::format("member {} has not noticed that an attachment is damaged", raw(id()));
    }
  }
  return {};
}

formats::SnapshotSink MachineServer::sink() {
  stored_ = std::make_unique<StoredState>(*host_);
  return stored_->sink();
}

node::Node& MachineServer::begin(sim::Restart restart, sim::Counters& /*counters*/) {
  waiting_.emplace();
  machine_.emplace(*host_, *stored_, restart.config, std::move(restart.stored), restart.prng, faults_->stall_us());
  later(poll_us, [this] { poll(); });
  return machine_->node();
}

void MachineServer::ended(bool /*power*/) {
  if (machine_) {
    machine_->abandon_calls("the process has ended");
    waiting_->close("the process has ended");
  }
  task_.reset();
  has_thrown_ = false;
  machine_.reset();
  waiting_.reset();
  stored_.reset();
  host_->forget();
}

void MachineServer::submit(Call&& call, std::int64_t timeout_us) {
  call.deadline = after_us(now(), timeout_us);
  ensure(waiting_->push(std::move(call)).has_value(), "a few clients do not fill the queue");
  take_calls();
}

void MachineServer::poll() {
  later(poll_us, [this] { poll(); });
  if (const NodeId successor = machine_->take_successor(now()); successor != NodeId{}) {
    (void)transfer(successor);
  } else if (!waiting_->empty() || !machine_->calls().empty()) {
    take_calls();
  }
}

void MachineServer::take_calls() {
  machine_->take_calls(*waiting_, now());
  turn();
}

void MachineServer::run_tasks() {
  while (!task_) {
    finish_load();
    task_ = machine_->begin_work(now());
    if (!task_) {
      task_ = machine_->begin_callback(now());
    }
    if (!task_) {
      return;
    }
    const bool leads = core().leader() == id();
    std::int64_t took_us = faults_->draw_duration_us(*task_, Index{}, leads);
    task_->run([&](Index index, const Command* command, const std::string* reply) {
      observe(index, command, reply);
      took_us = faults_->draw_duration_us(*task_, index, leads);
      return took_us == 0;
    });
    if (took_us > 0) {
      return later(took_us, [this, took_us] { end_slow_task(took_us); });
    }
    if (std::holds_alternative<UserTask::Save>(task_->work)) {
      turn();  // Another turn follows this one, and writes the records.
    }
    machine_->end_task(*task_);
    task_.reset();
  }
}

void MachineServer::end_slow_task(std::int64_t duration_us) {
  if (faults_->requires_handover(duration_us) && core().leader() == id()) {
    around().judges.violate(std::string(),
                            fmt::format("member {} still leads, although it alone is stuck (R-508)", raw(id())));
  }
  has_thrown_ = !task_->failure && !std::holds_alternative<UserTask::Save>(task_->work) && faults_->draw_exception();
  if (has_thrown_) {
    task_->failure = injected_failure;
  }
  machine_->end_task(*task_);
  task_.reset();
  return has_thrown_ ? stop() : take_calls();
}

void MachineServer::answer_reads(const node::Output& output) {
  machine_->on_output(output, now());
  // A member survives a save that fails by itself, but the user's test must not pass.
  if (const auto why = node().application().snapshot_failure(); why && !why->message.ends_with(injected_failure)) {
    around().judges.violate(std::string(), why->message);
  }
  run_tasks();
  pass_on_failure();
}

void MachineServer::observe(Index index, const Command* command, const std::string* reply) {
  if (is_checked()) {
    checker_->applied(id(), index, command, reply, machine_->machine());
    pass_on_failure();
  }
  around().judges.applied(machine_->node().core(), index, machine_->machine().digest());
}

void MachineServer::finish_load() {
  if (machine_->finish_load() && is_checked()) {
    checker_->loaded(id(), applied(), machine_->machine());
    pass_on_failure();
  }
  // The disk may fail between the verification of a snapshot and its load. The member stops then.
  has_thrown_ = has_thrown_ || machine_->failure().value_or("").contains(unreadable_snapshot);
}

void MachineServer::pass_on_failure() {
  if (is_checked() && (checker_->failure() || (machine_ && machine_->failure() && !has_thrown_))) {
    around().judges.violate(std::string(), checker_->failure() ? *checker_->failure() : *machine_->failure());
  }
}

}  // namespace quorate::rsm
