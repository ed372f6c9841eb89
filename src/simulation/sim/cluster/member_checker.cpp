#include "simulation/sim/cluster/member_checker.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <utility>
#include <variant>

#include "replicated_log/raft/describe.hpp"
#include "simulation/sim/checkers/majority.hpp"

namespace quorate::sim {

MemberChecker::MemberChecker(const Surroundings& around, const Subject& subject)
    : around_(around), subject_(subject), served_at_(around.scheduler.now()), written_at_(served_at_) {}

void MemberChecker::violate(const char* rule, std::string_view what) const {
  around_.judges.violate(rule, fmt::format("server {} {}", raw(id_), what));
}

// ---- The node's inputs.

void MemberChecker::before_link_event(const host::LinkEvent& event) {
  if (event.change == host::LinkChange::gone) {
    around_.trace.event(id_, "gone", std::to_string(raw(event.peer)));
    subject_.conduct.learns_of_death(core_, event.peer);
  } else if (event.change == host::LinkChange::lost) {
    around_.trace.lose(id_, event.peer);
    has_lost_link_ = true;
  }
}

void MemberChecker::before_message(NodeId from, const formats::PeerMessage& message, MonoTime now) {
  heard_at_[raw(from)] = around_.scheduler.now();
  const auto* const to_core = std::get_if<raft::Message>(&message);
  // A server that has found its state wrong drops the remaining messages of that turn unread.
  is_raft_message_ = to_core != nullptr && !subject_.node.has_diverged();
  around_.judges.reaches(
      "acknowledgements that a diverged leader dropped",
      to_core != nullptr && !is_raft_message_ && std::holds_alternative<raft::AppendReply>(*to_core));
  if (is_raft_message_) {
    check_sender(from, *to_core);
    ++subject_.counters.messages[std::to_underlying(core_.role())][to_core->index()];
    subject_.conduct.hears(core_, from, *to_core, now);
  }
}

// checks that no vote from a wrong incarnation of a member reaches the core. The core knows servers only by id,
// so it would count such a vote.
void MemberChecker::check_sender(NodeId from, const raft::Message& message) {
  const raft::Member* const member = raft::find_member(core_.configuration(), from);
  const bool is_vote = std::holds_alternative<raft::VoteReply>(message) && core_.role() == raft::Role::candidate &&
                       around_.judges.checks("R-118");
  if (member == nullptr || member->incarnation_high == subject_.transport.last_speaker(from)) {
    return;
  }
  ++subject_.counters.foreign_messages;
  if (is_vote) {
    violate("R-118", fmt::format("takes the vote of a server {} that is not the member", raw(from)));
  }
}

void MemberChecker::after_message(const Result<void>& taken) {
  if (is_raft_message_) {
    subject_.conduct.has_heard(core_, !taken || subject_.node.has_diverged());
  }
  if (around_.judges.checks("R-803", around_.judges.unless_rolled_back()) &&
      !taken) {  // A correct server sends nothing that another one has to refuse.
    around_.judges.violate("R-803", "a message of a peer is refused: " + taken.error().message);
  }
}

void MemberChecker::before_tick(MonoTime now) {
  ticked_at_ = around_.scheduler.now();
  if (std::exchange(last_tick_, now) != now) {
    subject_.conduct.ticks(core_, now);
  }
  if (subject_.node.is_serving()) {
    subject_.conduct.serves();
  }
}

void MemberChecker::after_flush(raft::PersistToken token) {
  written_at_ = around_.scheduler.now();  // Even a flush without entries counts as progress.
  around_.judges.persisted(id_, token);
  around_.trace.durable(id_, core_.durable_index());
}

// ---- The node's outputs.

void MemberChecker::after_output(const node::Output& output) {
  // The checkers normally see new entries before sent messages. But if a leadership transfer timed out after its
  // TimeoutNow was queued, the entries are newer than that message. So report such a TimeoutNow first.
  const auto is_order_of_ended_transfer = [this](const raft::Message& message) {
    return std::holds_alternative<raft::TimeoutNow>(message) && !core_.transfer();
  };
  for (const auto& [to, message] : output.send) {
    if (const auto* from_core = std::get_if<raft::Message>(&message);
        from_core && is_order_of_ended_transfer(*from_core)) {
      around_.judges.sent(id_, to, *from_core);
    }
  }
  note_staged(output);
  check_held_writes();
  if (output.role) {
    around_.trace.role(id_, core_.role(), core_.term());
  }
  note_role();
  if (std::exchange(commit_, core_.commit_index()) != core_.commit_index()) {
    around_.trace.commit(id_, commit_);
  }
  around_.judges.turned(core_);
  subject_.conduct.obeys(core_, output);
  for (const auto& [to, message] : output.send) {
    if (const auto* const from_core = std::get_if<raft::Message>(&message)) {
      if (!is_order_of_ended_transfer(*from_core)) {
        around_.judges.sent(id_, to, *from_core);
      }
      subject_.conduct.says(core_, to, *from_core);
    }
  }
  subject_.counters.log_reads += output.log_reads.size();
  if (output.change) {
    ++(output.change->done ? subject_.counters.changes_done : subject_.counters.changes_failed);
    around_.trace.event(id_, "members", output.change->done ? "changed" : output.change->reason);
  }
}

void MemberChecker::note_staged(const node::Output& output) {
  if (!output.token) {
    return;
  }
  if (output.hard_state) {
    around_.trace.vote(id_, *output.hard_state);
  }
  for (const raft::Entry& entry : output.append) {
    around_.trace.append(id_, entry);
  }
  // A sole voter emits its new term and its first entries in one output, but storage writes the term first. The
  // checkers are therefore told of two separate writes.
  const bool is_term_first = output.hard_state && core_.role() == raft::Role::leader && !output.append.empty();
  if (is_term_first) {
    around_.judges.staged(core_, *output.token, output.hard_state, {});
  }
  around_.judges.staged(core_, *output.token, is_term_first ? std::nullopt : output.hard_state, output.append);
}

void MemberChecker::note_role() {
  const bool leads = core_.role() == raft::Role::leader;
  if (leads && std::pair(role_, term_) != std::pair(core_.role(), core_.term())) {
    led_since_ = around_.scheduler.now();
    around_.judges.led(core_, led_since_);
  }
  if (role_ == raft::Role::leader && !leads && has_full_window_) {
    ++subject_.counters.deposed_full;
  }
  has_full_window_ = leads && std::ranges::any_of(core_.peers(), [this](const raft::Progress& peer) {
                       return peer.inflight_messages() == around_.knobs.limits.inflight_messages_max;
                     });
  role_ = core_.role();
  term_ = core_.term();
}

// ---- Checks after each turn.

void MemberChecker::after_turn(MonoTime now) {
  if (!subject_.node.has_output()) {
    subject_.conduct.rests(core_, now);
  }
  if (std::exchange(has_lost_link_, false)) {
    check_undelivered();
  }
  check_quorum_contact();
  check_leader_progress();
}

// a leader holds writes for a bounded time, and wakes up to release them.
void MemberChecker::check_held_writes() {
  if (!subject_.node.writes().gatherer().deadline()) {
    holds_writes_since_.reset();
    return;
  }
  const MonoTime now = subject_.node.clock().now();
  holds_writes_since_ = holds_writes_since_.value_or(now);
  const std::int64_t held_us = elapsed_us(*holds_writes_since_, now);
  if (around_.judges.checks("R-323") && held_us > node::BatchGatherer::hold_us_max) {
    violate("R-323", fmt::format("has held writes for {} ms to gather a batch", held_us / 1000));
  }
}

void MemberChecker::before_wait(MonoTime now, MonoTime until) const {
  const std::optional<MonoTime> release = subject_.node.writes().gatherer().deadline();
  if (release && around_.judges.checks("R-323") && until > std::max(now, *release)) {
    violate("R-323", "sleeps beyond the time at which its held writes are due");
  }
}

// F-108: a leader steps down if the network does not deliver its entries. This checks that the leader counts entries as
// undelivered only after a TCP timeout, and not when a connection was merely closed.
void MemberChecker::check_undelivered() const {
  for (const raft::Progress& peer : core_.peers()) {
    if (around_.judges.checks("F-108") && peer.undelivered > subject_.transport.last_timeout(peer.id())) {
      violate("F-108", fmt::format("blames the network for a link to server {} that was only closed", raw(peer.id())));
    }
  }
}

bool MemberChecker::has_passed(MonoTime since, std::int64_t microseconds) const {
  return elapsed_us(since, around_.scheduler.now()) > microseconds;
}

bool MemberChecker::checks_deadline(RuleId rule, std::int64_t limit_us) const {
  const bool was_paused = raw(subject_.paused_until) != 0 && !has_passed(subject_.paused_until, limit_us);
  return around_.judges.checks(rule, unless("stopped-clock", subject_.clock.drift_ppm() < -200'000),
                               unless("recent-pause", was_paused));
}

// R-212, F-106: a leader that hears no majority steps down.
void MemberChecker::check_quorum_contact() const {
  const std::int64_t patience_us = 4 * around_.knobs.timing.election_us;
  if (core_.role() != raft::Role::leader ||
      around_.judges.excuses("R-212", unless("check-quorum-off", !core_.config().has_check_quorum)) ||
      around_.judges.excuses("R-212", unless("new-leader", !has_passed(led_since_, patience_us)))) {
    return;
  }
  const auto is_heard = [&](NodeId id) { return id == id_ || !has_passed(heard_at_[raw(id)], patience_us); };
  if (checks_deadline("R-212", patience_us) && !holds_for_quorum(core_.configuration(), is_heard)) {
    violate("R-212", "leads and hears no quorum of " + raft::describe(core_.configuration()));
  }
}

// a leadership transfer succeeds or is aborted in time. R-113: a leader that cannot write steps down.
void MemberChecker::check_leader_progress() {
  const bool leads = core_.role() == raft::Role::leader;
  const Index durable = core_.log().durable();
  if (!core_.transfer()) {
    served_at_ = around_.scheduler.now();
  }
  if (std::exchange(durable_, durable) < durable || !leads || durable == core_.log().last().index) {
    written_at_ = around_.scheduler.now();
  }
  if (!leads) {
    return;
  }
  const raft::Timing& timing = around_.knobs.timing;
  if (core_.transfer() && checks_deadline("R-502", 4 * timing.election_us) &&
      has_passed(served_at_, 4 * timing.election_us)) {
    violate("R-502", "neither completes nor aborts its leadership transfer");
  }
  const bool has_other_voters = std::ranges::any_of(core_.configuration().members, [this](const raft::Member& member) {
    return member.id != id_ && raft::is_voter(core_.configuration(), member.id);
  });
  // A leader gets more time if its disk has been slow ever since its election.
  const std::int64_t slow_us =
      std::min(2 * core_.health().flush_us(), raft::slow_disk_timeouts_max * timing.election_us);
  const std::int64_t limit_us = 4 * timing.election_us + std::max(timing.stall_us, slow_us);
  if (!around_.judges.excuses("R-113", unless("sole-voter", !has_other_voters)) && checks_deadline("R-113", limit_us) &&
      has_passed(written_at_, limit_us)) {
    violate("R-113", "keeps leading although its disk is stalled");
  }
}

}  // namespace quorate::sim
