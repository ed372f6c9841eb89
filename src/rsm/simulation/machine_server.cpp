#include "rsm/simulation/machine_server.hpp"

#include <utility>

namespace quorate::rsm {

namespace {

constexpr std::int64_t poll_us = 20'000;

}  // namespace

void MachineServer::set_subject(const Subject& subject, LogChecker& checker) {
  subject_ = &subject;
  checker_ = &checker;
}

formats::SnapshotSink MachineServer::sink() {
  loaded_ = std::make_unique<LoadedState>(subject_->make);
  return loaded_->sink();
}

node::Node& MachineServer::begin(sim::Restart restart, sim::Counters& /*counters*/) {
  waiting_.emplace();
  machine_.emplace(subject_->make, *loaded_, restart.config, std::move(restart.stored), restart.prng,
                   std::bind_front(&MachineServer::observe, this));
  if (machine_->node().applied() != Index{}) {
    after_installation();
  }
  later(poll_us, [this] { poll(); });
  return machine_->node();
}

void MachineServer::ended(bool /*power*/) {
  if (machine_) {
    machine_->calls().abandon("the process has ended");
    machine_->deliver();
    waiting_->close("the process has ended");
  }
  machine_.reset();
  waiting_.reset();
}

void MachineServer::submit(Call&& call, std::int64_t timeout_us) {
  call.deadline = after_us(now(), timeout_us);
  ensure(waiting_->push(std::move(call)).has_value(), "a few clients do not fill the queue");
  take_calls();
}

void MachineServer::poll() {
  later(poll_us, [this] { poll(); });
  if (!waiting_->empty() || !machine_->calls().empty()) {
    take_calls();
  }
}

void MachineServer::take_calls() {
  machine_->take_calls(*waiting_, now());
  turn();
}

void MachineServer::apply_all() {
  if (!machine_->failure()) {
    machine_->node().apply(SIZE_MAX);
  }
}

void MachineServer::answer_reads(const node::Output& output) {
  machine_->calls().on_output(output, now());
  machine_->deliver();
  pass_on_failure();
}

void MachineServer::observe(Index index, const Command* command, const std::string* reply) {
  if (is_checked()) {
    checker_->applied(id(), index, command, reply, machine_->machine());
    pass_on_failure();
  }
  around().judges.applied(machine_->node().core(), index, machine_->machine().digest());
}

void MachineServer::after_installation() {
  if (is_checked()) {
    checker_->loaded(id(), machine_->node().applied(), machine_->machine());
    pass_on_failure();
  }
}

void MachineServer::pass_on_failure() {
  if (is_checked() && (checker_->failure() || (machine_ && machine_->failure()))) {
    around().judges.violate(std::string(), checker_->failure() ? *checker_->failure() : *machine_->failure());
  }
}

}  // namespace quorate::rsm
