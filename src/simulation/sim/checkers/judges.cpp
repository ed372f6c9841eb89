#include "simulation/sim/checkers/judges.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>
#include <variant>

#include "replicated_log/raft/describe.hpp"
#include "simulation/sim/checkers/ignored_events.hpp"
#include "simulation/sim/checkers/majority.hpp"

namespace quorate::sim {
namespace {

std::uint64_t key_of(Term term, Index index) {
  return (raw(term) << 40U) ^ raw(index);
}

}  // namespace

void Judges::violate(std::string invariant, std::string words) {
  if (!violation_) {
    violation_ = Violation{.invariant = std::move(invariant), .words = std::move(words)};
  }
}

raft::LogId Judges::committed_id(Index index) const {
  return raft::LogId{.term = canon_.at(index).value_or(Position{}).term, .index = index};
}

Judges::Server& Judges::make_server(NodeId id) {
  if (raw(id) >= servers_.size()) {
    servers_.resize(raw(id) + 1);
  }
  std::unique_ptr<Server>& server = servers_[raw(id)];
  if (!server) {
    server = std::make_unique<Server>();
  }
  return *server;
}

const Judges::Server* Judges::find_server(NodeId id) const {
  return raw(id) < servers_.size() ? servers_[raw(id)].get() : nullptr;
}

std::string Judges::name(NodeId id) const {
  return "server " + std::to_string(raw(id));
}

// ---- The disk: I-106, I-107.

bool Judges::matches(const Server& server, const raft::Recovered& log, const LogModel& recovered) {
  const bool is_same = server.durable.last() == recovered.last() && server.durable.back() == recovered.back();
  // The log also matches if the previous process crashed while replacing its log with a received snapshot. That
  // happens only if the old log lacked the snapshot's last entry, which must thus be above the commit index.
  const bool is_replaced = log.entries.empty() && log.snapshot.index > server.commit &&
                           server.durable.at(log.snapshot.index) != recovered.back();
  return server.hard_state == log.hard_state && (is_same || is_replaced);
}

// Forgets a term that never became durable. The server sent nothing in it, so the term may be used again.
void Judges::forget_unsaid(NodeId id, Term durable_term) {
  const Server& server = server_of(id);
  // Only a sole voter can lead a term before it is durable. A term that was durable, but lost to damage, is kept.
  std::erase_if(leaders_, [&](const auto& reign) {
    return reign.second.leader == id && reign.second.incarnation == server.incarnation && reign.first == server.led &&
           excuses("I-101", unless("unsaid-term", reign.first > std::max(durable_term, server.hard_state.term)));
  });
  for (const PendingWrite& write : server.writes) {
    Index index = write.first;
    for (const Position& position : write.entries) {
      if (excuses("I-104", unless("unsaid-term", position.term > durable_term))) {
        known_.erase(key_of(position.term, index));
      }
      index = next(index);
    }
  }
}

bool Judges::recovered(NodeId id, const raft::Recovered& log, bool has_rot) {
  if (log.loss ? ignores({"I-112", "R-124", "R-125"}) : ignores({"I-107", "I-112"})) {
    return true;
  }
  Server& server = server_of(id);
  LogModel model;
  const Index start = log.snapshot.index;
  Position position = position_of_snapshot(server, log.snapshot);
  if (checks("I-112", unless_rolled_back()) && (start > canon_.last() || committed_id(start) != log.snapshot)) {
    violate("I-112",
            name(id) + " recovers a snapshot at " + raft::describe(log.snapshot) + " that was never committed");
    return false;
  }
  model.reset(start, position);
  for (const raft::Entry& entry : log.entries) {
    position = follow(position, entry);
    model.put(entry.index, position);
    judge_match(id, entry.index, position);
  }
  // The log must hold every write that was reported durable, followed by any prefix of the pending writes.
  const bool is_older = std::exchange(server.is_older, false);
  const bool knows_loss = log.loss && has_rot && !is_older;
  if (knows_loss) {
    judge_loss(id, server, log);
  }
  forget_unsaid(id, log.hard_state.term);
  if (take_early_vote(server.writes, id, log.hard_state)) {
    server.hard_state = log.hard_state;
  }
  bool is_promised = matches(server, log, model);
  while (!is_promised && !server.writes.empty()) {
    land_oldest(server.writes, server.hard_state, server.durable);
    is_promised = matches(server, log, model);
  }
  if (!is_promised && is_older) {
    server.former = server.durable;
    forget_votes(id, log.hard_state.term);
  }
  if (checks("I-107", unless("older-copy", is_older), unless("known-damage", knows_loss)) && !is_promised) {
    violate("I-107",
            fmt::format("{} recovers a log that ends at {}.{} in term {}, voting {}: it had promised {}.{}", name(id),
                        raw(model.back().term), raw(model.last()), raw(log.hard_state.term), raw(log.hard_state.vote),
                        raw(server.durable.back().term), raw(server.durable.last())));
  }
  if (id == witness_.id && std::max(start, log.commit_hint) < witness_.commit) {
    witness_ = {};  // It has crashed before it recorded the commit.
  }
  server.durable = model;
  server.memory = std::move(model);
  server.hard_state = log.hard_state;
  server.newest = log.hard_state;
  server.led = Term{};
  server.writes.clear();
  server.commit = start;
  server.applied = start;
  server.configuration = Index{};
  server.search = Search{};
  return is_promised;
}

void Judges::wiped(NodeId id, std::uint64_t incarnation) {
  Server& server = server_of(id);
  LogModel former = std::move(raw(server.owed.term) != 0 ? server.former : server.durable);
  server = Server{.former = std::move(former), .counted = {}, .incarnation = incarnation};
  forget_votes(id, Term{});
}

// Moves the server's votes of term `from` and later to former_votes_. The disk has lost these votes, but a candidate
// may already have counted them.
void Judges::forget_votes(NodeId id, Term from) {
  for (auto vote = votes_.lower_bound({id, from}); vote != votes_.end() && vote->first.first == id;) {
    former_votes_.emplace(id, vote->first.second, vote->second);
    vote = votes_.erase(vote);
  }
}

bool Judges::is_committed(const LogModel& log, Index index) const {
  const std::optional<Position> known = canon_.at(index);
  return known && log.at(index) == known;
}

void Judges::staged(const raft::Core& core, raft::PersistToken token, const std::optional<raft::HardState>& hard_state,
                    std::span<const raft::Entry> entries) {
  if (is_retired_) {
    count_ignored_write(*this, core.role(), hard_state.has_value(), entries);
    return;
  }
  Server& server = server_of(core.self());
  PendingWrite write{.token = token, .hard_state = hard_state, .first = {}, .entries = {}};
  if (hard_state) {
    judge_hard_state(core.self(), server, *hard_state);
  }
  if (!entries.empty()) {
    write.first = entries.front().index;
    if (core.role() == raft::Role::leader && checks("I-103") && write.first <= server.memory.last()) {
      violate("I-103", name(core.self()) + " changes its own log while it leads");
    }
    if (write.first <= server.memory.last()) {
      ++truncations_;
      // Every leader has all committed entries (I-104), so no server may replace one, whatever its own commit index.
      if (write.first <= server.commit ||
          (checks("I-105", unless_rolled_back()) && is_committed(server.memory, write.first))) {
        violate("I-105", fmt::format("{} cuts entry {}, which is committed", name(core.self()), raw(write.first)));
      }
      server.memory.truncate(write.first);
      server.configuration = std::min(server.configuration, previous(write.first));
    }
  }
  for (const raft::Entry& entry : entries) {
    const Position position = follow(server.memory.back(), entry);
    server.memory.put(entry.index, position);
    judge_match(core.self(), entry.index, position);
    write.entries.push_back(position);
    if (entry.kind == raft::EntryKind::configuration) {
      judge_configuration(core, server, entry);
    }
  }
  server.writes.push_back(std::move(write));
}

void Judges::judge_hard_state(NodeId id, Server& server, const raft::HardState& next) {
  const raft::HardState& known = server.newest;
  if (checks("I-106") && next.term < known.term) {
    violate("I-106", fmt::format("{} goes back from term {} to {}", name(id), raw(known.term), raw(next.term)));
  }
  if (next.term == known.term && known.vote != NodeId{} && checks("I-102") && next.vote != known.vote) {
    violate("I-102", fmt::format("{} changes its vote of term {} from {} to {}", name(id), raw(known.term),
                                 raw(known.vote), raw(next.vote)));
  }
  server.newest = next;
}

void Judges::persisted(NodeId id, raft::PersistToken token) {
  if (is_retired_) {
    return;
  }
  Server& server = server_of(id);
  while (!server.writes.empty() && server.writes.front().token <= token) {
    land_oldest(server.writes, server.hard_state, server.durable);
  }
}

// ---- Sent messages: I-101, I-102, I-106.

void Judges::sent(NodeId id, NodeId to, const raft::Message& message) {
  if (is_retired_) {
    count_ignored_message(*this, message);
    return;
  }
  const Server& server = server_of(id);
  const auto* request = std::get_if<raft::VoteRequest>(&message);
  const auto* vote = std::get_if<raft::VoteReply>(&message);
  const bool proposes =
      (request != nullptr && request->is_pre) || (vote != nullptr && vote->is_pre && vote->is_granted);
  if (!proposes && checks("I-106") && raft::term_of(message) > durable_term(id)) {
    violate("I-106", name(id) + " sends a message in a term that is not durable: " + raft::describe(message));
  }
  judge_quiet(id, to, message);
  if (std::holds_alternative<raft::TimeoutNow>(message)) {
    judge_transfer(id, to, raft::term_of(message));
  }
  if (const auto* flushed = std::get_if<raft::LeaderFlushed>(&message)) {
    judge_announcement(id, *flushed);
  } else if (const auto* own = std::get_if<raft::VoterFlushed>(&message);
             own != nullptr && reign(own->term).leader == id) {
    judge_announcement(id, {.term = own->term, .index = own->index});
  }
  shortcuts_.sent(id, to, message, server.durable.last());
  const auto* reply = std::get_if<raft::AppendReply>(&message);
  if (reply != nullptr) {
    judge_search(id, to, *reply);
  }
  // Compare the entries and not only their indexes, because the disk may still hold an entry that is being replaced
  // . A reply of an older term is excused, because a later leader may have replaced its entries.
  if (reply != nullptr && reply->is_accepted &&
      checks("I-106", unless("later-term", reply->term < server.newest.term)) &&
      (reply->match > server.durable.last() || server.durable.at(reply->match) != server.memory.at(reply->match))) {
    violate("I-106", name(id) + " acknowledges what is not durable: " + raft::describe(message));
  }
  if (vote != nullptr && !vote->is_pre && vote->is_granted) {
    judge_vote(id, vote->term, to);
    if (server.hard_state.term == vote->term && checks("I-106") && server.hard_state.vote != to) {
      violate("I-106", name(id) + " grants a vote that is not durable");
    }
  }
  if (request != nullptr && server.is_candidate && checks("R-402") && !raft::is_voter(server.counted, to)) {
    violate("R-402", fmt::format("{} requests a vote from server {}, which is not a voter", name(id), raw(to)));
  }
  if (request != nullptr && !request->is_pre) {
    judge_vote(id, request->term, id);
    const bool is_durable = server.hard_state.term > request->term || server.hard_state.vote == id;
    // The request's last entry need not be durable if a leader replaced that entry while the request was queued.
    const std::optional<Position> claimed = server.memory.at(request->last.index);
    const std::optional<Position> last = server.durable.at(request->last.index);
    const bool is_claimed = claimed && claimed->term == request->last.term;
    if (!is_durable ||
        (checks("I-106", unless("replaced-entry", !is_claimed)) && (!last || last->term != request->last.term))) {
      violate("I-106", name(id) + " requests votes before its own vote and log are durable");
    }
  }
}

void Judges::judge_announcement(NodeId id, const raft::LeaderFlushed& flushed) {
  if (!checks("I-106", unless_rolled_back())) {
    return;
  }
  const auto reign = leaders_.find(flushed.term);
  if (reign == leaders_.end() || reign->second.leader != id || flushed.index > server_of(id).durable.last()) {
    violate("I-106", name(id) + " announces what it has not flushed as the leader: " + raft::describe(flushed));
    return;
  }
  reign->second.announced = std::max(reign->second.announced, flushed.index);
}

void Judges::judge_vote(NodeId voter, Term term, NodeId candidate) {
  const auto [known, is_new] = votes_.try_emplace({voter, term}, candidate);
  if (checks("I-102") && known->second != candidate) {
    violate("I-102", fmt::format("{} votes for {} and {} in term {}", name(voter), raw(known->second), raw(candidate),
                                 raw(term)));
  }
}

Judges::Reign Judges::reign(Term term) const {
  const auto known = leaders_.find(term);
  return known == leaders_.end() ? Reign{} : known->second;
}

void Judges::led(const raft::Core& core, MonoTime now) {
  if (ignores({"I-101", "I-104", "I-108"})) {
    return;
  }
  Server& server = server_of(core.self());
  const auto [known, is_new] =
      leaders_.try_emplace(core.term(), Reign{.leader = core.self(), .since = now, .incarnation = server.incarnation});
  if (checks("I-101", unless_rolled_back()) &&
      (known->second.leader != core.self() || known->second.incarnation != server.incarnation)) {
    violate("I-101", fmt::format("servers {} and {} both lead term {}", raw(known->second.leader), raw(core.self()),
                                 raw(core.term())));
  }
  successions_ += is_new && known != leaders_.begin() && std::prev(known)->second.leader != core.self() ? 1U : 0U;
  server.led = core.term();
  judge_election(core, server);
  // The leader needs only the entries that were committed in earlier terms. A paused candidate may win its election
  // late, when a newer term has already committed more.
  const auto later = committed_in_.lower_bound(core.term());
  if (later == committed_in_.begin()) {
    return;
  }
  const Index needed = std::prev(later)->second;
  const std::optional<Position> held = server.memory.at(needed);
  const bool is_in_snapshot = !held && server.memory.last() >= needed;
  if (checks("I-104", unless_rolled_back(), unless("entry-in-snapshot", is_in_snapshot)) && held != canon_.at(needed)) {
    violate("I-104", fmt::format("{} leads term {} without the committed entry {}", name(core.self()), raw(core.term()),
                                 raw(needed)));
  }
}

// Checks that a quorum has voted for the new leader. The leader may already have appended a new configuration, so a
// quorum of the previous configuration is accepted too.
void Judges::judge_election(const raft::Core& core, const Server& server) {
  const Term term = core.term();
  const auto has_voted = [&](NodeId id) {
    const auto vote = votes_.find({id, term});
    // A sole voter may lead before its own vote is durable. For other candidates, I-106 checks that it is durable.
    const bool is_own = id == core.self() && server.newest == raft::HardState{.term = term, .vote = id};
    return is_own || (vote != votes_.end() && vote->second == core.self()) ||
           excuses("I-108", unless("lost-promise", former_votes_.contains({id, term, core.self()})));
  };
  if (checks("I-108") && !holds_for_quorum(server.counted, has_voted) &&
      !holds_for_quorum(core.configuration(), has_voted)) {
    violate("I-108", fmt::format("{} leads term {} without the votes of a quorum", name(core.self()), raw(term)));
  }
}

// ---- Logs and commitment: I-104, I-105, I-108, I-111.

void Judges::judge_match(NodeId id, Index index, const Position& position) {
  const auto [known, is_new] = known_.try_emplace(key_of(position.term, index), position.hash);
  if (checks("I-104", unless_rolled_back()) && known->second != position.hash) {
    violate("I-104", fmt::format("{} differs from another server in its log up to {}.{}", name(id), raw(position.term),
                                 raw(index)));
  }
}

void Judges::turned(const raft::Core& core) {
  judge_bounds(core);
  if (ignores({"I-111"})) {
    return;
  }
  Server& server = server_of(core.self());
  if (core.commit_index() != server.commit) {
    judge_commit(core, server);
  }
  if (raw(server.owed.term) != 0 && !core.repair().is_active()) {
    judge_repair(core.self(), server);
  }
  if (core.role() == raft::Role::leader) {
    judge_progress(core);
  }
  if (server.counted_id != core.configuration_id()) {
    server.counted_id = core.configuration_id();
    server.counted = core.configuration();
  }
  shortcuts_.turned(core);
  server.is_candidate = core.role() == raft::Role::candidate;
}

void Judges::judge_commit(const raft::Core& core, Server& server) {
  const Index commit = core.commit_index();
  if (checks("I-105") && commit < server.commit) {
    violate("I-105", name(core.self()) + " lowers its commit index");
    return;
  }
  server.commit = commit;
  const bool is_news = commit > canon_.last();
  judge_fork(server.memory, commit);
  for (Index index = next(canon_.last()); index <= commit; index = next(index)) {
    const std::optional<Position> position = server.memory.at(index);
    if (checks("I-105") && !position) {
      violate("I-105", fmt::format("{} commits {}, which it does not hold", name(core.self()), raw(index)));
      return;
    }
    inherited_ += position->term < core.term() ? 1U : 0U;
    canon_.put(index, *position);
    if (on_commit_) {
      on_commit_(core.log().at(index));
    }
  }
  if (checks("I-109", unless_rolled_back()) && server.memory.at(commit) != canon_.at(commit)) {
    violate("I-109",
            fmt::format("{} commits another entry {} than was committed before", name(core.self()), raw(commit)));
  }
  if (is_news) {
    judge_quorum(core, server, commit);
    committed_in_[canon_.back().term] = commit;
  }
}

bool Judges::is_held(const raft::Configuration& configuration, Index index) {
  const auto holds = [this, index](NodeId id) {
    const Server* server = find_server(id);
    return server != nullptr && server->durable.at(index) == canon_.at(index);
  };
  if (holds_for_quorum(configuration, holds)) {
    return true;
  }
  // An acknowledgement still counts after the disk that held the entry is lost. A repair must then restore it.
  for (const raft::Member& member : configuration.members) {
    if (find_server(member.id) != nullptr) {
      server_of(member.id).relied_on = index;
    }
  }
  return holds_for_quorum(configuration, [&](NodeId id) {
    const Server* server = find_server(id);
    return holds(id) || (server != nullptr &&
                         excuses("I-105", unless("lost-promise", server->former.at(index) == canon_.at(index))));
  });
}

// Checks the first server that commits an entry. That server must be the leader of the entry's term, or a
// follower that was told of the leader's flush. A quorum must have the entry on disk. The quorum may be that of
// a configuration that was only just appended, because configurations take effect at once.
void Judges::judge_quorum(const raft::Core& core, const Server& server, Index index) {
  if (canon_.back().term != server.led && index <= reign(canon_.back().term).announced) {
    if (checks("I-105", unless_rolled_back()) && !is_held(core.configuration_at(index).configuration, index)) {
      violate("I-105",
              fmt::format("{} commits {} early, and no quorum holds it on disk", name(core.self()), raw(index)));
    }
    return;
  }
  if (checks("I-104", unless_rolled_back()) && (canon_.back().term != server.led || server.led == Term{})) {
    violate("I-104", fmt::format("{} is the first to commit {}.{}, and the newest term that it led is {}",
                                 name(core.self()), raw(canon_.back().term), raw(index), raw(server.led)));
  }
  if (checks("I-105", unless_rolled_back()) && !is_held(server.counted, index) &&
      !is_held(core.configuration(), index)) {
    violate("I-105",
            fmt::format("{} commits {} without a quorum that holds it on disk", name(core.self()), raw(index)));
  }
}

// Counts the situation of the Raft paper's Figure 8, in which a quorum stores an uncommitted entry of an older term.
void Judges::look_for_figure_8(const raft::Core& core) {
  const Index index = next(core.commit_index());
  if (index >= std::get<raft::Leader>(core.role_state()).term_start) {
    return;
  }
  const auto holds = [this, index, own = server_of(core.self()).memory.at(index)](NodeId id) {
    const Server* server = find_server(id);
    return own && server != nullptr && server->durable.at(index) == own;
  };
  figures_8_ += holds_for_quorum(core.configuration(), holds) ? 1U : 0U;
}

void Judges::judge_progress(const raft::Core& core) {
  look_for_figure_8(core);
  if (raft::is_joint(core.configuration())) {
    const Index last = core.log().last().index;
    const auto holds = [this, last, own = server_of(core.self()).memory.back()](NodeId id) {
      const Server* server = find_server(id);
      return server != nullptr && server->durable.at(last) == own;
    };
    split_decisions_ +=
        holds_for_incoming(core.configuration(), holds) != holds_for_outgoing(core.configuration(), holds) ? 1U : 0U;
  }

  // Compare the entries and not only their indexes, because the follower must hold this leader's entry at `match`.
  const auto holds = [&own = server_of(core.self()).memory](const LogModel& log, Index match) {
    const std::optional<Position> held = log.at(match);
    const std::optional<Position> wanted = own.at(match);
    return match <= log.last() && (!held || !wanted || held == wanted);
  };
  for (const raft::Progress& peer : core.peers()) {
    const Server* server = find_server(peer.id());
    const raft::Member* member = raft::find_member(core.configuration(), peer.id());
    const bool is_same = server != nullptr && member != nullptr &&
                         member->incarnation_high == server->incarnation.value_or(member->incarnation_high);
    // A peer in a later term may have truncated entries that it acknowledged, without this leader's knowledge.
    const bool may_know = checks("I-111", unless_rolled_back(), unless("other-incarnation", !is_same),
                                 unless("later-term", is_same && server->hard_state.term > core.term()));
    const bool is_true = peer.next_index() > peer.match() &&
                         (!may_know || holds(server->durable, peer.match()) ||
                          excuses("I-111", unless("lost-promise", holds(server->former, peer.match())))) &&
                         peer.inflight_messages() <= core.config().limits.inflight_messages_max;
    if (!is_true) {
      violate("I-111", name(core.self()) + " is wrong about " + raft::describe(peer));
    }
  }
}

// ---- The state machine: I-109, I-110, I-112, I-301.

void Judges::applied(const raft::Core& core, Index index, std::uint64_t digest) {
  if (ignores({"I-105", "I-109", "I-110", "I-301"})) {
    return;
  }
  Server& server = server_of(core.self());
  if (checks("I-110") && (index != next(server.applied) || index > core.commit_index() ||
                          (index > server.durable.last() && !may_be_applied_ahead(core, index)))) {
    violate("I-110", fmt::format("{} applies {} after {}", name(core.self()), raw(index), raw(server.applied)));
  }
  server.applied = index;
  const std::optional<Position> held = canon_.at(index);
  if (checks("I-109", unless_rolled_back()) && (!held || server.memory.at(index) != held)) {
    violate("I-109", fmt::format("{} applies another entry {} than is committed", name(core.self()), raw(index)));
  }
  if (raw(index) >= digests_.size()) {
    digests_.resize(raw(index) + 1);
  }
  std::optional<std::uint64_t>& known = digests_[raw(index)];
  known = known.value_or(digest);
  if (checks("I-301", unless_rolled_back()) && known != digest) {
    violate("I-301", fmt::format("{} differs from another server in its state at {}", name(core.self()), raw(index)));
  }
}

void Judges::snapshot_saved(raft::LogId point, std::uint64_t digest) {
  const std::optional<Position> held = canon_.at(point.index);
  const std::uint64_t known = raw(point.index) < digests_.size() ? digests_[raw(point.index)].value_or(digest) : digest;
  if (checks("I-112", unless_rolled_back(), unless_loss_accepted()) &&
      (!held || held->term != point.term || known != digest)) {
    violate("I-112", "a snapshot at " + raft::describe(point) + " is not of the committed state");
  }
}

void Judges::snapshot_installed(NodeId id, raft::LogId point, std::optional<std::uint64_t> digest) {
  if (ignores({"I-112"})) {
    return;
  }
  const std::uint64_t known = raw(point.index) < digests_.size() ? digests_[raw(point.index)].value_or(0) : 0;
  snapshot_saved(point, digest.value_or(known));  // Of a snapshot that is not loaded yet, only the point is checked.
  Server& server = server_of(id);
  const Position held = position_of_snapshot(server, point);
  server.memory.reset(point.index, held);
  server.durable.reset(point.index, held);
  for (PendingWrite& write : server.writes) {
    write.entries.clear();  // The snapshot supersedes pending entries, but not pending terms and votes.
  }
  server.applied = std::max(server.applied, point.index);
  server.commit = std::max(server.commit, point.index);
}

// ---- Acknowledged and refused writes: I-204.

void Judges::proposed(std::uint64_t mark) {
  marks_.try_emplace(mark);
}

void Judges::acknowledged(std::uint64_t mark) {
  marks_[mark].is_acknowledged = true;
}

void Judges::refused(std::uint64_t mark) {
  marks_[mark].is_refused = true;
}

void Judges::committed_write(Index index, std::uint64_t mark) {
  Mark& known = marks_[mark];
  if (known.times == 0 || known.index != index) {
    known.index = index;
    ++known.times;
  }
}

void Judges::judge_marks() {
  for (const auto& [mark, known] : marks_) {
    if (checks("I-204") &&
        (known.times > 1 || (known.is_acknowledged && known.times != 1) || (known.is_refused && known.times != 0))) {
      violate("I-204", fmt::format("write {} was {} and stands in the log {} times", mark,
                                   known.is_acknowledged ? "acknowledged"
                                   : known.is_refused    ? "refused"
                                                         : "open",
                                   known.times));
    }
  }
}

}  // namespace quorate::sim
