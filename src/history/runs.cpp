#include "history/runs.hpp"

#include <algorithm>
#include <string_view>

#include "base/text.hpp"
#include "history/login_text.hpp"
#include "history/paths.hpp"
#include "tree/common/path.hpp"
#include "wire/zookeeper/client/changes.hpp"

namespace quorate::history {
namespace {

// The memory limit for queued runs. Runs are returned in order, so they pile up while the first one is still open.
constexpr std::size_t run_backlog_bytes_max = 64U << 20;
constexpr std::size_t open_runs_max = 64;  // The limit for each session.

bool is_of_ephemeral(const zk::Change& change) {
  return (change.after ? change.after : change.before)->kind == zk::ZnodeKind::ephemeral;
}

// Whether the delete belongs to the run because it lies below `run.top`. This counts only if the run deleted `run.top`
// itself or used a multi. A few deleted siblings are no evidence that their parent's whole subtree was being deleted.
bool is_below_top(const Run& run, const zk::Change& change) {
  return (run.is_top_deleted || run.newest.position.ordinal > 0 || change.position.zxid == run.first.zxid) &&
         run.top != "/" && change.path != run.top && is_within(change.path, run.top);
}

// Whether `run.top` may move up to an ancestor in order to include this delete. A delete from another transaction
// qualifies only if its znode is a sibling that never had children. Deletes under different parents could be an
// interrupted recursive delete, but could equally be unrelated.
bool may_widen(const Run& run, const zk::Change& change) {
  if (change.position.zxid == run.newest.position.zxid) {
    return true;
  }
  const bool is_whole = run.is_top_deleted && (run.count > 1 || run.newest.before->counter > 0);
  const bool is_alike = change.author && change.cause == zk::ChangeCause::request &&
                        is_of_ephemeral(change) == is_of_ephemeral(run.newest) && change.before->counter == 0 &&
                        tree::parent_of(change.path) == tree::parent_of(run.newest.path);
  return !is_whole && (is_alike || change.position.zxid == run.first.zxid) && !is_within(run.top, change.path) &&
         common_top(run.top, change.path).size() > run.fence;
}

// Whether `change` is a single delete with a hidden author that precedes a run of batched deletes. A command that
// deletes in batches does not begin with single deletes, so this delete probably comes from another client, such as a
// worker that has finished a job.
bool is_single_before_batch(const Run& run, const zk::Change& change) {
  return !change.author && change.position.ordinal == 0 && change.position.zxid != run.first.zxid &&
         run.newest.position.ordinal > 0;
}

}  // namespace

RunGrouper::Key RunGrouper::key_of(const zk::Change& change) {
  return {change.cause, change.author ? std::optional(change.author->session_id) : std::nullopt};
}

void RunGrouper::add(zk::Change change) {
  // take() cannot return any run while the first one is open. So close the first run after a long pause, or when the
  // queue takes too much memory.
  if (!runs_.empty() &&
      (runs_.front().first_time_ms - change.time_ms > run_pause_ms_max || bytes_ > run_backlog_bytes_max)) {
    close(runs_.front());
  }
  const Key key = key_of(change);
  const bool is_delete = change.type == zk::ChangeType::deleted;
  const Run* owner = is_delete ? join(change) : nullptr;
  pass(key, change, owner);
  if (key.second && is_delete) {
    // Also keep runs with a hidden author from spanning this delete. Their undo cannot filter by session, and would
    // revert this delete too.
    pass({key.first, std::nullopt}, change, owner);
  }
  if (owner != nullptr) {
    return;
  }
  bytes_ += wire::reply_bytes_of(change);
  Run run{.first = change.position,
          .first_time_ms = change.time_ms,
          .top = change.path,
          .is_top_deleted = is_delete,
          .is_open = is_delete};
  run.newest = std::move(change);
  runs_.push_back(std::move(run));
  if (is_delete) {
    std::vector<Run*>& open = open_[key];
    open.insert(open.begin(), &runs_.back());
    if (open.size() > open_runs_max) {
      close(*open.back());
    }
  }
}

Run* RunGrouper::join(const zk::Change& change) {
  const auto open = open_.find(key_of(change));
  if (open == open_.end()) {
    return nullptr;
  }
  std::vector<Run*>& runs = open->second;
  for (const auto fits : {is_below_top, may_widen}) {
    const auto found = std::ranges::find_if(runs, [&](const Run* run) {
      const bool is_lock = run->count > 1 && is_of_ephemeral(run->newest) && !is_of_ephemeral(change) &&
                           change.position.zxid != run->first.zxid;
      return run->first_time_ms - change.time_ms <= run_pause_ms_max && !is_lock &&
             !is_single_before_batch(*run, change) && fits(*run, change);
    });
    if (found != runs.end()) {
      std::rotate(runs.begin(), found, found + 1);
      Run& run = *runs.front();
      run.is_top_deleted = run.is_top_deleted && is_within(change.path, run.top);
      run.top.resize(common_top(run.top, change.path).size());
      run.first = change.position;
      run.first_time_ms = change.time_ms;
      ++run.count;
      return &run;
    }
  }
  return nullptr;
}

void RunGrouper::pass(const Key& key, const zk::Change& change, const Run* owner) {
  const auto open = open_.find(key);
  if (open == open_.end() || change.type == zk::ChangeType::counter_raised) {
    return;
  }
  const bool alters_tree = (!change.before || !change.after) && !is_of_ephemeral(change);
  std::vector<Run*> ended;
  for (Run* run : open->second) {
    if (run == owner) {
      continue;
    }
    if (change.position.zxid == run->first.zxid || (alters_tree && overlaps(change.path, true, run->top))) {
      ended.push_back(run);
    } else if (alters_tree) {
      run->fence = std::max(run->fence, common_top(run->top, change.path).size());
    }
  }
  for (Run* run : ended) {
    close(*run);
  }
}

void RunGrouper::close(Run& run) {
  if (std::exchange(run.is_open, false)) {
    const auto open = open_.find(key_of(run.newest));
    std::erase(open->second, &run);
    if (open->second.empty()) {
      open_.erase(open);
    }
  }
}

void RunGrouper::close_all() {
  while (!open_.empty()) {
    close(*open_.begin()->second.front());
  }
}

std::optional<Run> RunGrouper::take() {
  if (runs_.empty() || runs_.front().is_open) {
    return std::nullopt;
  }
  Run run = std::move(runs_.front());
  runs_.pop_front();
  bytes_ -= wire::reply_bytes_of(run.newest);
  return run;
}

std::string author_text(const zk::Change& change) {
  if (change.cause == zk::ChangeCause::cleanup || change.cause == zk::ChangeCause::membership) {
    return "the server";
  }
  const std::string session = change.author ? "session " + hex_id(change.author->session_id) : "a session";
  if (change.cause == zk::ChangeCause::session_expired) {
    return session + " expired";
  }
  std::string names;
  if (change.author) {
    const zk::Author& author = *change.author;
    for (std::size_t at = 0; at < author.identities.size(); ++at) {
      append_item(names,
                  login_text(author.identities[at], at < author.fingerprints.size() ? author.fingerprints[at] : ""));
    }
    names = (names.empty() ? "anonymous" : names) + " (" + change.author->address + ")";
  }
  if (change.cause == zk::ChangeCause::session_closed) {
    return session + " closed" + (names.empty() ? "" : " by " + names);
  }
  return names.empty() ? "(author withheld)" : names;
}

}  // namespace quorate::history
