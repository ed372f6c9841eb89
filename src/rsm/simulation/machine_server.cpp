#include "rsm/simulation/machine_server.hpp"

#include <fmt/format.h>
#include <utility>

#include "sim/cluster/machine_start.hpp"
#include "storage/snapshot/install.hpp"

namespace quorate::rsm {

namespace {

constexpr std::int64_t poll_us = 20'000;
constexpr std::int64_t save_us = 10'000;

}  // namespace

void MachineServer::set_subject(const Subject& subject, LogChecker& checker, std::int64_t time_factor) {
  checker_ = &checker;
  const auto schedule = [this] {
    // Delay the save, so that more commands are applied first. The frozen view must not reflect them.
    later(save_us * static_cast<std::int64_t>(1 + raw(node().applied()) % 8), [this] {
      host_->save();
      turn();
    });
  };
  host_.emplace(subject.maker, disk(), schedule, time_factor);
}

void MachineServer::boot(host::StartOptions& options, sim::Counters& /*counters*/) {
  // A sole voter must not wait for the other listed voters, because nothing in this program adds them.
  options.cluster.is_told_to_found = true;
  if (host_->has_files()) {
    set_version(formats::attachments_level);
    host_->forget();
  }
}

void MachineServer::configure(host::PeerOptions& options) {
  if (host_->has_files()) {
    options.supported_level = formats::attachments_level;
  }
}

// A pending feature level and unnoticed damage both count as unfinished work, because they would cause activity when
// the cluster must be idle at the end of a run.
std::string MachineServer::unfinished_membership_work() const {
  if (machine_->awaits_feature_level() && around().knobs.outcasts == 0) {
    return fmt::format("member {} waits for the feature level of attachments", raw(id()));
  }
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
  loaded_ = std::make_unique<LoadedState>(*host_);
  return loaded_->sink();
}

node::Node& MachineServer::begin(sim::Restart restart, sim::Counters& /*counters*/) {
  waiting_.emplace();
  machine_.emplace(*host_, *loaded_, restart.config, std::move(restart.stored), restart.prng,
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
  loaded_.reset();
  host_->forget();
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
