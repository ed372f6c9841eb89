#include "programs/rsm/machine/replicated_machine.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/members/pending_change.hpp"

namespace quorate::rsm {

namespace {

constexpr std::int64_t waiting_expiry_ms = 10;
// Saving this many bytes costs about as much as applying one entry.
constexpr std::uint64_t saved_bytes_an_entry = 256;

// The user's state machine may write files of its own, so it gets only entries that are on this member's disk.
node::NodeConfig applying_only_durable(node::NodeConfig config) {
  config.raft.limits.ahead_bytes_max = 0;
  return config;
}

}  // namespace

ReplicatedMachine::ReplicatedMachine(MachineHost& host, StoredState& state, const node::NodeConfig& config,
                                     node::StoredLog stored, Prng prng, std::int64_t stall_us)
    : host_(host),
      is_memory_limited_(config.memory_bytes != 0),
      time_(state.time),
      saved_bytes_(state.bytes),
      stalls_(stall_us, config.raft.timing.election_us),
      node_(*this, content_format, applying_only_durable(config), std::move(stored), Blob::copy(term_start_payload),
            prng),
      state_(host, std::move(state.job), node_.applied()) {}

bool ReplicatedMachine::is_removed() const {
  const raft::Config& own = node_.core().config();
  const raft::Incarnation incarnation = own.incarnation.value_or(raft::Incarnation{});
  const raft::RemovedMember self{
      .id = own.self, .incarnation_high = incarnation.high, .incarnation_low = incarnation.low};
  return std::ranges::count(node_.state().configuration().removed, self) > 0 ||
         (is_removed_by_peer_ && node_.core().leader() == NodeId{});
}

void ReplicatedMachine::report(NodeId leader, Term term, std::vector<formats::PeerEnvelope>& out) {
  if (stalls_.take_report(node_.clock().now()) && is_voter() && node_.disk().disk_space() == node::DiskSpace::enough) {
    std::string bytes;
    formats::Packer fields(bytes);
    fields.write_varint(raw(node_.core().self()));
    fields.write_varint(raw(node_.applied()));
    out.emplace_back(leader, formats::ApplicationMessage{.term = term, .bytes = Blob::adopt(std::move(bytes))});
  }
}

quorate::Result<void> ReplicatedMachine::on_report(ByteView bytes, bool is_obsolete) {
  formats::Unpacker fields(bytes);
  const NodeId member{fields.read_varint()};
  const Index applied{fields.read_varint()};
  if (!fields.ok()) {
    return quorate::failure(ErrorCode::invalid, "a member's report of its applied index is malformed");
  }
  if (!is_obsolete && raft::is_voter(node_.core().configuration(), member)) {
    // The state machine may be at any entry of its task, so only a member that has applied them all is surely ahead.
    const Index own = task_end_ > applied_ ? previous(task_end_) : applied_;
    stalls_.note_report(member, applied, own, node_.clock().now());
  }
  return {};
}

NodeId ReplicatedMachine::take_successor(MonoTime now) {
  const raft::Core& core = node_.core();
  return core.role() == raft::Role::leader && !core.transfer() ? stalls_.take_successor(now) : NodeId{};
}

std::string ReplicatedMachine::describe_task() const {
  return fmt::format("busy with {} for {} ms", is_loading() ? "load()" : task_name_,
                     stalls_.busy_us(node_.clock().now()) / 1000);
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
  if (task_name_ != nullptr || is_loading()) {
    return "at the timeout this member had been " + describe_task();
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
  if (node_.snapshots().blocks_proposals() && !is_snapshot_waiting()) {
    return "the log had reached Options::command_memory_bytes, and waited for a snapshot until the timeout";
  }
  return "the group answers, but had not come to this call at its timeout; a disk or apply() is slow, a member that "
         "the majority needs is fetching a snapshot, or the timeout is short";
}

bool ReplicatedMachine::is_serving() const {
  return node_.is_serving() && !is_loading() && node_.core().leader() != NodeId{} && !node_.is_halted() &&
         !is_removed();
}

bool ReplicatedMachine::is_voter() const {
  const raft::Config& own = node_.core().config();
  const raft::Member* const member = raft::find_member(node_.state().configuration(), own.self);
  return node_.is_serving() && !is_loading() && member != nullptr && member->role == raft::MemberRole::voter &&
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
}

void ReplicatedMachine::take_calls(CallQueue& waiting, MonoTime now) {
  const auto take = [this, now](Call& call) { return calls_.take(call, now); };
  // While a task is out, calls stay in the queue, where a timeout can still refuse them.
  if (task_name_ == nullptr) {
    if (is_serving()) {
      waiting.take_while(CallQueue::Lane::writes, take);
      waiting.take_while(CallQueue::Lane::reads, take);
    }
    if (has_state() && !is_removed() && !node_.is_halted()) {
      waiting.take_while(CallQueue::Lane::local_reads, take);
    }
  }
  if (now >= next_expiry_ || is_removed()) {
    next_expiry_ = after_ms(now, waiting_expiry_ms);
    notice_failure();
    if (calls_.has_room()) {
      for (Call& call : waiting.take_expired(is_removed() ? MonoTime{INT64_MAX} : now)) {
        calls_.end_untaken(std::move(call), error(Code::refused, obstacle()));
      }
    }
  }
  calls_.tick(now);
  if (task_name_ != nullptr && !is_replying_) {
    calls_.wake_writers();
  }
}

std::optional<UserTask> ReplicatedMachine::begin_work(MonoTime now) {
  if (failure_) {
    return std::nullopt;
  }
  if (std::shared_ptr<LoadJob> job = state_.take_first()) {
    return begin_task(UserTask::Load{std::move(job)}, now);
  }
  if (std::shared_ptr<SaveJob> job = saver_.take_job()) {
    return begin_task(UserTask::Save{std::move(job)}, now);
  }
  if (is_loading() || !node_.can_apply()) {
    return std::nullopt;
  }
  if (!position_) {
    position_ = std::make_shared<node::AppliedState>(node_.state());
  }
  ensure(position_->applied() == node_.applied(), "between tasks, the state machine is at the applied index (R-322)");
  const raft::Core& core = node_.core();
  const Index next_digest{((raw(node_.applied()) / node::StateDigests::interval) + 1) * node::StateDigests::interval};
  task_end_ = std::min({core.commit_index(), core.durable_index(), next_digest});
  UserTask::Apply apply{.host = &host_, .position = position_};
  core.log().rows(next(node_.applied()), task_end_, apply.rows);
  apply.replies.reserve(raw(task_end_) - raw(node_.applied()));
  return begin_task(std::move(apply), now);
}

std::optional<UserTask> ReplicatedMachine::begin_callback(MonoTime now) {
  if (!calls_.has_callbacks() || failure_ || node_.has_diverged()) {
    return std::nullopt;
  }
  return begin_task(calls_.take_callback(), now);
}

UserTask ReplicatedMachine::begin_task(UserTask::Work work, MonoTime now) {
  ensure(task_name_ == nullptr, "the user's code runs one call at a time (R-322)");
  is_replying_ = std::holds_alternative<UserTask::Reply>(work);
  UserTask task{.work = std::move(work), .instance = is_replying_ ? nullptr : state_.instance()};
  task_name_ = task.name();
  stalls_.begin_call(now);
  return task;
}

void ReplicatedMachine::end_task(UserTask& task) {
  task_name_ = nullptr;
  auto* const result = std::get_if<UserTask::Apply>(&task.work);
  // The leader's snapshot may have superseded the state on which the task ran.
  const bool is_void = result != nullptr && result->position != position_;
  if (result != nullptr && !is_void && result->done > 0 && !failure_) {
    digest_ = result->digest;
    replies_ = result->replies;
    node_.apply(result->done);
    replies_ = {};
  }
  if (!is_loading()) {
    stalls_.end_call(applied_);
  }
  if (!failure_) {
    failure_ = std::move(task.failure);
  }
}

bool ReplicatedMachine::finish_load() {
  const std::optional<quorate::Result<Index>> loaded = failure_ ? std::nullopt : state_.finish();
  if (!loaded) {
    return false;
  }
  if (!*loaded) {
    failure_ = (has_state() ? "it cannot use the leader's snapshot, because " : "") + loaded->error().message;
    return false;
  }
  applied_ = **loaded;
  if (!is_loading()) {
    stalls_.end_call(applied_);
  }
  return true;
}

void ReplicatedMachine::abandon_jobs() {
  saver_.abandon();
  state_.abandon();
}

bool ReplicatedMachine::apply_alone() {
  std::optional<UserTask> task = begin_work(node_.clock().now());
  if (!task) {
    return node_.apply(1);  // After a failure the remaining entries are skipped, so that the replay ends.
  }
  task->run();
  end_task(*task);
  finish_load();
  return node_.can_apply();
}

void ReplicatedMachine::abandon_calls(const std::string& reason) {
  calls_.abandon(reason);
  while (calls_.has_callbacks()) {
    UserTask{.work = calls_.take_callback()}.run();
  }
}

bool ReplicatedMachine::execute(const node::Committed& committed) {
  if (failure_) {
    return false;
  }
  const raft::Entry& entry = *committed.entry;
  time_ = std::max(time_, entry.time);
  applied_ = entry.index;
  if (is_for_machine(committed)) {
    ensure(!replies_.empty(), "the node applies only commands that the state machine has got (R-322)");
    if (committed.is_own) {
      calls_.answer(committed.command.number, std::move(replies_.front()));
    }
    replies_ = replies_.subspan(1);
    return true;
  }
  const bool counts = entry.kind == raft::EntryKind::command && !committed.is_void;
  if (counts && committed.command.kind == set_members_kind) {
    request_members(committed);
  } else if (counts && committed.command.kind == formats::refuse_change_kind) {
    refuse_members(committed);
  } else if (entry.kind == raft::EntryKind::configuration) {
    follow_members();
  } else if (committed.is_own) {
    calls_.answer(committed.command.number, error(Code::unknown, "the group no longer takes this member's writes"));
  }
  return true;
}

// The request leaves a pending change in the replicated state, which each leader tries to carry out (F-502).
void ReplicatedMachine::request_members(const node::Committed& committed) {
  node::AppliedState& applied = node_.state();
  node::ServerList wanted;
  node::ServerList stored;  // The pending change is stored as text, so every member must be able to parse it.
  Result<std::string> outcome;
  if (!node::read_members(committed.body, wanted) || wanted.empty() ||
      !node::read_members(node::describe(wanted), stored)) {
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
  return {.bytes = is_memory_limited_ ? 0 : saved_bytes_,
          .entries_worth_snapshot = saved_bytes_ / saved_bytes_an_entry};
}

void ReplicatedMachine::complete_header(formats::SnapshotHeader& header) const {
  header.extensions = header_extensions;
  if (host_.has_files()) {
    header.version = formats::snapshot_version_with_attachments;
  }
}

// While a task is out, the state machine may be ahead of the snapshot's header. During a load, it is behind.
bool ReplicatedMachine::may_snapshot() const {
  return task_name_ == nullptr && !is_loading() && !saver_.is_busy();
}

// After a failure the snapshot is abandoned, because the state is not intact.
void ReplicatedMachine::begin_snapshot(formats::ItemWriter write) {
  save_failure_.reset();
  if (!failure_) {
    saver_.begin(state_.instance(), time_, std::move(write));
  }
}

bool ReplicatedMachine::step_snapshot(std::size_t /*items*/) {
  std::optional<quorate::Result<SavedState>> saved = failure_ ? std::nullopt : saver_.step();
  if (saved && *saved) {
    saved_bytes_ = (*saved)->bytes;
    attached_ = std::move((*saved)->attached);
  } else if (saved) {
    save_failure_ = saved->error();
    ++failed_saves_;
  }
  return saved || failure_;
}

formats::AttachedFiles ReplicatedMachine::take_attachments() {
  host_.move_to_disk(attached_);
  return std::exchange(attached_, {});
}

std::unique_ptr<node::DetachedState> ReplicatedMachine::load() const {
  return std::make_unique<StoredState>(host_);
}

void ReplicatedMachine::install(const formats::SnapshotHeader& header, node::DetachedState& state) {
  auto& stored = static_cast<StoredState&>(state);
  time_ = stored.time;
  saved_bytes_ = stored.bytes;
  state_.add(std::move(stored.job), header.point.index);
  stalls_.begin_call(node_.clock().now());
  position_.reset();
  calls_.on_installed();
}

}  // namespace quorate::rsm
