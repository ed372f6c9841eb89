#include "replicated_log/raft/basic/follower_log.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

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

// Two entries with the same index and term are the same entry (the Log Matching Property). Skipping those means that a
// delayed or repeated message truncates nothing, so it cannot remove entries that have been acknowledged since.
Entries FollowerLog::new_part_of(const Entries& entries) const {
  ensure(state_->commit >= state_->log.start().index, "the terms after the commit index are in memory");
  const auto is_new = [this](const Entry& entry) {
    return entry.index > state_->commit && state_->log.term_at(entry.index) != entry.term;
  };
  return entries.from(static_cast<std::size_t>(std::ranges::find_if(entries, is_new) - entries.begin()));
}

bool FollowerLog::goes_back_in_time(const Entry& entry) const {
  const Index before = previous(entry.index);
  ensure(before <= state_->log.last().index, "a new entry leaves no gap in the log (R-301)");
  return before > state_->log.start().index && entry.time < state_->log.at(before).time;
}

// Extension. In Raft, every leader has all committed entries. That fails only if a majority of the disks lose
// what they have acknowledged, for example when they are restored from an old image. This server may then have the last
// copy of those entries, so it must neither overwrite them nor pretend that they match.
std::optional<Index> FollowerLog::find_lost_commit(const AppendRequest& request) const {
  const Log& log = state_->log;
  ensure(request.entries.empty() || request.entries.front().index > request.previous.index,
         "the entries start after prevLogIndex (R-301)");
  const auto has_other_term = [&](Index index, Term term) {
    return index <= state_->commit && log.known_term(index).value_or(term) != term;
  };
  // The term 0 says that the leader has no such entry (see AppendSender::on_follower_ahead).
  const bool is_missing = request.previous.term == Term{} && request.previous.index > request.commit;
  if (is_missing && request.previous.index <= state_->commit) {
    return request.previous.index;
  }
  if (has_other_term(request.previous.index, request.previous.term)) {
    return request.previous.index;
  }
  for (const Entry& entry : request.entries) {
    if (entry.index > state_->commit) {
      break;
    }
    // Servers that have lost their terms may use the same terms again, so the commands are compared too.
    const bool is_in_memory = entry.index > log.start().index;
    if (has_other_term(entry.index, entry.term) || (is_in_memory && log.at(entry.index).command != entry.command)) {
      return entry.index;
    }
  }
  return std::nullopt;
}

std::unexpected<Error> FollowerLog::lost_commit_error(Index index) const {
  ensure(index <= state_->commit, "a lost commit is at or below the commit index");
  return failure(ErrorCode::diverged,
                 "entry " + std::to_string(raw(index)) + " was committed here, and the leader of term " +
                     std::to_string(raw(state_->term())) +
                     " lacks it or holds another one in its place: a majority of the others lost what it had "
                     "acknowledged");
}

Result<void> FollowerLog::merge(const Entries& entries) {
  if (entries.empty()) {
    return {};
  }
  Result<std::vector<StoredConfiguration>> configurations = configurations_in(entries);
  if (!configurations) {
    return std::unexpected(std::move(configurations.error()));
  }
  // Figure 2, AppendEntries RPC: "3. If an existing entry conflicts with a new one (same index but different terms),
  // delete the existing entry and all that follow it."
  if (entries.front().index <= state_->log.last().index) {
    truncate(entries.front().index);
  }
  // "4. Append any new entries not already in the log."
  state_->log.append(entries);
  for (const Entry& entry : entries) {
    state_->newest_time = std::max(state_->newest_time, entry.time);
  }
  for (StoredConfiguration& stored : *configurations) {
    state_->configurations.append(stored.id, std::move(stored.configuration));
    state_->update_electorate();
  }
  return {};
}

Result<std::vector<StoredConfiguration>> FollowerLog::configurations_in(const Entries& entries) const {
  std::vector<StoredConfiguration> found;
  for (const Entry& entry : entries) {
    if (entry.kind != EntryKind::configuration) {
      continue;
    }
    Result<Configuration> decoded = state_->config.codec.decode(entry.command.view());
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

// An entry that a newer leader does not have was never committed, so it is safe to delete.
void FollowerLog::truncate(Index first) {
  ensure(first > state_->commit, "a committed entry is never truncated (I-105)");
  ensure(first > state_->as_follower()->verified, "entries that match the leader's are never truncated (I-103)");
  state_->log.truncate(first);
  ensure(state_->log.last().index >= state_->commit && state_->log.durable() <= state_->log.last().index,
         "the commit index and the durable index lie within the truncated log (R-106)");
  disk_->forget_entries_after(state_->log.last().index);
  // If a configuration entry has been deleted, the one before it is in force again.
  if (state_->configurations.truncate(first)) {
    state_->update_electorate();
  }
}

void FollowerLog::commit_up_to(Index index) {
  ensure(index <= state_->log.last().index, "the commit index never passes the end of the log");
  if (incoming_->id() && incoming_->id()->point.index <= index) {
    incoming_->discard();  // The log has caught up with that snapshot.
  }
  state_->commit = std::max(state_->commit, index);
}

}  // namespace quorate::raft
