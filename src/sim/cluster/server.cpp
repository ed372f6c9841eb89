#include "sim/cluster/server.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>

#include "base/ensure.hpp"
#include "node/members/peer_admission.hpp"
#include "raft/describe.hpp"
#include "sim/cluster/machine_start.hpp"
#include "sim/cluster/place.hpp"
#include "sim/cluster/server_process.hpp"
#include "storage/damage/log_cut.hpp"

namespace quorate::sim {
namespace {

// Which incarnation a message is meant for: the member's, or the removed one's, who is told of that for a while.
std::uint64_t incarnation_of(const raft::Configuration& configuration, NodeId id) {
  if (const raft::Member* member = raft::find_member(configuration, id)) {
    return member->incarnation_high;
  }
  std::uint64_t newest = 0;
  for (const raft::RemovedMember& removed : configuration.removed) {
    newest = removed.id == id ? std::max(newest, removed.incarnation_high) : newest;
  }
  return newest;
}

// Answers count in quorums; requests do not, and who speaks first may know more of the members than this server
//
bool is_answer(const formats::PeerMessage& message) {
  const auto* known = std::get_if<raft::Message>(&message);
  return known != nullptr &&
         (std::holds_alternative<raft::VoteReply>(*known) || std::holds_alternative<raft::AppendReply>(*known) ||
          std::holds_alternative<raft::HeartbeatReply>(*known) || std::holds_alternative<raft::SnapshotReply>(*known));
}

// F-405: now and then a counter of milliseconds with 31 or 32 bits would end in this run.
std::int64_t draw_uptime_us(Prng& prng) {
  const std::int64_t end_ms = std::int64_t{1} << prng.between(31, 32);
  const auto usual_us = static_cast<std::int64_t>(prng.below(1'000'000'000));
  return prng.chance(1, 8) ? end_ms * 1000 - usual_us % 60'000'000 : usual_us;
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
      conduct_(around.judges) {
  if (is_founder) {
    around_.judges.begins_at(id, around_.knobs.first_term);
  }
  set_version(around_.knobs.scenario == Scenario::upgrade ? 1 : 1 + static_cast<std::uint32_t>(seed % 2));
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

node::Node& Server::stir() {
  process_->is_stirred = true;
  return *process_->node;
}

MonoTime Server::ticked_at() const {
  return process_->ticked;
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

// ---- End.

void Server::crash(bool power) {
  if (process_) {
    conduct_.ends(core());
    process_->cut_short(around_.knobs.tears_writes, prng_, disk_, counters_);
  }
  tell(power ? "power" : "kill");
  startup_.lane.reset();
  process_.reset();
  ended(power);
  if (power) {
    disk_.lose_power(prng_.next_u64());
  } else {
    disk_.restart();
  }
  if (is_paused()) {  // Perhaps with its clock (F-403), which goes on before anything is started there.
    clock_.set_drift(around_.scheduler.now(), 0);
  }
  paused_until_ = MonoTime{};
}

void Server::stop() {
  if (process_ != nullptr && !is_paused() && !is_hung_ && !process_->is_amid_turn) {
    wear_.was_stopped_cleanly = process_->storage->seal() && process_->storage->directory().mark()->is_final;
    counters_.clean_stops += wear_.was_stopped_cleanly ? 1U : 0U;
  }
  crash(disk_.has_crashed());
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
  set_twin(false);
  disk_.set_capacity(UINT64_MAX);
  disk_.set_read_only(false);
  disk_.set_failing(false);
  disk_.fail_no_more();
  clock_.set_drift(around_.scheduler.now(), 0);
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
  startup_ = {};
  around_.judges.wiped(id_, incarnation_);
  conduct_ = Conduct(around_.judges);
}

// ---- Time.

void Server::set_version(std::uint32_t feature_level) {
  version_ = std::min(feature_level, formats::known_feature_level());
}

// False: the cluster writes what this version cannot read, so it ends, and somebody puts the newer one in its
// place.
bool Server::agree_on_version() {
  Process& process = *process_;
  if (process.node->state().feature_level() > process.version) {
    tell("exits", "the cluster has gone on to a newer version");
    version_ = process.node->state().feature_level();
    crash(false);
    return false;
  }
  const std::uint32_t level = process.node->state().feature_level();
  const std::uint32_t before = std::exchange(process.feature_level, level);
  counters_.raised_levels += before != 0 && level > before && core().role() == raft::Role::leader ? 1U : 0U;
  return true;
}

void Server::tick() {
  if (!agree_on_version()) {
    return;
  }
  conduct_.ticks(core(), now());
  process_->ticked = around_.scheduler.now();
  stir().tick(now(), wall_time());
  reconnect();
  judge_leadership();
  judge_duties();
  watch_repair();
  later(clock_.world_us(around_.knobs.tick_us) * 100 / speed_percent_, &Server::tick);
  turn();
  if (process_ != nullptr) {
    process_->storage->end_turn(/*is_idle=*/true);
  }
}

void Server::reconnect() {
  for (std::uint32_t id = 1; id < process_->peers.size(); ++id) {
    const NodeId peer{id};
    if (process_->peers[id].is_unreachable && !around_.network.is_cut(id_, peer) &&
        !around_.network.is_cut(peer, id_)) {
      process_->peers[id].is_unreachable = false;
      stir().connected(peer);
    }
  }
}

// ---- What comes in.

// As the peer port asks, of who uses a member's id and address and belongs to another cluster (F-111).
bool Server::lets_in(const Speaker& stranger) const {
  const auto identity = [](std::uint64_t cluster, NodeId id, std::uint64_t incarnation, std::uint64_t life) {
    return formats::PeerIdentity{.cluster = {.high = cluster, .low = simulated_cluster.low},
                                 .server = id,
                                 .incarnation = {.high = incarnation, .low = raw(id)},
                                 .start = life};
  };
  const std::uint64_t cluster = stranger.is_of_another_cluster ? simulated_cluster.high + 1 : simulated_cluster.high;
  const node::Acquaintance known{
      .self = identity(simulated_cluster.high, id_, incarnation_, lives_),
      .feature_level = process_->feature_level,
      .incarnation = {.high = incarnation_of(core().configuration(), stranger.id), .low = raw(stranger.id)},
      .removed = {}};
  const formats::Hello hello{.feature_level = stranger.version,
                             .sender = identity(cluster, stranger.id, stranger.incarnation, stranger.life),
                             .receiver = id_};
  return node::judge_hello(known, hello) == formats::Verdict::welcome;
}

void Server::deliver(Speaker from, formats::PeerMessage&& message) {
  if (!is_serving()) {
    return around_.trace.drop(from.id, id_, message, from.message_id, "down");
  }
  if (is_paused()) {
    ++process_->unread;
    around_.scheduler.at(paused_until_, [this, life = lives_, from, message = std::move(message)]() mutable {
      if (process_ == nullptr || lives_ != life) {
        return around_.trace.drop(from.id, id_, message, from.message_id, "down");
      }
      --process_->unread;
      deliver(from, std::move(message));
    });
    return;
  }
  if (from.is_of_successor != is_of_successor() || (from.is_of_another_cluster && !lets_in(from))) {
    ++counters_.refused_strangers;
    return;
  }
  const std::uint64_t known = incarnation_of(core().configuration(), from.id);
  const bool is_foreign =
      (from.expects != 0 && from.expects != incarnation_) || (is_answer(message) && known != from.incarnation);
  if (is_foreign) {
    ++counters_.foreign_messages;
    return around_.trace.drop(from.id, id_, message, from.message_id, "refused");
  }
  process_->peers[raw(from.id)].heard = from.incarnation;
  process_->peers[raw(from.id)].spoke = around_.scheduler.now();
  if (from.life > process_->peers[raw(from.id)].life) {
    note_life(from.id, from.life);
  }
  const auto* known_message = std::get_if<raft::Message>(&message);
  if (known_message != nullptr) {
    ++counters_.messages[std::to_underlying(core().role())][known_message->index()];
    conduct_.hears(core(), from.id, *known_message, now());
  }
  around_.trace.receive(from.id, id_, message, from.message_id);
  const Result<void> taken = stir().step(from.id, std::move(message));
  if (known_message != nullptr) {
    conduct_.has_heard(core(), !taken || process_->node->has_diverged());
  }
  if (!taken) {
    // No sound server says what another one has to refuse.
    around_.judges.violate("R-803", "a message of a peer is refused: " + taken.error().message);
    return;
  }
  if (!around_.knobs.reads_all_first || process_->unread == 0) {
    turn();
  }
}

void Server::lost(NodeId peer) {
  if (is_serving() && !is_paused()) {
    stir().mutable_core().unreachable(peer);
    process_->peers[raw(peer)].is_unreachable = true;
    turn();
  }
}

// A later start of a peer is proof that the one before is dead, and what was on its way there is lost.
void Server::note_life(NodeId peer, std::uint64_t life) {
  if (std::exchange(process_->peers[raw(peer)].life, life) != 0) {
    conduct_.learns_of_death(core(), peer);
    stir().mutable_core().process_is_gone(peer);
    stir().mutable_core().unreachable(peer);
    process_->peers[raw(peer)].is_unreachable = true;
  }
}

void Server::meets_anew(NodeId peer, std::uint64_t life) {
  constexpr std::int64_t notice_us = 500;
  later(notice_us, [this, peer, life] {
    if (process_->peers[raw(peer)].life < life) {
      note_life(peer, life);
      turn();
    }
  });
}

void Server::gone(NodeId peer) {
  if (is_serving() && !is_paused()) {
    tell("gone", std::to_string(raw(peer)));
    conduct_.learns_of_death(core(), peer);
    stir().mutable_core().process_is_gone(peer);
    turn();
  }
}

Result<void> Server::change_members(std::vector<raft::Member> target, const MachineSet& moved) {
  if (!is_serving() || is_paused()) {
    return failure(ErrorCode::refused, "it is down");
  }
  for (raft::Member& member : target) {
    member.address = place_of(member.id, member.role, moved.contains(member.id));
  }
  Result<void> begun = stir().mutable_core().change_members(std::move(target));
  turn();
  return begun;
}

Result<void> Server::transfer(NodeId target) {
  if (!is_serving() || is_paused()) {
    return failure(ErrorCode::refused, "it is down");
  }
  Result<void> begun = stir().mutable_core().transfer_leadership(target);
  turn();
  return begun;
}

void Server::accept_loss() {
  tell("report", "the operator accepts the loss");
  (void)storage::write_acceptance(process_->storage->directory(), *process_->storage->directory().loss());
}

// ---- A turn.

void Server::turn() {
  while (process_ != nullptr && !process_->is_amid_turn && (process_->is_stirred || process_->node->has_output())) {
    obey();
  }
  if (process_ != nullptr && !process_->is_amid_turn) {
    conduct_.rests(core(), now());
  }
}

// F-205: now and then the processor is somebody else's for up to ten ticks, after what went to the disk and before the
// rest; nothing comes in meanwhile.
bool Server::is_held_up() {
  constexpr std::uint64_t rarity = 100;
  if (speed_percent_ >= 100 || !prng_.chance(1, rarity)) {
    return false;
  }
  const std::int64_t held_us = prng_.between(0, 10 * around_.knobs.tick_us * 100 / speed_percent_);
  pause(held_us + 1);  // What has come by then is behind the rest.
  process_->is_amid_turn = true;
  around_.scheduler.after(held_us, [this, life = lives_] {
    if (process_ != nullptr && lives_ == life) {
      process_->is_amid_turn = false;
      speak();
      turn();
    }
  });
  return true;
}

// The fields of an output, in their order.
void Server::obey() {
  Process& process = *process_;
  const raft::Core& core = process.node->core();
  node::Output& output = process.output;
  process.is_stirred = false;
  process.node->take_output(output);
  on_output(output);
  if (output.divergence) {
    stop_diverged(node::Divergence(*output.divergence));
    return;
  }
  stage();
  if (output.role) {
    around_.trace.role(id_, core.role(), core.term());
  }
  if (core.role() == raft::Role::leader &&
      std::pair(process.role, process.term) != std::pair(core.role(), core.term())) {
    process.led_since = around_.scheduler.now();
    around_.judges.led(core, around_.scheduler.now());
  }
  const bool leads = core.role() == raft::Role::leader;
  counters_.deposed_full += process.role == raft::Role::leader && !leads && process.has_full_window ? 1U : 0U;
  process.has_full_window = leads && std::ranges::any_of(core.peers(), [this](const raft::Progress& peer) {
                              return peer.inflight_messages() == around_.knobs.limits.inflight_messages_max;
                            });
  process.role = core.role();
  process.term = core.term();
  if (core.commit_index() != process.commit) {
    process.commit = core.commit_index();
    around_.trace.commit(id_, process.commit);
  }
  around_.judges.turned(core);
  conduct_.obeys(core, output);
  process.storage->log().flush(false);
  if (!is_held_up()) {
    speak();
  }
}

// The second half of an output: what others hear of it.
void Server::speak() {
  Process& process = *process_;
  node::Output& output = process.output;
  for (auto& envelope : output.send) {
    send(envelope.to, std::move(envelope.message));
  }
  if (output.can_apply) {
    apply();
  }
  step_snapshot();
  answer_reads(output);
  counters_.log_reads += output.log_reads.size();
  for (const raft::SnapshotWrite& part : output.snapshot_writes) {
    const std::optional<raft::SnapshotId> before = std::exchange(process.staging, part.id);
    counters_.superseded_snapshots += before && !(*before == part.id) ? 1U : 0U;
  }
  process.storage->catch_up()->obey(output);
  if (output.change) {
    ++(output.change->done ? counters_.changes_done : counters_.changes_failed);
    tell("members", output.change->done ? "changed" : output.change->reason);
  }
}

void Server::send(NodeId to, formats::PeerMessage&& message) {
  const std::uint32_t message_id = around_.trace.send(id_, to, message);
  if (const auto* known = std::get_if<raft::Message>(&message)) {
    around_.judges.sent(id_, to, *known);
    conduct_.says(core(), to, *known);
  }
  // An answer goes back over the link that brought the request.
  // A repair reaches whoever runs there, because a shortened log may name a former member.
  const auto* const to_core = std::get_if<raft::Message>(&message);
  const std::uint64_t member =
      to_core != nullptr && raft::is_for_repair(*to_core) ? 0 : incarnation_of(core().configuration(), to);
  const Speaker speaker{.id = id_,
                        .message_id = message_id,
                        .incarnation = incarnation_,
                        .expects = is_answer(message) ? process_->peers[raw(to)].heard : member,
                        .life = lives_,
                        .other_life = process_->peers[raw(to)].life,
                        .version = process_->version,
                        .is_of_successor = is_of_successor()};
  around_.network.send(speaker, to, std::move(message));
}

void Server::stage() {
  Process& process = *process_;
  const node::Output& output = process.output;
  if (!output.token) {
    return;
  }
  if (output.hard_state) {
    around_.trace.vote(id_, *output.hard_state);
  }
  for (const raft::Entry& entry : output.append) {
    around_.trace.append(id_, entry);
  }
  const bool changes_members =
      std::exchange(process.repair.configuration, output.configuration) != output.configuration;
  process.repair.marks_owed += output.hard_state || changes_members ? 1U : 0U;
  for (Index& marked : wear_.marked) {
    marked = output.append.empty() ? marked : std::min(marked, previous(output.append.front().index));
  }
  if (!output.append.empty() && output.append.front().index <= process.closed_through) {
    process.closed_through = previous(output.append.front().index);
    ++counters_.deep_truncations;
  }
  around_.judges.staged(process.node->core(), *output.token, output.hard_state, output.append);
  process.storage->log().stage(output);
}

}  // namespace quorate::sim
