#include "rsm/machine/replicated_machine.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "node/common/server_list.hpp"
#include "node/members/pending_change.hpp"

namespace quorate::rsm {

namespace {

constexpr std::int64_t waiting_expiry_ms = 10;
// Saving this many bytes costs about as much as applying one entry.
constexpr std::uint64_t saved_bytes_an_entry = 256;

}  // namespace

ReplicatedMachine::ReplicatedMachine(MachineHost& host, LoadedState& loaded, const node::NodeConfig& config,
                                     node::StoredLog stored, Prng prng, Observer observer)
    : host_(host),
      is_memory_limited_(config.memory_bytes != 0),
      state_(host),
      machine_(&loaded.machine()),
      observer_(std::move(observer)),
      node_(*this, content_format, config, std::move(stored), Blob::copy(term_start_payload), prng) {
  state_.swap(loaded);
}

bool ReplicatedMachine::is_removed() const {
  const raft::Config& own = node_.core().config();
  const raft::Incarnation incarnation = own.incarnation.value_or(raft::Incarnation{});
  const raft::RemovedMember self{
      .id = own.self, .incarnation_high = incarnation.high, .incarnation_low = incarnation.low};
  return std::ranges::count(node_.state().configuration().removed, self) > 0 ||
         (is_removed_by_peer_ && node_.core().leader() == NodeId{});
}

bool ReplicatedMachine::awaits_feature_level() const {
  return host_.has_files() && node_.state().feature_level() < formats::attachments_level;
}

void ReplicatedMachine::on_tick(std::int64_t /*interval_us*/, bool /*is_ready_leader*/) {
  if (const MonoTime now = node_.clock().now(); awaits_feature_level() && is_serving() && now >= next_raise_) {
    const raft::Timing& timing = node_.core().config().timing;
    const bool is_queued =
        node_.writes().unapplied() < CallQueue::calls_max && node_.levels().require_level(formats::attachments_level);
    next_raise_ = after_us(now, is_queued ? timing.election_us : timing.heartbeat_us);
  }
}

std::string ReplicatedMachine::obstacle() const {
  const raft::Core& core = node_.core();
  const std::uint64_t committed = raw(node_.contact().known_commit());
  const std::uint64_t applied = raw(node_.applied());
  if (is_removed()) {
    return "this member has been removed from the group";
  }
  if (core.repair().is_active()) {
    return "this member was repairing its damaged log until the timeout";
  }
  if (core.is_receiving_snapshot()) {
    return "this member was fetching the leader's snapshot until the timeout";
  }
  if (node_.disk().disk_space() != node::DiskSpace::enough) {
    return "this member's disk was full until the timeout";
  }
  if (core.leader() == NodeId{}) {
    return "there was no leader until the timeout; a majority of the members must run and reach each other";
  }
  if (committed > applied) {
    const char* const cause = core.durable_index() > node_.applied()      ? "apply() is slower than the writes"
                              : core.log().last().index > node_.applied() ? "its disk is slow"
                                                                          : "it is still fetching them";
    return fmt::format("at the timeout this member lagged by {} committed entries, because {}", committed - applied,
                       cause);
  }
  if (!node_.is_serving()) {
    return "this member had not caught up, or its group was not complete, until the timeout";
  }
  if (elapsed_us(core.contact(), node_.clock().now()) > 2 * core.config().timing.heartbeat_us) {
    return "no majority of the members answered until the timeout";
  }
  return "the group answers, but had not come to this call at its timeout; a disk or apply() is slow, or the timeout "
         "is short";
}

bool ReplicatedMachine::is_serving() const {
  return node_.is_serving() && node_.core().leader() != NodeId{} && !node_.is_halted() && !is_removed();
}

bool ReplicatedMachine::is_voter() const {
  const raft::Config& own = node_.core().config();
  const raft::Member* const member = raft::find_member(node_.state().configuration(), own.self);
  return node_.is_serving() && member != nullptr && member->role == raft::MemberRole::voter &&
         member->incarnation_high == own.incarnation.value_or(raft::Incarnation{}).high;
}

// If no majority agrees on a digest, the correct state is unknown, so the member fails instead of resyncing.
void ReplicatedMachine::notice_failure() {
  if (const std::optional<Index> disputed = node_.stats().disputed_at; disputed && !failure_) {
    failure_ = fmt::format(
        "no majority of the members has the same digest() after index {}. Either apply() is not deterministic, or "
        "their versions compute digest() differently",
        raw(*disputed));
  }
  const std::scoped_lock lock(refusal_mutex_);
  failure_ = failure_ ? failure_ : refusal_;
}

void ReplicatedMachine::take_calls(CallQueue& waiting, MonoTime now) {
  const auto take = [this, now](Call& call) { return calls_.take(call, now); };
  if (is_serving()) {
    waiting.take_while(CallQueue::Lane::writes, take);
    waiting.take_while(CallQueue::Lane::reads, take);
  }
  if (is_removed()) {
    waiting.expire(MonoTime{INT64_MAX}, [this] { return obstacle(); });
  } else if (!node_.is_halted()) {
    waiting.take_while(CallQueue::Lane::local_reads, take);
  }
  if (now >= next_expiry_) {
    next_expiry_ = after_ms(now, waiting_expiry_ms);
    notice_failure();
    waiting.expire(now, [this] { return obstacle(); });
  }
  calls_.tick(now);
}

bool ReplicatedMachine::execute(const node::Committed& committed) {
  const raft::Entry& entry = *committed.entry;
  state_.time = std::max(state_.time, entry.time);
  const bool counts = entry.kind == raft::EntryKind::command && !committed.is_void;
  if (counts && committed.command.kind == formats::opaque_kind) {
    apply_command(committed);
    return !failure_;
  }
  if (counts && committed.command.kind == set_members_kind) {
    request_members(committed);
  } else if (counts && committed.command.kind == formats::refuse_change_kind) {
    refuse_members(committed);
  } else if (entry.kind == raft::EntryKind::configuration) {
    follow_members();
  } else if (committed.is_own) {
    calls_.answer(committed.command.number, error(Code::unknown, "the group no longer takes this member's writes"));
  }
  if (observer_) {
    observer_(entry.index, nullptr, nullptr);
  }
  return true;
}

void ReplicatedMachine::apply_command(const node::Committed& committed) {
  const Command command{
      .bytes = committed.body,
      .index = raw(committed.entry->index),
      .time = decltype(Command::time)(std::chrono::milliseconds(raw(host_.time_of_command(committed.entry->time))))};
  std::string reply;
  try {
    reply = machine_->apply(command);
  } catch (...) {
    failure_ = fmt::format("apply() threw at index {}: {}", command.index, describe_exception());
  }
  if (observer_) {
    observer_(committed.entry->index, &command, &reply);
  }
  if (committed.is_own && !failure_) {
    calls_.answer(committed.command.number, std::move(reply));
  }
}

// The request leaves a pending change in the replicated state, which each leader tries to carry out (F-502).
void ReplicatedMachine::request_members(const node::Committed& committed) {
  node::AppliedState& applied = node_.state();
  node::ServerList wanted;
  Result<std::string> outcome;
  if (!node::read_members(committed.body, wanted) || wanted.empty()) {
    outcome = error(Code::invalid, "the list of members is malformed");
  } else if (applied.pending_change()) {
    outcome = error(Code::refused, "another change of members is under way");
  } else if (wanted != node::servers_of(applied.configuration()) ||
             wanted.size() != applied.configuration().members.size()) {
    std::vector<std::uint64_t> leaving;
    for (const raft::Member& member : applied.configuration().members) {
      if (!node::has_line(wanted, raw(member.id))) {
        leaving.push_back(raw(member.id));
      }
    }
    applied.begin_change(node::describe(wanted));
    node_.changes().on_requested(wanted, std::move(leaving), /*is_whole=*/true);
    if (committed.is_own) {
      calls_.begin_change(committed.command.number);
    }
    return;
  }
  if (committed.is_own) {
    calls_.answer(committed.command.number, std::move(outcome));
  }
}

void ReplicatedMachine::refuse_members(const node::Committed& committed) {
  node::AppliedState& applied = node_.state();
  if (node::ends_pending_change(*formats::decode_change_refusal(committed.body), applied)) {
    applied.end_change(false);
    node_.changes().on_refused();
    calls_.end_change(error(Code::refused,
                            "the leader has refused the change, and its log says why. New members must be running, and "
                            "a majority of the new list must be up to date"));
  }
}

void ReplicatedMachine::follow_members() {
  node::AppliedState& applied = node_.state();
  if (!applied.pending_change()) {
    return;
  }
  const raft::Configuration& now = applied.configuration();
  const std::string& wanted = applied.pending_change()->servers;
  if (!raft::is_joint(now) && node::describe(node::servers_of(now)) == wanted) {
    applied.end_change(true);
    calls_.end_change(std::string());
  } else if (node::adds_unlisted_server(applied.former_configuration(), now, wanted)) {
    applied.end_change(false);
    calls_.end_change(error(Code::refused, "a member that the list lacks has joined meanwhile"));
  }
}

node::StateSize ReplicatedMachine::size() const {
  return {.bytes = is_memory_limited_ ? 0 : state_.bytes,
          .entries_worth_snapshot = state_.bytes / saved_bytes_an_entry};
}

void ReplicatedMachine::complete_header(formats::SnapshotHeader& header) const {
  header.extensions = header_extensions;
  if (host_.has_files()) {
    header.version = formats::snapshot_version_with_attachments;
    // A rescue writes a snapshot without waiting for the feature level to rise.
    header.feature_level = std::max(header.feature_level, formats::attachments_level);
  }
}

// After a failure the snapshot is abandoned, because the state is not intact.
void ReplicatedMachine::begin_snapshot(formats::ItemWriter write) {
  if (!failure_) {
    saver_.begin(state_.instance(), state_.time, std::move(write));
  }
}

bool ReplicatedMachine::step_snapshot(std::size_t /*items*/) {
  std::optional<quorate::Result<SavedState>> saved = failure_ ? std::nullopt : saver_.step();
  if (saved && *saved) {
    state_.bytes = (*saved)->bytes;
    attached_ = std::move((*saved)->attached);
  } else if (saved) {
    failure_ = saved->error().message;
  }
  return saved || failure_;
}

formats::AttachedFiles ReplicatedMachine::take_attachments() {
  host_.move_to_disk(attached_);
  return std::exchange(attached_, {});
}

std::unique_ptr<node::DetachedState> ReplicatedMachine::load() const {
  return std::make_unique<LoadedState>(host_, [this](const std::string& why) {
    const std::scoped_lock lock(refusal_mutex_);
    refusal_ = "it cannot use the leader's snapshot, because " + why;
  });
}

void ReplicatedMachine::install(const formats::SnapshotHeader& /*header*/, node::DetachedState& state) {
  state_.swap(static_cast<LoadedState&>(state));
  machine_ = &state_.machine();
  calls_.on_installed();
}

}  // namespace quorate::rsm
