#include "rsm/member/member_loop.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "host/posix/loop_tags.hpp"
#include "host/posix/true_random.hpp"
#include "net/clock.hpp"
#include "rsm/member/wording.hpp"
#include "storage/directory/acceptance.hpp"

namespace quorate::rsm {

namespace {

constexpr std::int64_t busy_wait_ms = 10;  // The longest wait while calls are open, so that their timeouts are noticed.
constexpr std::int64_t idle_wait_ms = 500;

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
               std::move(opened.data.stored), Prng(host::true_random())),
      storage_(settings.storage, std::move(opened.data.directory), std::move(opened.data.wal), opened.data.findings,
               node_, inbox_),
      transport_(poller_, std::move(opened.listeners), settings.peers.security),
      member_({node_, storage_, storage_, *this, last_words_, &transport_}, settings.peers, opened.data.cluster) {
  ensure(poller_.add(inbox_.waker().number(), net::Interest::input_level, make_tag(host::TagKind::inbox)) &&
             poller_.add(shared_.waker.number(), net::Interest::input_level, make_tag(host::TagKind::signals)),
         "a new poller watches two more descriptors");
}

Result<host::Sequel> MemberLoop::run() {
  publish_refusal();
  while (!is_over()) {
    member_.turn(wait());
  }
  member_.finish();
  const Result<host::Sequel> end = report_end();
  shared_.status.update([&end](Status& status) {
    status.is_serving = status.is_voter = status.is_repairing = false;
    status.leader = 0;
    status.failure = end ? std::nullopt : std::optional(end.error());
    return false;
  });
  const std::string reason = !end                         ? "the member has stopped: " + end.error().message
                             : *end == host::Sequel::none ? "the member has been closed"
                                                          : "the member is restarting";
  machine_.calls().abandon(reason);
  requests_.abandon(reason);
  machine_.deliver();
  return end;
}

bool MemberLoop::is_over() {
  if (shared_.must_stop) {
    member_.request_stop();
  }
  return member_.is_over();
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

Result<host::Sequel> MemberLoop::report_end() const {
  if (machine_.failure()) {
    return error(Code::failed, *machine_.failure());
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
    return error(Code::failed, "a write to the disk has failed; check the disk. " + failure->message);
  }
  return member_.sequel();
}

MonoTime MemberLoop::deadline(MonoTime now) const {
  const bool has_calls = !machine_.calls().empty() || !shared_.calls.empty() || !requests_.empty();
  return after_ms(now, has_calls ? busy_wait_ms : idle_wait_ms);
}

// A lease has to be checked against a time after the reads arrived, so the clock is read again.
void MemberLoop::take_requests(MonoTime /*now*/) {
  has_new_room_ = false;
  if (!shared_.must_stop) {
    machine_.take_calls(shared_.calls, net::monotonic_now());
    shared_.calls.take_while(CallQueue::Lane::requests,
                             [this](Call& call) { return !machine_.is_removed() && requests_.take(call); });
  }
}

bool MemberLoop::apply(std::int64_t budget_ms) {
  const MonoTime began = net::monotonic_now();
  const MonoTime end = after_ms(began, budget_ms);
  MonoTime now = began;
  std::uint64_t entries = 0;
  has_entries_left_ = node_.can_apply();
  for (; has_entries_left_ && !machine_.failure() && now < end; ++entries) {
    has_entries_left_ = node_.apply(1);
    now = net::monotonic_now();  // The user's apply() may be slow, so the clock is read after each entry.
  }
  machine_.calls().window().note_applied(entries, elapsed_us(began, now));
  has_new_room_ = entries > 0 && shared_.calls.has_writes();
  return false;
}

// The user's save() runs in the step that begins a snapshot.
void MemberLoop::after_snapshot_step(std::int64_t took_us) {
  const std::int64_t took_ms = took_us / 1000;
  if (2 * took_ms > settings_.start.cluster.election_ms) {
    settings_.start.logger.warning(fmt::format(
        "save() or freeze() took {} ms, in which this member was silent; raise Options::election_timeout well above "
        "that, or save a frozen view in the background",
        took_ms));
  }
}

void MemberLoop::deliver(MonoTime until) {
  publish();
  for (MonoTime now = net::monotonic_now(); requests_.deliver_one(now) && now < until;) {
    now = net::monotonic_now();
  }
  while (machine_.has_callbacks() && net::monotonic_now() < until) {
    machine_.deliver_one();
  }
  if (!machine_.calls().has_writes() && !shared_.calls.has_writes()) {
    machine_.calls().window().note_idle();
  }
}

// This runs before the callbacks, so that a caller sees the effect of its own call in the status.
void MemberLoop::publish() {
  shared_.status.update([this](Status& status) {
    status.is_serving = machine_.is_serving();
    status.is_voter = machine_.is_voter();
    status.is_disk_full = node_.disk().disk_space() != node::DiskSpace::enough;
    status.leader = static_cast<std::uint32_t>(raw(node_.core().leader()));
    status.term = raw(node_.core().term());
    status.applied = raw(node_.applied());
    status.committed = std::max(status.applied, raw(node_.contact().known_commit()));
    status.lag = status.committed - status.applied;
    status.is_repairing = node_.core().repair().is_active();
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
  constexpr std::uint64_t ticks_a_warning = 60;
  if (machine_.awaits_feature_level() && machine_.is_serving() && ++ticks_without_level_ % ticks_a_warning == 0) {
    settings_.start.logger.warning(
        "no snapshot is taken, and the log grows, until every member has connected with version 0.4.0 or later");
  }
}

}  // namespace quorate::rsm
