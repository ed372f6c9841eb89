#include "replicated_log/raft/extensions/log_repair.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/raft/common/quorum.hpp"
#include "support/base/ensure.hpp"

namespace quorate::raft {

namespace {

// Non-members are added to a survey only while it has fewer servers than this.
constexpr std::size_t surveyed_max = 64;
constexpr std::int64_t fetch_timeouts_max = 16;  // A fetch waits at most this many election timeouts for a message.

// Returns a position in `log` that an entry of `run` is known to follow.
std::optional<LogId> find_link(const SalvagedRun& run, const Log& log, Index commit) {
  ensure(!run.entries.empty() && run.entries.back().index > commit, "a salvaged run ends after the commit index");
  const Entry& first = run.entries.front();
  // By the log matching property, one entry in common makes all earlier ones equal.
  for (Index index = std::min(log.last().index, run.entries.back().index); index >= std::max(first.index, commit);
       index = previous(index)) {
    const LogId id{.term = run.entries[raw(index) - raw(first.index)].term, .index = index};
    if (log.holds(id)) {
      return id;
    }
  }
  const Index before = previous(first.index);
  const std::optional<Term> term = before < commit ? std::nullopt : log.term_at(before);
  // Otherwise the salvaged entries may directly follow the log's entry at `before`. That is certain if this entry has
  // the term `run.previous_term`, if it has the same term as `first`, or if it and `first` are both committed.
  const bool is_link =
      term && (term == run.previous_term || term == first.term || (before == commit && run.commit >= first.index));
  return is_link ? std::optional(LogId{.term = *term, .index = before}) : std::nullopt;
}

bool is_other_voter(const Configuration& configuration, const Member& member, NodeId self) {
  return member.id != self && is_voter(configuration, member.id) && !is_awaited(member);
}

}  // namespace

void LogRepair::begin(Loss loss, std::uint64_t attempt) {
  ensure(!is_active(), "only one repair runs at a time");
  ensure(peers_.empty() && !fetch_, "a repair begins without reports and without a fetch");
  loss_ = std::move(loss);
  attempt_ = attempt;
  fetch_timeout_us_ = timing_.election_us;
}

void LogRepair::end() {
  loss_.reset();
  peers_.clear();
  fetch_.reset();
}

std::optional<RepairEntries> LogRepair::take_salvage(const Log& log, Index commit) {
  ensure(commit <= log.last().index, "the commit index lies within the log");
  std::vector<SalvagedRun>& runs = loss_->salvage;
  std::erase_if(runs,
                [commit](const SalvagedRun& run) { return run.entries.empty() || run.entries.back().index <= commit; });
  for (auto run = runs.begin(); run != runs.end(); ++run) {
    if (const std::optional<LogId> link = find_link(*run, log, commit)) {
      const Entry& last = run->entries.back();
      RepairEntries found{.part = {.term = last.term,
                                   .previous = *link,
                                   .commit = run->commit,
                                   .entries = run->entries.from(raw(link->index) + 1 - raw(run->entries[0].index))},
                          .last = {.term = last.term, .index = last.index}};
      runs.erase(run);
      return found;
    }
  }
  return std::nullopt;
}

void LogRepair::next_attempt() {
  ensure(is_active(), "a survey runs only during a repair");
  ++attempt_;
  for (auto& [id, peer] : peers_) {
    peer.has_answered = false;
  }
}

std::vector<NodeId> LogRepair::take_due(const StoredConfiguration& own, NodeId self, MonoTime now) {
  ensure(is_active(), "a survey runs only during a repair");
  std::vector<NodeId> due;
  if (now < ask_again_) {
    return due;
  }
  ask_again_ = after_us(now, timing_.heartbeat_us);
  if (std::exchange(surveyed_, own.id) != own.id) {
    is_fenced_ = false;
    next_attempt();
  }
  for (const Member& member : own.configuration.members) {
    if (member.id != self) {
      peers_.try_emplace(member.id);
    }
  }
  for (const auto& [id, peer] : peers_) {
    due.push_back(id);
  }
  return due;
}

void LogRepair::meet(NodeId peer) {
  ensure(peer != NodeId{}, "a peer has an id");
  if (is_active() && peers_.size() < surveyed_max) {
    peers_.try_emplace(peer);
  }
}

void LogRepair::note(NodeId from, const LogReport& report, const StoredConfiguration& own, NodeId self, MonoTime now) {
  ensure(from != self, "reports come from other servers");
  meet(from);
  const auto found = peers_.find(from);
  if (found == peers_.end()) {
    return;
  }
  Peer& peer = found->second;
  const bool is_answer = !report.is_inquiry && report.attempt == attempt_;
  if (is_answer || !peer.has_answered) {
    peer = Peer{.report = report, .has_answered = is_answer, .heard = now};
  }
  ensure(!peer.has_answered || peer.report->attempt == attempt_, "only an answer to this attempt counts (R-009)");
  if (!is_fenced_ && surveyed_ == own.id && have_all_answered(own.configuration, self)) {
    is_fenced_ = true;
    next_attempt();
  }
}

// A server with another incarnation has lost its disk, so its answer says nothing about what the member once had.
const LogReport* LogRepair::answer_of(const Member& member) const {
  ensure(is_active(), "survey answers are read only during a repair");
  const auto found = peers_.find(member.id);
  const bool counts = found != peers_.end() && found->second.has_answered &&
                      found->second.report->incarnation == (member.incarnation_high ^ member.incarnation_low);
  return counts ? &*found->second.report : nullptr;
}

bool LogRepair::have_all_answered(const Configuration& own, NodeId self) const {
  ensure(!peers_.contains(self), "the survey does not include this server");
  return std::ranges::all_of(own.members, [&](const Member& member) {
    return !is_other_voter(own, member, self) || answer_of(member) != nullptr;
  });
}

// The survey can prove that no entry after `last` was committed. If no other voter has such an entry now, only servers
// that have lost data can have had one, and those report a `ceiling` above `last`. If they are not a quorum, no such
// entry was ever committed.
//
// The count needs the right set of voters. So this log's newest configuration must be committed, and no voter may have
// stored a later one.
bool LogRepair::is_complete(LogId last, Index commit, const StoredConfiguration& own, NodeId self) const {
  ensure(commit <= last.index, "the commit index lies within the log");
  if (last >= loss_->ceiling) {
    return true;
  }
  const Configuration& configuration = own.configuration;
  if (!is_fenced_ || surveyed_ != own.id || own.id.index > commit || loss_->configuration > own.id ||
      !is_voter(configuration, self)) {
    return false;
  }
  ensure(own.id.index <= last.index, "the configuration entry lies within the log");
  const auto has_no_more = [&](const Member& member) {
    const LogReport* const answer = answer_of(member);
    return !is_other_voter(configuration, member, self) ||
           (answer != nullptr && answer->last <= last && answer->configuration <= own.id);
  };
  const auto may_have_had_more = [&](NodeId voter) {
    const LogReport* const answer = answer_of(*find_member(configuration, voter));
    return voter == self || (answer != nullptr && answer->ceiling > last);
  };
  return std::ranges::all_of(configuration.members, has_no_more) &&
         !Electorate(configuration).has_quorum(may_have_had_more);
}

bool LogRepair::is_recent(const Peer& peer, MonoTime now) const {
  return peer.report && elapsed_us(peer.heard, now) < 2 * timing_.election_us;
}

LogRepair::Wait LogRepair::wait(const Configuration& own, NodeId self, MonoTime now) const {
  Wait wait;
  wait.source = fetch_ ? fetch_->source : NodeId{};
  for (const Member& member : own.members) {
    if (!is_other_voter(own, member, self)) {
      continue;
    }
    const auto found = peers_.find(member.id);
    if (found == peers_.end() || !is_recent(found->second, now)) {
      wait.absent.push_back(member.id);
    } else if (found->second.report->ceiling > found->second.report->last) {
      wait.doubtful.push_back(member.id);
    }
  }
  return wait;
}

// The peers take turns, so that a peer which cannot deliver does not block the repair.
bool LogRepair::begin_fetch(LogId last, Index commit, MonoTime now) {
  ensure(is_active(), "a fetch starts only during a repair");
  if (fetch_ && now < fetch_->deadline) {
    return false;
  }
  if (std::exchange(fetch_, std::nullopt)) {
    fetch_timeout_us_ = std::min(2 * fetch_timeout_us_, fetch_timeouts_max * timing_.election_us);
  }
  const auto has_more = [&](const auto& each) {
    const Peer& peer = each.second;
    return is_recent(peer, now) && (peer.report->last > last || peer.report->commit > commit);
  };
  auto source = std::find_if(peers_.upper_bound(last_source_), peers_.end(), has_more);
  if (source == peers_.end()) {
    source = std::ranges::find_if(peers_, has_more);
  }
  if (source == peers_.end()) {
    return false;
  }
  last_source_ = source->first;
  fetch_ = Fetch{.source = last_source_, .reached = commit, .deadline = after_us(now, fetch_timeout_us_)};
  return true;
}

void LogRepair::note_progress(Index reached, MonoTime now) {
  ensure(fetch_.has_value(), "progress is recorded only during a fetch");
  fetch_->reached = std::max(fetch_->reached, reached);
  fetch_->deadline = after_us(now, fetch_timeout_us_);
}

}  // namespace quorate::raft
