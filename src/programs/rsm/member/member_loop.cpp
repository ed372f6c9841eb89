#include "programs/rsm/member/member_loop.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>

#include "programs/rsm/member/wording.hpp"
#include "replicated_log/host/posix/loop_tags.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "replicated_log/storage/directory/acceptance.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "support/net/clock.hpp"

namespace quorate::rsm {

namespace {

constexpr std::int64_t busy_wait_ms = 10;  // The longest wait while calls are open, so that their timeouts are noticed.
constexpr std::int64_t idle_wait_ms = 500;
// Entries and callbacks each get this much time between two turns, so that neither starves the other or the peers.
constexpr std::int64_t task_budget_ms = 5;
// The speed of apply() is measured over this time, or until no entry is left. In a shorter sample, one loss of the
// processor would look like slow commands.
constexpr std::int64_t sample_us = 20'000;

node::NodeConfig with_identity(node::NodeConfig config, const storage::Identity& identity) {
  config.raft.self = identity.node;
  config.raft.incarnation = raft::Incarnation{.high = identity.incarnation_high, .low = identity.incarnation_low};
  config.stream = {.server = identity.node, .incarnation = identity.incarnation_high, .start = identity.starts};
  return config;
}

}  // namespace

MemberLoop::MemberLoop(const Settings& settings, MachineHost& host, OpenedMember opened, Shared& shared)
    : settings_(settings),
      shared_(shared),
      has_files_(host.has_files()),
      machine_(host, *opened.state, with_identity(settings.node, opened.data.directory->identity()),
               std::move(opened.data.stored), Prng(host::true_random()), settings.stall_us),
      storage_(settings.storage, std::move(opened.data.directory), std::move(opened.data.wal), opened.data.findings,
               node_, inbox_),
      transport_(poller_, std::move(opened.listeners), settings.peers.security),
      member_({node_, storage_, storage_, *this, last_words_, &transport_}, settings.peers, opened.data.cluster) {
  poller_.watch(inbox_.waker().number(), make_tag(host::TagKind::inbox));
  poller_.watch(shared_.waker.number(), make_tag(host::TagKind::signals));
  storage_.catch_exceptions();
}

bool MemberLoop::load() {
  publish_refusal();
  const MonoTime now = net::monotonic_now();
  if (std::optional<UserTask> task = machine_.is_loading() ? machine_.begin_work(now) : std::nullopt) {
    run_task(*task, now);
    machine_.finish_load();
  }
  return machine_.has_state();
}

Result<host::RestartReason> MemberLoop::run() {
  try {
    while (!is_over()) {
      turn();
      if (machine_.is_loading()) {
        watch_stall();
      }
      run_work();
      run_callbacks();
    }
    // An exception may have left the node in the middle of a step. Nothing more is written then, as in a crash.
    if (!thrown_) {
      member_.finish();
    }
  } catch (...) {
    thrown_ = std::current_exception();
  }
  const Result<host::RestartReason> end = report_end();
  shared_.status.update([&end](Status& status) {
    status.is_serving = status.is_voter = status.is_repairing = false;
    status.leader = 0;
    status.failure = end ? std::nullopt : std::optional(end.error());
    return false;
  });
  const std::string reason = !end                                ? "the member has stopped: " + end.error().message
                             : *end == host::RestartReason::none ? "the member has been closed"
                                                                 : "the member is restarting";
  if (machine_.has_state()) {  // Otherwise open() may be about to return the error.
    shared_.status.deliver_news();
  }
  requests_.abandon(reason);
  machine_.abandon_calls(reason);
  return end;
}

bool MemberLoop::is_over() {
  if (shared_.must_stop) {
    member_.request_stop();
  }
  is_over_ = is_over_ || member_.is_over();
  return is_over_;
}

void MemberLoop::turn() {
  const host::Member::Wakeup wakeup = wait();
  must_turn_ = false;
  member_.turn(wakeup);
}

bool MemberLoop::turn_on_standby() {
  was_slow_ = true;
  try {
    if (is_over()) {
      machine_.abandon_jobs();  // The main thread may be in a call that asks for this.
      shared_.status.update([](Status& status) { return std::exchange(status.is_serving, false); });
      return false;
    }
    turn();
    watch_stall();
    return true;
  } catch (...) {
    thrown_ = std::current_exception();
    is_over_ = true;
    return false;
  }
}

void MemberLoop::watch_stall() {
  const MonoTime now = net::monotonic_now();
  if (machine_.is_stuck(now) && !std::exchange(was_stuck_, true)) {
    settings_.start.logger.warning("this member has been " + machine_.describe_task() + ", and its calls wait");
  }
  if (const NodeId successor = machine_.take_successor(now);
      successor != NodeId{} && member_.hand_over(successor, host::HandoverCause::drained)) {
    settings_.start.logger.warning(fmt::format("handing over to member {}, which is ahead: this member has been {}",
                                               raw(successor), machine_.describe_task()));
  }
}

void MemberLoop::run_task(UserTask& task, MonoTime end) {
  was_slow_ = false;
  was_stuck_ = was_stuck_ && machine_.is_loading();
  {
    const Standby::Absence absence(standby_);
    task.run([end](auto&&... /*entry*/) { return net::monotonic_now() < end; });
  }
  if (!thrown_) {
    machine_.end_task(task);
  }
  // The standby's turns have taken no calls, and a save has left records to write.
  must_turn_ = must_turn_ || was_slow_ || std::holds_alternative<UserTask::Save>(task.work);
}

void MemberLoop::run_work() {
  must_turn_ = machine_.finish_load() || must_turn_;
  MonoTime now = net::monotonic_now();
  const MonoTime end = after_ms(now, task_budget_ms);
  while (now < end && !is_over_) {
    std::optional<UserTask> task = machine_.begin_work(now);
    if (!task) {
      break;
    }
    run_task(*task, end);
    const MonoTime began = std::exchange(now, net::monotonic_now());
    if (const auto* const applied = std::get_if<UserTask::Apply>(&task->work)) {
      sampled_entries_ += applied->done;
      sampled_us_ += elapsed_us(began, now);
    }
  }
  if (sampled_entries_ > 0 && !is_over_) {
    if (sampled_us_ >= sample_us || !node_.can_apply()) {
      machine_.calls().window().note_applied(std::exchange(sampled_entries_, 0), std::exchange(sampled_us_, 0));
    }
    // Applying may have completed reads, and made room in the window for queued writes.
    must_turn_ = must_turn_ || node_.has_output() || shared_.calls.has_writes();
    publish();
  }
}

void MemberLoop::run_callbacks() {
  MonoTime now = net::monotonic_now();
  const MonoTime end = after_ms(now, task_budget_ms);
  const auto begin_report = [&](Status status) {
    auto report = [this, status = std::move(status)](const Result<std::string>& /*none*/) {
      settings_.on_status(status);
    };
    return machine_.begin_task(UserTask::Reply{.done = std::move(report)}, now);
  };
  for (; now < end && !is_over_; now = net::monotonic_now()) {
    std::optional<Status> news = shared_.status.take_news();
    std::optional<UserTask> task = news ? begin_report(std::move(*news)) : machine_.begin_callback(now);
    if (!task) {
      break;
    }
    run_task(*task, end);
  }
  must_turn_ = must_turn_ || now >= end;
  if (!machine_.calls().has_writes() && !shared_.calls.has_writes()) {
    machine_.calls().window().note_idle();
  }
}

host::Member::Wakeup MemberLoop::wait() {
  using enum host::Member::Wakeup;
  MonoTime now = net::monotonic_now();
  poller_.wait(now, member_.next_turn(now), ready_);
  now = net::monotonic_now();
  host::Member::Wakeup wakeup = ready_.empty() ? timeout : peer_traffic;
  for (const net::Ready& ready : ready_) {
    const host::TagKind kind = host::kind_of(ready.tag);
    if (kind == host::TagKind::inbox) {
      host::run_tasks(inbox_, tasks_);
      storage_.rethrow();
    } else if (kind == host::TagKind::signals) {
      shared_.waker.drain();
    } else {
      member_.on_event(transport_.take_event(ready), now);
    }
    if (kind != host::TagKind::peer_link) {
      wakeup = other;
    }
  }
  return wakeup;
}

Result<host::RestartReason> MemberLoop::report_end() const {
  try {
    if (thrown_) {
      std::rethrow_exception(thrown_);
    }
  } catch (...) {
    return error(Code::failed, describe_exception());
  }
  if (machine_.failure()) {
    return error(machine_.has_state() ? Code::failed : Code::unusable, *machine_.failure());
  }
  if (const std::optional<node::Divergence>& divergence = member_.divergence()) {
    const std::string what = "this member's state differs from the group's: " + in_library_words(divergence->reason);
    if (member_.remedy().value_or(host::Remedy::stop) == host::Remedy::stop) {
      return error(Code::failed, fmt::format("{}. Keep {} for analysis, and open the member with an empty directory",
                                             what, settings_.start.paths.data));
    }
    settings_.start.logger.error(what + ". It fetches the state again, and stops if this happens twice within a day");
  }
  if (const std::optional<quorate::Error>& failure = member_.disk_failure()) {
    const char* const advice = storage::is_environmental(*failure) ? ": " : "; check the disk. ";
    return error(Code::failed, fmt::format("a write to the disk has failed{}{}", advice, failure->message));
  }
  return member_.restart_reason();
}

MonoTime MemberLoop::deadline(MonoTime now) const {
  const bool has_calls = !machine_.calls().empty() || !shared_.calls.empty() || !requests_.empty();
  return after_ms(now, has_calls ? busy_wait_ms : idle_wait_ms);
}

// A lease has to be checked against a time after the reads arrived, so the clock is read again.
void MemberLoop::take_requests(MonoTime /*now*/) {
  if (!shared_.must_stop) {
    machine_.take_calls(shared_.calls, net::monotonic_now());
    shared_.calls.take_while(CallQueue::Lane::requests,
                             [this](Call& call) { return !machine_.is_removed() && requests_.take(call); });
  }
}

void MemberLoop::deliver(MonoTime /*until*/) {
  publish();
  requests_.settle(node_.clock().now());
}

// This runs before the callbacks, so that a caller sees the effect of its own call in the status.
void MemberLoop::publish() {
  shared_.status.update([this](Status& status) {
    status.is_serving = machine_.is_serving();
    status.is_voter = machine_.is_voter();
    status.is_disk_full = node_.disk().disk_space() != node::DiskSpace::enough;
    status.leader = static_cast<std::uint32_t>(raw(node_.core().leader()));
    status.term = raw(node_.core().term());
    status.applied = raw(machine_.applied());
    status.committed = std::max(status.applied, raw(node_.contact().known_commit()));
    status.lag = status.committed - status.applied;
    status.is_repairing = node_.core().repair().is_active();
    const std::optional<quorate::Error>& setback = storage_.snapshotter().setback();
    status.snapshot_failure = setback ? std::optional(setback->message) : std::nullopt;
    const node::AppliedState& applied = node_.state();
    if (!node_.is_serving() ||
        std::exchange(published_members_, applied.configuration_entry()) == applied.configuration_entry()) {
      return false;
    }
    const Members former = std::exchange(status.members, members_of(node::servers_of(applied.configuration())));
    return status.members != former;
  });
}

void MemberLoop::publish_refusal() {
  std::optional<std::string> refusal = storage_.loss().refusal();
  if (refusal) {
    refusal = "going on could leave two groups: " + *refusal +
              ". Open the absent members, or list the group's real members in Options::members";
  } else if (has_files_ && node_.core().log().last().index == Index{}) {
    // One damaged attachment makes a whole snapshot unusable. Do not discard the state, because its other files are
    // still there.
    refusal =
        "this member has no usable snapshot, so the group would go on with the empty state. Put back a copy of the "
        "file "
        "that the log names, and open the member again. To start empty, give all members new directories";
  }
  const std::scoped_lock lock(shared_.mutex);
  shared_.loss_refusal = std::move(refusal);
}

void MemberLoop::tick(MonoTime /*now*/) {
  if (const auto loss = shared_.accepts_loss.exchange(false) ? storage_.directory().loss() : std::nullopt) {
    if (const quorate::Result<void> written = storage::write_acceptance(storage_.directory(), *loss, net::wall_now());
        !written) {
      settings_.start.logger.error("cannot record that the loss is accepted: " + written.error().message);
    }
  }
  publish_refusal();
  if (member_.peers()->port().is_removed()) {
    machine_.note_removal_by_peer();
  }
  if (std::exchange(was_removed_, machine_.is_removed()) != machine_.is_removed() && was_removed_) {
    settings_.start.logger.warning("this member has been removed from the group, and refuses all calls");
  }
}

}  // namespace quorate::rsm
