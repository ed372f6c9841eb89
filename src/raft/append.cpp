// A follower's half of replication (dissertation 3.5; ).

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
  // a repeated message cuts nothing.
  const auto is_new = [this](const Entry& entry) {
    return entry.index > commit_ && log_.term_at(entry.index) != entry.term;
  };
  const auto first_new = std::ranges::find_if(request.entries, is_new);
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
  if (follower.verified <= log_.durable()) {
    answer(follower, is_asked);
  }
  return {};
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
  if (heartbeat.commit > log_.last().index) {
    return failure(ErrorCode::invalid, "a leader's heartbeat commits entries that this server never had (R-303)");
  }
  if (Result<void> followed = follow(from, heartbeat.term); !followed) {
    return followed;
  }
  auto& follower = std::get<Follower>(role_);
  ensure(follower.leader == from, "who speaks in the current term leads it (R-215)");
  if (!incoming_ || !incoming_->is_installing) {  // Else the log is about to be replaced.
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

}  // namespace quorate::raft
