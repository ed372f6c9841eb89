#include "simulation/sim/cluster/server.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/host/startup/founding_desk.hpp"
#include "replicated_log/storage/directory/acceptance.hpp"
#include "simulation/sim/cluster/machine_start.hpp"
#include "simulation/sim/cluster/place.hpp"
#include "simulation/sim/cluster/server_process.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t busy_turn_us = 10;
// The delay between two slices of writing a snapshot, during which entries can be applied.
constexpr std::int64_t snapshot_turn_us = 3'000;

// Draws a machine's initial uptime. One time in eight, it is less than a minute below 2^31 or 2^32 ms, to expose
// overflows (F-405).
std::int64_t draw_uptime_us(Prng& prng) {
  const std::int64_t end_ms = std::int64_t{1} << prng.between(31, 32);
  const auto usual_us = static_cast<std::int64_t>(prng.below(1'000'000'000));
  return prng.chance(1, 8) ? end_ms * 1000 - usual_us % 60'000'000 : usual_us;
}

// Returns whether the core's configuration names the present incarnation of `server`.
bool is_member_for(const raft::Core& core, const Server& server) {
  const raft::Member* const member = raft::find_member(core.configuration(), server.id());
  return member != nullptr && member->incarnation_high == server.incarnation();
}

}  // namespace

Server::Server(NodeId id, const Surroundings& around, raft::Configuration& founding, bool is_founder,
               std::uint64_t seed)
    : id_(id),
      around_(around),
      founding_(founding),
      is_founder_(is_founder),
      prng_(seed),
      clock_(draw_uptime_us(prng_)),
      incarnation_(raw(id)),
      is_upgraded_(around.knobs.scenario != Scenario::upgrade),
      has_always_held_level_(!is_upgraded_),
      conduct_(around.judges) {
  if (is_founder) {
    around_.judges.begins_at(id, around_.knobs.first_term);
  }
  if (around_.knobs.mixes_priorities && seed % 3 == 0) {
    priority_ = 1 + static_cast<unsigned>(seed % raft::priority_default);
  }
}

Server::~Server() = default;

void Server::tell(std::string_view what, std::string_view words) {
  around_.trace.event(id_, what, words);
}

raft::Member Server::as_member(raft::MemberRole role) const {
  return raft::Member{.id = id_,
                      .incarnation_high = incarnation_,
                      .incarnation_low = raw(id_),
                      .role = role,
                      .address = place_of(id_, role)};
}

const raft::Core& Server::core() const {
  return process_->node->core();
}

const node::Node& Server::node() const {
  return *process_->node;
}

const host::StorageService& Server::storage() const {
  return *process_->storage;
}

bool Server::is_of_successor() const {
  return is_after_loss() && paxos::is_successor(cluster().id, simulated_cluster);
}

bool Server::takes_clients() const {
  return process_->node->is_serving();
}

const host::PeerService& Server::peers() const {
  return *process_->member->peers();
}

Transport& Server::transport() const {
  return *process_->transport;
}

formats::PeerIdentity Server::peer_identity() const {
  return host::identity_of(process_->storage->directory().identity());
}

std::string Server::host() const {
  return host_of(id_, process_->is_second_host);
}

MonoTime Server::ticked_at() const {
  return process_->checker->ticked_at();
}

bool Server::is_low_on_space() const {
  return process_->storage->log().is_disk_full();
}

bool Server::waits_for_disk() const {
  return process_->writes_end > after_us(around_.scheduler.now(), 2 * around_.knobs.flush_max_us);
}

std::int64_t Server::pause_left_us() const {
  return std::max<std::int64_t>(0, elapsed_us(around_.scheduler.now(), paused_until_));
}

// ---- Ending a process.

void Server::crash(bool power) {
  if (process_) {
    conduct_.ends(core());
    counters_.ended_ahead += core().applied_index() > core().durable_index() ? 1U : 0U;
    process_->cut_short(around_.knobs.tears_writes, prng_, disk_, counters_);
  }
  tell(power ? "power" : "kill");
  if (power && leader_wait_ == nullptr) {
    around_.network.set_power(id_, false);
  }
  bootstrap_.reset();
  process_.reset();
  ended(power);
  if (power) {
    disk_.lose_power(prng_.next_u64());
  } else {
    disk_.restart();
  }
  if (is_paused()) {  // A `freeze` fault also stops the clock (F-403), so let the clock run again.
    clock_.set_drift(around_.scheduler.now(), 0);
  }
  paused_until_ = MonoTime{};
}

void Server::stop() {
  if (process_ != nullptr && !is_paused() && !is_hung_) {
    finish_member();
  }
  crash(disk_.has_crashed());
}

void Server::request_stop() {
  tell("report", "it is asked to stop");
  process_->stop_requested = process_->stop_requested.value_or(now());
  process_->member->request_stop();
  turn();
}

void Server::heal() {
  is_spared_ = true;
  mend_memory();
  if (process_ != nullptr) {
    process_->storage->keep_for_followers(SIZE_MAX);
  }
  flush_lag_us_ = 0;
  speed_percent_ = 100;
  is_crowded_ = false;
  disk_.set_capacity(UINT64_MAX);
  disk_.set_read_only(false);
  disk_.set_failing(false);
  disk_.fail_no_more();
  clock_.set_drift(around_.scheduler.now(), 0);
}

void Server::leave_little_space() {
  constexpr std::uint64_t free_bytes = 100U << 20;
  tell("report", "its disk has little free space");
  disk_.set_capacity(disk_.used_bytes() + free_bytes);
}

void Server::fail_stop(const Error& error) {
  if (has_met_fate()) {
    return;
  }
  ++counters_.failed_disks;
  tell("exits", error.message);
  crash(false);
}

void Server::pause(std::int64_t microseconds) {
  tell("pause", std::to_string(microseconds) + " us");
  paused_until_ = std::max(paused_until_, after_us(around_.scheduler.now(), microseconds));
}

void Server::wipe() {
  ensure(process_ == nullptr, "a disk is replaced while the machine is down");
  tell("wipe");
  bootstrap_.reset();
  disk_.replace();
  is_hung_ = false;
  become(incarnation_ + 100);
}

void Server::become(std::uint64_t incarnation) {
  incarnation_ = incarnation;
  is_founder_ = false;
  is_out_ = false;
  wear_ = {};
  disk_.set_passing(std::nullopt);
  leader_wait_.reset();
  has_found_leader_ = has_joined_ = false;
  cluster_ = {};
  around_.judges.wiped(id_, incarnation_);
  conduct_ = Conduct(around_.judges);
}

bool Server::holds_level() const {
  return process_->holds_level;
}

// ---- Requests of operators.

Result<void> Server::change_members(std::vector<raft::Member> target, const MachineSet& moved,
                                    const std::optional<QuorumGroups>& groups) {
  if (!is_serving() || is_paused()) {
    return failure(ErrorCode::refused, "it is down");
  }
  for (raft::Member& member : target) {
    member.address = place_of(member.id, member.role, moved.contains(member.id));
  }
  Result<void> begun = process_->member->change_members(std::move(target), groups);
  turn();
  return begun;
}

Result<void> Server::transfer(NodeId target) {
  if (!is_serving() || is_paused()) {
    return failure(ErrorCode::refused, "it is down");
  }
  Result<void> begun = process_->member->hand_over(target, host::HandoverCause::requested);
  turn();
  return begun;
}

void Server::accept_loss() {
  tell("report", "the operator accepts the loss");
  (void)storage::write_acceptance(process_->storage->directory(), *process_->storage->directory().loss(), wall_time());
}

void Server::stop_for_rescue() {
  tell("report", "the operator rescues its data");
  const host::Departure departure{.cluster = cluster().id,
                                  .incarnation = process_->storage->directory().identity().incarnation_high,
                                  .last = core().log().last(),
                                  .time = wall_time()};
  stop();
  (void)host::write_departure(disk_, machine_paths.data, departure);
}

void Server::ask_for_reports() {
  process_->member->ask_for_reports();
  turn();
}

void Server::take_snapshot() {
  process_->is_snapshot_ordered = process_->node->applied() > process_->storage->snapshotter().newest();
  turn();
}

// ---- A turn of the event loop.

void Server::run_turn(host::Member::Wakeup wakeup) {
  Process& process = *process_;
  if (is_paused()) {
    return process.timer->set(paused_until_);
  }
  if (process.is_in_turn) {
    process.has_missed_turn = true;
    return;
  }
  process.is_in_turn = true;
  process.transport->take_events(process.events);
  for (const host::TransportEvent& event : process.events) {
    process.member->on_event(event, now());
  }
  process.member->turn(wakeup);
  process.is_in_turn = false;
  process.transport->trace_unsent();
  if (has_met_fate() || exit_if_too_old()) {
    return;
  }
  if (process.member->is_over()) {
    return end_member();
  }
  if (!process.node->has_diverged()) {
    // Entries that wait for a slow call are output too, but the core has nothing more to do.
    if (is_in_slow_call() && !process.node->has_batch() && process.node->has_output()) {
      conduct_.rests(core(), now());
    }
    process.checker->after_turn(now());
  }
  watch_repair();
  hold_up();
  schedule_turn();
}

void Server::schedule_turn() {
  constexpr std::int64_t wait_us_max = 200'000;  // Waits are limited, because the clock's rate may change.
  Process& process = *process_;
  const MonoTime next_turn = process.member->next_turn(now());
  process.checker->before_wait(now(), next_turn);
  std::int64_t wait_us = elapsed_us(now(), next_turn);
  const bool has_output = is_in_slow_call() ? process.node->has_batch() : process.node->has_output();
  if (std::exchange(process.has_missed_turn, false) || has_output || peers().has_work()) {
    wait_us = busy_turn_us;
  } else if (wait_us <= 0) {
    wait_us = snapshot_turn_us;
  } else if (process.node->writes().gatherer().deadline()) {
    wait_us = std::min(clock_.world_us(wait_us) + 1, wait_us_max);  // This wait is shorter than a tick.
  } else {
    wait_us =
        std::max(std::min(clock_.world_us(wait_us) + 1, wait_us_max), around_.knobs.tick_us * 100 / speed_percent_);
  }
  process.timer->set(after_us(around_.scheduler.now(), wait_us));
}

// F-205: a slow process occasionally loses the CPU for up to ten ticks.
void Server::hold_up() {
  constexpr std::uint64_t rarity = 100;
  if (speed_percent_ < 100 && prng_.chance(1, rarity)) {
    pause(prng_.between(1, 10 * around_.knobs.tick_us * 100 / speed_percent_));
  }
}

// Sends a message after a delay, even if the receiver has restarted meanwhile. The message is dropped if the sender's
// process has ended, or if the receiver may have lost data.
void Server::send_later(std::int64_t delay_us, formats::PeerEnvelope envelope, std::uint32_t id) {
  const Server& to = *(*machines_)[raw(envelope.to) - 1];
  around_.network.note_arrival(after_us(around_.scheduler.now(), delay_us));
  around_.scheduler.after(delay_us, [this, life = lives_, &to, its_life = to.lives_, incarnation = to.incarnation_, id,
                                     was_member = is_member_for(core(), to), late = std::vector{std::move(envelope)}] {
    const formats::PeerMessage& message = late.front().message;
    // The receiver's disk may have been replaced before the message was made. If it has been admitted since, the
    // message
    // would take a connection that did not exist then, with the leader's knowledge of the old disk.
    const bool is_admitted_since = process_ != nullptr && !was_member && is_member_for(core(), to);
    const bool is_for_lost_data = (is_admitted_since && std::holds_alternative<raft::Message>(message)) ||
                                  to.incarnation_ != incarnation || (to.lives_ != its_life && to.was_damaged());
    if (process_ == nullptr || lives_ != life || around_.judges.spares("message-for-lost-data", is_for_lost_data)) {
      return around_.trace.drop(id_, to.id_, message, id, "down");
    }
    host::PeerService& peers = *process_->member->peers();
    process_->transport->trace_send(to.id_, message, id);
    peers.send(late);
    peers.flush();
    process_->transport->trace_unsent();
  });
}

// ---- The application's part of a turn.

MonoTime Server::deadline(MonoTime now) const {
  constexpr std::int64_t idle_wait_ms = 500;
  return after_ms(now, idle_wait_ms);
}

void Server::on_output(const node::Output& output, MonoTime /*now*/) {
  node::Output& barriers = process_->barriers;
  barriers.reads.insert(barriers.reads.end(), output.reads.begin(), output.reads.end());
  barriers.refused_reads.insert(barriers.refused_reads.end(), output.refused_reads.begin(), output.refused_reads.end());
}

// Applying takes no simulated time.
bool Server::apply(std::int64_t /*budget_ms*/) {
  apply_all();
  return false;
}

bool Server::wants_snapshot(MonoTime /*now*/) {
  return std::exchange(process_->is_snapshot_ordered, false);
}

void Server::deliver(MonoTime /*until*/) {
  if (around_.judges.checks("R-907") && process_->node->has_diverged()) {
    around_.judges.violate("R-907", fmt::format("server {} answers clients from a state that is wrong", raw(id_)));
  }
  answer_reads(process_->barriers);
  process_->barriers.reads.clear();
  process_->barriers.refused_reads.clear();
}

void Server::end_turn(MonoTime /*now*/) {
  const bool is_marking = !process_->tasks_of(host::DiskThread::mark).empty();
  process_->next_marked = is_marking ? std::nullopt : std::optional(core().durable_index());
}

void Server::tick(MonoTime /*now*/) {
  if (process_->next_marked) {
    std::ranges::rotate(wear_.marked, wear_.marked.begin() + 1);
    wear_.marked.back() = *process_->next_marked;
  }
}

// ---- Hooks that feed the checkers.

void Server::before_link_event(const host::LinkEvent& event) {
  process_->checker->before_link_event(event);
}

void Server::before_message(NodeId from, const formats::PeerMessage& message, MonoTime now) {
  process_->checker->before_message(from, message, now);
}

void Server::after_message(const Result<void>& taken) {
  process_->checker->after_message(taken);
}

void Server::before_tick(MonoTime now) {
  process_->checker->before_tick(now);
}

void Server::after_flush(raft::PersistToken token) {
  process_->checker->after_flush(token);
}

void Server::after_output(node::Output& output) {
  observe_output(output);
  if (!output.divergence) {
    note_writes(output);
    process_->checker->after_output(output);
    process_->level_checker->on_output(output);
  }
  process_->message_faults->apply(output.send);
}

void Server::note_writes(const node::Output& output) {
  Process& process = *process_;
  for (const raft::SnapshotWrite& part : output.snapshot_writes) {
    if (const auto before = std::exchange(process.staging, part.id); before && !(*before == part.id)) {
      ++counters_.superseded_snapshots;
    }
    if (part.offset == 0 && std::exchange(process.has_refused_snapshot, false)) {
      around_.judges.reaches("transfers begun behind the chunks of a failed one",
                             !process.tasks_of(host::DiskThread::catch_up).empty());
    }
  }
  if (!output.token) {
    return;
  }
  if (std::exchange(process.staged_configuration, output.configuration) != output.configuration || output.hard_state) {
    ++process.marks_owed;
  }
  if (output.append.empty()) {
    return;
  }
  const Index kept = previous(output.append.front().index);
  for (Index& marked : wear_.marked) {
    marked = std::min(marked, kept);
  }
  if (kept < process.closed_through) {
    process.closed_through = kept;
    ++counters_.deep_truncations;
  }
}

}  // namespace quorate::sim
