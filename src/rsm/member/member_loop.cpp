#include "rsm/member/member_loop.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "host/peers/loop_tags.hpp"
#include "host/startup/divergence_mark.hpp"
#include "host/threads/true_random.hpp"
#include "net/clock.hpp"
#include "storage/damage/log_cut.hpp"

namespace quorate::rsm {

namespace {

constexpr std::int64_t apply_ms_max = 10;  // A leader that is silent for too long loses its leadership.
constexpr std::int64_t busy_wait_ms = 10;  // While calls are open, whose deadlines must be noticed.
constexpr std::int64_t idle_wait_ms = 500;
constexpr std::int64_t busy_ms = 1000;

node::NodeConfig with_identity(node::NodeConfig config, const storage::Identity& identity) {
  config.raft.self = identity.node;
  config.raft.incarnation = raft::Incarnation{.high = identity.incarnation_high, .low = identity.incarnation_low};
  config.stream = {.server = identity.node, .incarnation = identity.incarnation_high, .start = identity.starts};
  return config;
}

}  // namespace

MemberLoop::MemberLoop(const Settings& settings, Factory make, OpenedMember opened, Shared& shared)
    : settings_(settings),
      shared_(shared),
      machine_(make, *opened.state, with_identity(settings.node, opened.data.directory->identity()),
               std::move(opened.data.stored), Prng(host::true_random())),
      storage_(settings.storage, std::move(opened.data.directory), std::move(opened.data.wal), opened.data.findings,
               node_, inbox_),
      peers_(settings.peers, storage_, opened.data.cluster, poller_, std::move(opened.listeners), node_, last_words_) {
  ensure(poller_.add(inbox_.waker().number(), net::Interest::input_level, make_tag(host::TagKind::inbox)) &&
             poller_.add(shared_.waker.number(), net::Interest::input_level, make_tag(host::TagKind::signals)),
         "a new poller watches two more descriptors");
}

Result<MemberLoop::Sequel> MemberLoop::run() {
  publish_refusal();
  std::optional<Result<Sequel>> end;
  while (!(end = find_end())) {
    turn();
  }
  storage_.snapshotter().abandon();
  if (!storage_.failure() && !peers_.failed()) {
    seal();
  }
  if (divergence_ && !machine_.failure()) {
    end = heal(*divergence_);
  }
  {
    const std::scoped_lock lock(shared_.mutex);
    shared_.status.is_serving = shared_.status.is_voter = shared_.status.is_repairing = false;
    shared_.status.failure = *end ? std::nullopt : std::optional(end->error());
  }
  machine_.calls().abandon(!*end                   ? "the member has stopped: " + end->error().message
                           : **end == Sequel::stop ? "the member has been closed"
                                                   : "the member is restarting");
  machine_.deliver();
  return *end;
}

std::optional<Result<MemberLoop::Sequel>> MemberLoop::find_end() {
  if (machine_.failure()) {
    return error(Code::failed, *machine_.failure());
  }
  if (const std::optional<quorate::Error>& failure = peers_.failed() ? peers_.failed() : storage_.failure()) {
    return error(Code::failed, "a write to the disk has failed; check the disk. " + failure->message);
  }
  if (shared_.must_stop) {
    return is_handing_over() ? std::nullopt : std::optional(Result<Sequel>(Sequel::stop));
  }
  if (storage_.loss().must_restart()) {
    return Sequel::start_again;
  }
  if (peers_.must_begin_anew()) {
    return Sequel::begin_anew;
  }
  return divergence_ || node_.is_outdated() ? std::optional(Result<Sequel>(Sequel::start_again)) : std::nullopt;
}

// A member whose state has diverged must not run another turn, so it stops without a handover.
bool MemberLoop::is_handing_over() {
  return !divergence_ && stop_handover_.must_wait(node_.core(), peers_, now_, [this](NodeId successor) {
    const bool has_begun = node_.core().transfer_leadership(successor).has_value();
    has_work_ = has_work_ || has_begun;
    return has_begun;
  });
}

//
Result<MemberLoop::Sequel> MemberLoop::heal(const node::Divergence& divergence) {
  const std::string what = "this member's state differs from the group's: " + divergence.reason;
  const quorate::Result<host::Remedy> remedy = host::mark_diverged(storage_.directory(), divergence, net::wall_now());
  if (!remedy || *remedy == host::Remedy::stop) {
    return error(Code::failed, fmt::format("{}. Keep {} for analysis, and open the member with an empty directory",
                                           what, settings_.start.paths.data));
  }
  settings_.start.logger.error(what + ". It fetches the state again, and stops if this happens twice within a day");
  return shared_.must_stop ? Sequel::stop : Sequel::start_again;
}

// Records where the log ends, so that the next start does not take this stop for a crash.
void MemberLoop::seal() {
  storage_.flush_all();
  storage_.log().idle(node_.applied());
  storage_.flush_all();
  if (const quorate::Result<void> sealed = storage_.seal(); !sealed) {
    settings_.start.logger.warning("cannot record the end of the log: " + sealed.error().message);
  }
}

void MemberLoop::turn() {
  wait();
  peers_.receive(now_);
  if (!shared_.must_stop) {
    machine_.take_calls(shared_.calls, net::monotonic_now());
  }
  pump();
  if (storage_.report_durable()) {
    pump();  // Votes and acknowledgements leave as soon as they are durable.
  }
  apply();
  step_snapshot();
  if (machine_.failure() || divergence_) {
    return;  // No read may see this state.
  }
  publish();
  machine_.deliver();
  peers_.flush();
  has_work_ = has_work_ || node_.has_batch();
  storage_.end_turn(!has_work_ && (ready_.empty() || now_ >= idle_from_));
  if (now_ >= next_tick_) {
    next_tick_ = after_ms(now_, 1000);
    tick();
  }
}

void MemberLoop::wait() {
  now_ = net::monotonic_now();
  const bool has_calls = !machine_.calls().empty() || !shared_.calls.empty();
  const MonoTime deadline =
      std::min(after_ms(now_, has_calls ? busy_wait_ms : idle_wait_ms), peers_.deadline(now_, now_ >= idle_from_));
  const bool is_busy = std::exchange(has_work_, false) || peers_.has_work();
  poller_.wait(now_, is_busy ? now_ : deadline, ready_);
  now_ = net::monotonic_now();
  for (const net::Ready& ready : ready_) {
    const host::TagKind kind = host::kind_of(ready.tag);
    if (kind == host::TagKind::inbox) {
      host::run_tasks(inbox_, tasks_);
    } else if (kind == host::TagKind::signals) {
      shared_.waker.drain();
    } else {
      peers_.on_ready(ready, now_);
    }
    idle_from_ = kind == host::TagKind::peer_link ? idle_from_ : after_ms(now_, busy_ms);  // Heartbeats do not count.
  }
}

void MemberLoop::pump() {
  const WallTime wall = net::wall_now();
  now_ = net::monotonic_now();
  node_.tick(now_, wall);
  node_.take_output(output_);
  storage_.log().stage(output_);
  storage_.log().flush(false);
  peers_.send(output_.send);
  storage_.catch_up()->obey(output_);
  machine_.calls().on_output(output_, now_);
  if (output_.divergence) {
    divergence_ = output_.divergence;
  }
}

void MemberLoop::apply() {
  const MonoTime end = after_ms(now_, apply_ms_max);
  bool has_more = node_.can_apply();
  while (has_more && !machine_.failure()) {
    has_more = node_.apply(1);  // The user's apply() may be slow, so the clock is read after each entry.
    if (has_more && net::monotonic_now() >= end) {
      has_work_ = true;
      return;
    }
  }
}

// The user's save() runs in the step that begins a snapshot.
void MemberLoop::step_snapshot() {
  const MonoTime began = net::monotonic_now();
  has_work_ = storage_.step_snapshot(output_.start_snapshot, now_) || has_work_;
  const std::int64_t took_ms = elapsed_us(began, net::monotonic_now()) / 1000;
  if (2 * took_ms > settings_.start.cluster.election_ms) {
    settings_.start.logger.warning(fmt::format(
        "save() took {} ms, in which this member was silent; raise Options::election_timeout well above that",
        took_ms));
  }
}

// It precedes the callbacks, so that a caller finds its own call's effect in the status.
void MemberLoop::publish() {
  const std::scoped_lock lock(shared_.mutex);
  Status& status = shared_.status;
  status.is_serving = machine_.is_serving();
  status.is_voter = machine_.is_voter();
  status.is_disk_full = node_.disk().disk_space() != node::DiskSpace::enough;
  status.leader = static_cast<std::uint32_t>(raw(node_.core().leader()));
  status.term = raw(node_.core().term());
  status.applied = raw(node_.applied());
  status.is_repairing = node_.core().repair().is_active();
  if (const node::AppliedState& applied = node_.state();
      node_.is_serving() && published_members_ != applied.configuration_entry()) {
    published_members_ = applied.configuration_entry();
    status.members = members_of(node::servers_of(applied.configuration()));
  }
}

void MemberLoop::publish_refusal() {
  std::optional<std::string> refusal = storage_.loss().refusal();
  const std::scoped_lock lock(shared_.mutex);
  shared_.loss_refusal = std::move(refusal);
}

// Once a second.
void MemberLoop::tick() {
  if (const auto loss = shared_.accepts_loss.exchange(false) ? storage_.directory().loss() : std::nullopt) {
    if (const quorate::Result<void> written = storage::write_acceptance(storage_.directory(), *loss); !written) {
      settings_.start.logger.error("cannot record that the loss is accepted: " + written.error().message);
    }
  }
  storage_.tick(now_);
  peers_.tick(now_);
  publish_refusal();
}

}  // namespace quorate::rsm
