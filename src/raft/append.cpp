// A follower's half of replication (dissertation 3.5; ), and the entries that a damaged server
// takes from its peers while there is no leader.

#include <algorithm>
#include <string>
#include <utility>

#include "base/ensure.hpp"
#include "raft/core.hpp"

namespace quorate::raft {
namespace {

// the entries follow `previous` one by one, terms and times do not fall, and none is newer than the
// sender.
bool is_well_formed(const AppendRequest& request) {
  LogId last = request.previous;
  WallTime time{};
  for (const Entry& entry : request.entries) {
    if (entry.index != next(last.index) || entry.term < last.term || entry.term > request.term || entry.time < time) {
      return false;
    }
    last = LogId{.term = entry.term, .index = entry.index};
    time = entry.time;
  }
  return request.previous.term <= request.term;
}

}  // namespace

Result<void> Core::on(NodeId from, const AppendRequest& request) {
  if (request.term < hard_state_.term) {
    // so a leader that was deposed learns it.
    send(from, AppendReply{.term = hard_state_.term, .is_accepted = false, .match = {}, .sequence = 0, .hint = {}});
    return {};
  }
  if (!is_well_formed(request)) {
    return failure(ErrorCode::invalid, "a peer's append does not hold together (R-301)");
  }
  if (Result<void> followed = follow(from, request.term); !followed) {
    return followed;
  }
  if ((incoming_ && incoming_->is_installing) || has_backlog()) {
    return {};  // The log is about to be replaced, or has to shrink first; the leader asks again.
  }
  return take_entries(request);
}

// The others commit without it, however far behind it is: what it cannot apply yet is not to pile up here. It
// always has something to apply then, so this ends. What a start has read does not count: who comes back is needed at
// once.
bool Core::has_backlog() const {
  ensure(applied_ <= commit_, "only what is committed is applied (R-312)");
  return applied_ < commit_ && log_.bytes() > restored_bytes_ + config_.limits.backlog_bytes_max;
}

Result<void> Core::take_entries(const AppendRequest& request) {
  auto& follower = std::get<Follower>(role_);
  ensure(request.term == hard_state_.term, "only the current term's leader writes here (R-201)");
  const bool is_asked = request.sequence != 0;
  if (const std::optional<Index> index = lost_commitment(request)) {
    return lost(*index);
  }
  // what is committed needs no comparison, and may be compacted.
  const bool begins_in_committed = request.previous.index < commit_;
  if (begins_in_committed && (request.entries.empty() || request.entries.back().index <= commit_)) {
    follower.verified = std::max(follower.verified, commit_);
    end_doubt(follower);
    answer(follower, is_asked);
    return {};
  }
  if (!begins_in_committed && !log_.holds(request.previous)) {
    if (is_asked) {
      send(follower.leader, AppendReply{.term = hard_state_.term,
                                        .is_accepted = false,
                                        .match = {},
                                        .sequence = request.sequence,
                                        .hint = log_.newest_up_to(request.previous)});
    }
    return {};
  }
  const Index verified = request.entries.empty() ? request.previous.index : request.entries.back().index;
  const Entry* const first_new = first_new_in(request.entries);
  if (first_new != request.entries.end() && (first_new->index <= follower.verified || goes_back_in_time(*first_new))) {
    return failure(ErrorCode::invalid, "a leader's entry contradicts what it has sent before (I-103, R-709)");
  }
  const auto known = static_cast<std::size_t>(first_new - request.entries.begin());
  if (Result<void> appended = append_new(request.entries.from(known)); !appended) {
    return appended;
  }
  follower.verified = std::max(follower.verified, verified);
  ensure(verified <= log_.last().index, "what a message verifies is in the log by now (R-105)");
  advance_commit_to(std::min(request.commit, verified));  // not "my last entry".
  end_doubt(follower);
  commit_early(follower);
  if (follower.verified <= log_.durable()) {
    answer(follower, is_asked);
  }
  return {};
}

// a repeated message cuts nothing.
const Entry* Core::first_new_in(const Entries& entries) const {
  ensure(commit_ >= log_.start().index, "the terms after the commit index are in memory");
  const auto is_new = [this](const Entry& entry) {
    return entry.index > commit_ && log_.term_at(entry.index) != entry.term;
  };
  return std::ranges::find_if(entries, is_new);
}

// Behind the entry before it, as far as that is in memory.
bool Core::goes_back_in_time(const Entry& entry) const {
  const Index before = previous(entry.index);
  ensure(before <= log_.last().index, "entries follow each other (R-301)");
  return before > log_.start().index && entry.time < log_.at(before).time;
}

// I-104 cannot break while disks keep what they acknowledged. Where a majority of them did not, what is here may be the
// last copy: it is not for this leader to overwrite, nor to be passed over as known.
std::optional<Index> Core::lost_commitment(const AppendRequest& request) const {
  ensure(commit_ <= log_.last().index, "what is committed here is in the log or its snapshot");
  ensure(request.entries.empty() || request.entries.front().index > request.previous.index, "entries follow (R-301)");
  const auto is_another = [this](Index index, Term term) {
    return index <= commit_ && log_.known_term(index).value_or(term) != term;
  };
  if (is_another(request.previous.index, request.previous.term)) {
    return request.previous.index;
  }
  for (const Entry& entry : request.entries) {
    if (entry.index > commit_) {
      break;
    }
    // Servers that forgot may have counted the same terms once more.
    const bool is_in_memory = entry.index > log_.start().index;
    if (is_another(entry.index, entry.term) || (is_in_memory && log_.at(entry.index).command != entry.command)) {
      return entry.index;
    }
  }
  return std::nullopt;
}

std::unexpected<Error> Core::lost(Index index) const {
  ensure(index <= commit_, "only what is committed can be lost");
  return failure(ErrorCode::diverged, "entry " + std::to_string(raw(index)) +
                                          " was committed here, and the leader of term " +
                                          std::to_string(raw(hard_state_.term)) +
                                          " holds another one in its place: a majority of the others lost what it had "
                                          "acknowledged");
}

void Core::answer(Follower& follower, bool is_asked) {
  ensure(follower.acknowledged <= log_.durable(), "only what is durable was acknowledged (R-105)");
  if (is_asked || std::min(follower.verified, log_.durable()) > follower.acknowledged) {
    acknowledge(follower);
  }
}

// All of them or, where a configuration among them is unsound, none.
Result<void> Core::append_new(const Entries& entries) {
  if (entries.empty()) {
    return {};
  }
  Result<std::vector<StoredConfiguration>> configurations = configurations_in(entries);
  if (!configurations) {
    return std::unexpected(std::move(configurations.error()));
  }
  if (entries.front().index <= log_.last().index) {
    cut_conflict(entries.front().index);
  }
  log_.append(entries);
  for (const Entry& entry : entries) {
    newest_time_ = std::max(newest_time_, entry.time);
  }
  for (StoredConfiguration& stored : *configurations) {
    configurations_.append(stored.id, std::move(stored.configuration));
    configuration_changed();
  }
  ensure(log_.last().index == entries.back().index, "what a leader sends is the log's end by now (R-301)");
  return {};
}

Result<std::vector<StoredConfiguration>> Core::configurations_in(const Entries& entries) const {
  std::vector<StoredConfiguration> found;
  for (const Entry& entry : entries) {
    if (entry.kind != EntryKind::configuration) {
      continue;
    }
    Result<Configuration> decoded = config_.codec.decode(entry.command.view());
    if (!decoded) {
      return std::unexpected(std::move(decoded.error()));
    }
    if (!can_decide(*decoded)) {
      return failure(ErrorCode::invalid, "a peer's configuration has no voters, or too many (R-414)");
    }
    found.push_back(StoredConfiguration{.id = LogId{.term = entry.term, .index = entry.index},
                                        .configuration = std::move(*decoded)});
  }
  return found;
}

// only at a real conflict. What a newer leader does not have was never committed.
void Core::cut_conflict(Index first) {
  ensure(first > commit_, "what is committed is never cut (I-105)");
  ensure(first > std::get<Follower>(role_).verified, "a leader never changes its own log (I-103)");
  log_.truncate(first);
  ensure(log_.last().index >= commit_ && log_.durable() <= log_.last().index,
         "truncation lowers what is durable (R-106)");
  for (Pending& pending : pending_) {
    pending.last = std::min(pending.last, log_.last().index);  // R-106, K-60
  }
  if (configurations_.truncate(first)) {
    configuration_changed();
  }
}

// what this leader's messages have verified, as far as it is on disk here.
void Core::acknowledge(Follower& follower) {
  ensure(follower.leader != NodeId{}, "acknowledgements go to a leader");
  follower.acknowledged = std::min(follower.verified, log_.durable());
  ensure(follower.acknowledged <= log_.last().index, "only what is here is acknowledged (R-105)");
  send(follower.leader,
       AppendReply{
           .term = hard_state_.term, .is_accepted = true, .match = follower.acknowledged, .sequence = 0, .hint = {}});
}

void Core::advance_commit_to(Index index) {
  ensure(index <= log_.last().index, "commit never runs ahead of the log");
  if (incoming_ && !incoming_->is_installing && incoming_->id.point.index <= index) {
    incoming_.reset();  // The log has brought what that snapshot would have.
  }
  commit_ = std::max(commit_, index);
}

Result<void> Core::on(NodeId from, const Heartbeat& heartbeat) {
  if (heartbeat.term < hard_state_.term) {
    send(from, HeartbeatReply{.term = hard_state_.term, .round = 0});
    return {};
  }
  // The leader names no more than this server has acknowledged in this term, and nobody can have cut that
  // since.
  if (heartbeat.commit > log_.last().index && !repair_.is_active()) {
    return failure(ErrorCode::invalid, "a leader's heartbeat commits entries that this server never had (R-303)");
  }
  if (Result<void> followed = follow(from, heartbeat.term); !followed) {
    return followed;
  }
  auto& follower = std::get<Follower>(role_);
  ensure(follower.leader == from, "who speaks in the current term leads it (R-215)");
  // A damaged log may hold replaced entries again where it once acknowledged others, so only appends commit there.
  if ((!incoming_ || !incoming_->is_installing) && !repair_.is_active()) {  // Else the log is about to be replaced.
    advance_commit_to(heartbeat.commit);
    follower.verified = std::max(follower.verified, heartbeat.commit);
  }
  if (durable_term_ != hard_state_.term) {
    follower.unanswered_round = heartbeat.round;  // While a disk hangs, only the newest one is worth an answer.
    return {};
  }
  send(from, HeartbeatReply{.term = hard_state_.term, .round = heartbeat.round});
  return {};
}

// It may overtake the entries that it names, because it travels on another lane.
Result<void> Core::on(NodeId from, const LeaderFlushed& flushed) {
  ensure(flushed.term <= hard_state_.term, "admit() has adopted the term");
  auto* follower = std::get_if<Follower>(&role_);
  if (follower != nullptr && flushed.term == hard_state_.term && follower->leader == from) {
    follower->leader_flushed = std::max(follower->leader_flushed, flushed.index);
    commit_early(*follower);
  }
  return {};
}

// the leader and this voter are two of three. A server in doubt does not count itself, and one that installs a
// snapshot is about to replace its log.
void Core::commit_early(const Follower& follower) {
  const Index held = std::min({follower.leader_flushed, follower.verified, log_.durable()});
  ensure(held <= log_.last().index, "only what is here is verified (R-105)");
  const bool is_installing = incoming_ && incoming_->is_installing;
  if (held > commit_ && !doubt_ && !is_installing && counts_on_me(configurations_.at(held).configuration)) {
    advance_commit_to(held);
  }
}

// ---- Repair without a leader: the damaged server.

bool Core::is_repairing() const {
  ensure(!repair_.is_active() || role() == Role::follower, "a server that repairs its log does not campaign (R-125)");
  return repair_.is_active() && leader() == NodeId{} && !(incoming_ && incoming_->is_installing);
}

void Core::tick_repair() {
  if (!is_repairing()) {
    return;
  }
  ensure(doubt_.has_value(), "a server that repairs its log is in doubt (R-125)");
  splice_salvage();  // A leader or a snapshot may have brought what it follows.
  for (const NodeId peer : repair_.take_due(configurations_.newest(), config_.self, now_)) {
    send(peer, report(repair_.attempt(), true));
  }
  const NodeId before = repair_.last_source();
  if (repair_.begin_fetch(log_.last(), commit_, now_)) {
    if (repair_.last_source() != before) {
      incoming_.reset();  // Two servers' snapshots of one state are different files.
    }
    // The damage may have hidden a batch that replaced entries, so all that are not known to be committed are compared.
    request_repair(LogId{.term = *log_.term_at(commit_), .index = commit_});
  }
  review_repair();
}

// Only a durable log counts, because the next start finds no doubt any more.
void Core::review_repair() {
  if (!repair_.is_active() || log_.durable() < log_.last().index) {
    return;
  }
  ensure(role() == Role::follower, "a server that repairs its log does not campaign (R-125)");
  if (repair_.is_complete(log_.last(), commit_, configurations_.newest(), config_.self)) {
    if (repair_.fetch() && incoming_ && !incoming_->is_installing) {
      incoming_.reset();
    }
    end_repair();
  }
}

void Core::splice_salvage() {
  ensure(repair_.is_active(), "salvage is kept as long as the repair");
  while (const std::optional<RepairEntries> found = repair_.take_salvage(log_, commit_)) {
    if (found->last.term <= hard_state_.term) {
      (void)mend(*found);  // A run that does not fit belongs to a tail that was replaced.
    }
  }
}

// Takes a part of a log that was once a leader's. It replaces entries only as that leader could have: if it is newer
// than this log, or committed. Returns whether this log holds the part now.
Result<bool> Core::mend(const RepairEntries& found) {
  const AppendRequest& part = found.part;
  ensure(part.term <= hard_state_.term, "no entry is newer than the own term (I-103)");
  if ((part.previous.index >= commit_ && !log_.holds(part.previous)) || lost_commitment(part)) {
    return false;
  }
  const Entry* const first_new = first_new_in(part.entries);
  if (first_new != part.entries.end()) {
    const bool may_replace = first_new->index > std::get<Follower>(role_).verified &&
                             (found.last > log_.last() || first_new->index <= part.commit);
    if ((first_new->index <= log_.last().index && !may_replace) || goes_back_in_time(*first_new)) {
      return false;
    }
    const auto known = static_cast<std::size_t>(first_new - part.entries.begin());
    if (const Result<void> appended = append_new(part.entries.from(known)); !appended) {
      return std::unexpected(appended.error());
    }
  }
  advance_commit_to(std::min(part.commit, Index{raw(part.previous.index) + part.entries.size()}));
  return true;
}

void Core::request_repair(LogId after) {
  ensure(repair_.fetch().has_value(), "a request belongs to a fetch");
  send(repair_.fetch()->source, RepairRequest{.term = hard_state_.term,
                                              .after = after,
                                              .snapshot = incoming_ ? std::optional(incoming_->id) : std::nullopt,
                                              .offset = incoming_ ? incoming_->stored : 0});
}

Result<void> Core::on(NodeId from, const RepairEntries& found) {
  const AppendRequest& part = found.part;
  ensure(part.term <= hard_state_.term, "admit() has adopted the term");
  if (!is_well_formed(part)) {
    return failure(ErrorCode::invalid, "a peer's entries for a repair are inconsistent (R-301)");
  }
  if (!is_repairing() || !repair_.is_fetching_from(from) || has_backlog()) {
    return {};
  }
  const Result<bool> is_held = mend(found);
  if (!is_held || !*is_held) {
    return is_held ? Result<void>{} : std::unexpected(is_held.error());
  }
  const LogId end = part.entries.empty() ? part.previous
                                         : LogId{.term = part.entries.back().term, .index = part.entries.back().index};
  const bool is_news = end.index > repair_.fetch()->reached;  // A repeated part asks for nothing.
  if (is_news) {
    repair_.note_progress(end.index, now_);
  }
  if (end.index >= found.last.index) {
    repair_.end_fetch();
    splice_salvage();
  } else if (is_news) {
    request_repair(end);
  }
  return {};
}

// ---- Repair without a leader: its peers.

LogReport Core::report(std::uint64_t attempt, bool is_inquiry) const {
  ensure(role() != Role::leader, "a leader shows its log to nobody (R-125)");
  const Incarnation incarnation = config_.incarnation.value_or(Incarnation{});
  LogReport own{.term = hard_state_.term,
                .attempt = attempt,
                .incarnation = incarnation.high ^ incarnation.low,
                .last = log_.last(),
                .commit = commit_,
                .ceiling = may_vouch() ? log_.last() : LogId{.term = Term{UINT64_MAX}, .index = unknown_index},
                .configuration = configurations_.effective_id(),
                .is_inquiry = is_inquiry};
  if (repair_.is_active()) {
    own.ceiling = std::max(own.ceiling, repair_.ceiling());
    own.configuration = std::max(own.configuration, repair_.configuration());
  }
  return own;
}

// A leader does not answer, because it may still count what the asking server acknowledged before its start.
Result<void> Core::on(NodeId from, const LogReport& shown) {
  ensure(shown.term <= hard_state_.term, "admit() has adopted the term");
  if (shown.is_inquiry && role() != Role::leader && !is_sticky(from)) {
    send(from, report(shown.attempt, false));
  }
  if (repair_.is_active()) {
    repair_.note(from, shown, configurations_.newest(), config_.self, now_);
  }
  return {};
}

Result<void> Core::on(NodeId from, const RepairRequest& request) {
  ensure(request.term <= hard_state_.term, "admit() has adopted the term");
  if (role() == Role::leader || repair_.is_reading_for(from)) {
    return {};
  }
  const Limits& limits = config_.limits;
  if (request.snapshot) {
    repair_.begin_read(from);
    snapshot_reads_.push_back(SnapshotRead{.peer = from, .id = request.snapshot, .offset = request.offset});
  } else if (request.after.index < log_.start().index) {
    repair_.begin_read(from);
    log_reads_.push_back(LogRead{
        .peer = from, .bound = request.after, .up_to = log_.start().index, .bytes_max = limits.message_bytes_max});
  } else if (log_.holds(request.after)) {
    send_repair(from, request.after,
                log_.range_within(next(request.after.index), limits.message_entries_max, limits.message_bytes_max));
  }
  return {};
}

void Core::send_repair(NodeId to, LogId before, Entries entries) {
  ensure(entries.empty() || entries.front().index == next(before.index), "entries follow their previous one (R-301)");
  send(to, RepairEntries{
               .part = {.term = hard_state_.term, .previous = before, .commit = commit_, .entries = std::move(entries)},
               .last = log_.last()});
}

}  // namespace quorate::raft
