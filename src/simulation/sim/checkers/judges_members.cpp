// The checks of membership changes and leadership transfers (I-108, R-403, R-406, R-501), and of a member's recovery
// from damage.

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <iterator>
#include <optional>
#include <ranges>

#include "replicated_log/raft/describe.hpp"
#include "simulation/sim/checkers/judges.hpp"
#include "simulation/sim/checkers/majority.hpp"

namespace quorate::sim {
namespace {

// Returns whether every quorum of `a` overlaps every quorum of `b` (I-108). It tries all subsets of the servers.
bool quorums_meet(const raft::Configuration& a, const raft::Configuration& b) {
  std::set<NodeId> everybody;
  for (const raft::Configuration* each : {&a, &b}) {
    std::ranges::transform(each->members, std::inserter(everybody, everybody.end()), &raft::Member::id);
    everybody.insert(each->outgoing.begin(), each->outgoing.end());
  }
  const std::vector<NodeId> ids(everybody.begin(), everybody.end());
  for (std::uint64_t chosen = 0; chosen < std::uint64_t{1} << ids.size(); ++chosen) {
    const auto is_chosen = [&](NodeId id) {
      return (chosen >> static_cast<unsigned>(std::ranges::lower_bound(ids, id) - ids.begin()) & 1U) != 0;
    };
    if (holds_for_quorum(a, is_chosen) && holds_for_quorum(b, std::not_fn(is_chosen))) {
      return false;
    }
  }
  return true;
}

}  // namespace

// A leader may append a configuration only after the previous one and an entry of its own term are committed.
void Judges::judge_configuration(const raft::Core& core, Server& server, const raft::Entry& entry) {
  const bool is_own = core.role() == raft::Role::leader && entry.term == core.term();
  if (is_own && checks("I-108") && server.configuration > core.commit_index()) {
    violate("I-108", fmt::format("{} appends configuration {} while {} is not committed", name(core.self()),
                                 raw(entry.index), raw(server.configuration)));
  }
  if (is_own) {
    const std::optional<Position> committed = server.memory.at(core.commit_index());
    if (committed && checks("R-403") && committed->term != entry.term) {  // K-30
      violate("R-403", fmt::format("{} appends configuration {} before it has committed anything in term {}",
                                   name(core.self()), raw(entry.index), raw(entry.term)));
    }
    if (on_configuration_) {
      on_configuration_(core.self());
    }
  }
  server.configuration = entry.index;
  const raft::Configuration& before = core.configuration_at(previous(entry.index)).configuration;
  const raft::Configuration& after = core.configuration_at(entry.index).configuration;
  configurations_.try_emplace({.term = entry.term, .index = entry.index}, after);
  if (!before.members.empty() && checks("I-108") && !quorums_meet(before, after)) {
    violate("I-108", fmt::format("{} appends configuration {}, whose quorums need not overlap the previous ones",
                                 name(core.self()), raw(entry.index)));
  }
  for (const raft::Member& member : after.members) {
    const bool is_new = raft::find_member(before, member.id) == nullptr;
    // the only voter of a cluster may add servers directly as voters, even servers that have never run.
    const bool is_vacant = raft::is_awaited(member) &&
                           std::ranges::count(before.members, raft::MemberRole::voter, &raft::Member::role) == 1;
    if (member.role == raft::MemberRole::voter && !raft::is_voter(before, member.id) && !before.members.empty() &&
        checks("R-406", unless("first-voters", is_vacant)) && is_new) {
      violate("R-406", fmt::format("{} makes server {} a voter, although it was not a learner", name(core.self()),
                                   raw(member.id)));
    }
  }
}

std::vector<const raft::Configuration*> Judges::open_configurations(const raft::Configuration& founding) const {
  std::vector<const raft::Configuration*> open{&founding};
  for (const auto& [id, configuration] : configurations_) {
    if (id.index <= canon_.last() && committed_id(id.index) == id) {
      open.assign(1, &configuration);
    } else if (id > committed_id(canon_.last())) {
      open.push_back(&configuration);
    }
  }
  return open;
}

const raft::Configuration* Judges::stored_configuration(NodeId server) {
  const LogModel& log = durable_log(server);
  for (const auto& [id, configuration] : std::views::reverse(configurations_)) {
    // An entry that a snapshot has replaced was committed, so it is looked up among the committed entries.
    const std::optional<Position> held = log.at(id.index) ? log.at(id.index) : canon_.at(id.index);
    if (id.index <= log.last() && held && held->term == id.term) {
      return &configuration;
    }
  }
  return nullptr;
}

bool Judges::ignores(std::initializer_list<RuleId> rules) {
  if (is_retired_) {
    for (const RuleId rule : rules) {
      excuses(rule, unless_loss_accepted());
    }
  }
  return is_retired_;
}

// Looks up the log hash at a snapshot's last entry, normally in the committed log. Once a majority that was rolled
// back has committed other entries, this server's own log is used instead.
Position Judges::position_of_snapshot(const Server& server, raft::LogId point) const {
  const std::optional<Position> own = server.durable.at(point.index);
  const bool goes_by_own = witness_.is_contradicted || (has_loss_ && own && own->term == point.term);
  const std::optional<Position> known = goes_by_own ? own : canon_.at(point.index);
  return known && known->term == point.term ? *known : Position{.term = point.term};
}

// after damage, a server must still have its term and vote. It must also know an upper bound (`ceiling`) for the
// last entry that it had before.
void Judges::judge_loss(NodeId id, Server& server, const raft::Recovered& log) {
  const auto is_written = [&log](const PendingWrite& write) { return write.hard_state == log.hard_state; };
  // A newer term or vote than expected is allowed. It may have been written just before a crash, to a file that then
  // stayed unreadable for several restarts (F-313).
  const bool is_later = log.hard_state.term > server.hard_state.term ||
                        (log.hard_state.term == server.hard_state.term && server.hard_state.vote == NodeId{});
  if (checks("R-124", unless("interrupted-write", is_later && log.hard_state != server.hard_state)) &&
      log.hard_state != server.hard_state && std::ranges::none_of(server.writes, is_written)) {
    violate("R-124", fmt::format("after damage {} is in term {}, voting {}: it had promised term {}, voting {}",
                                 name(id), raw(log.hard_state.term), raw(log.hard_state.vote),
                                 raw(server.hard_state.term), raw(server.hard_state.vote)));
  }
  if (const raft::LogId had{.term = server.durable.back().term, .index = server.durable.last()}; had > server.owed) {
    server.owed = had;
    server.former = server.durable;
  }
  server.relied_on = canon_.last();
  const raft::LogId last =
      log.entries.empty() ? log.snapshot : raft::LogId{log.entries.back().term, log.entries.back().index};
  if (checks("R-125", unless_rolled_back()) && std::max(last, log.loss->ceiling) < server.owed) {
    violate("R-125", fmt::format("{} had {}, and believes that its log ended by {}", name(id),
                                 raft::describe(server.owed), raft::describe(log.loss->ceiling)));
  }
}

// when a repair ends, the server must hold all committed entries that it held before the damage. It does not owe
// those that a quorum of intact disks has committed since, because no acknowledgement of its own counts for them.
void Judges::judge_repair(NodeId id, Server& server) {
  server.owed = {};
  for (Index index = std::min(server.former.last(), server.relied_on); server.former.at(index);
       index = previous(index)) {
    if (is_committed(server.former, index)) {
      if (checks("R-125", unless_rolled_back()) &&
          (index > server.durable.last() || server.durable.at(index).value_or(*canon_.at(index)) != canon_.at(index))) {
        violate("R-125", fmt::format("{} ends its repair without the committed entry {}", name(id), raw(index)));
      }
      return;
    }
  }
}

std::vector<raft::LogId> Judges::entries_that_count(Index after) const {
  std::vector<raft::LogId> ids;
  for (Index index = next(after); index <= canon_.last(); index = next(index)) {
    ids.push_back(committed_id(index));
  }
  std::map<raft::LogId, std::set<const Server*>> holders;
  for (const std::unique_ptr<Server>& server : servers_) {
    for (const LogModel* log : {server ? &server->durable : nullptr, server ? &server->former : nullptr}) {
      const bool continues = log != nullptr && is_committed(*log, canon_.last());
      for (Index index = next(canon_.last()); continues && index <= log->last(); index = next(index)) {
        holders[{.term = log->at(index)->term, .index = index}].insert(server.get());
      }
    }
  }
  for (const auto& [id, servers] : holders) {
    if (servers.size() > 1) {
      ids.push_back(id);
    }
  }
  return ids;
}

// the target of a leadership transfer must have the leader's whole log, or it would lose the election. A leader
// that is no longer a voter is excused, because it just picks the server that is most likely to win.
void Judges::judge_transfer(NodeId id, NodeId to, Term term) {
  const Server& from = server_of(id);
  const Server& heir = server_of(to);
  const auto holds_all = [&from](const LogModel& log) { return log.at(from.memory.last()) == from.memory.back(); };
  if (checks("R-501", unless_rolled_back(), unless("removed-leader", !has_weight_in(from.counted, id)),
             unless("later-term", heir.newest.term != term)) &&
      !holds_all(heir.durable) && !excuses("R-501", unless("lost-promise", holds_all(heir.former)))) {
    violate("R-501", fmt::format("{} hands over to server {}, which lacks entries", name(id), raw(to)));
  }
}

void Judges::judge_fork(const LogModel& log, Index commit) {
  const Index shared = std::min(commit, witness_.commit);
  if (has_loss_ && log.at(shared) && log.at(shared) != canon_.at(shared)) {
    witness_.is_contradicted = true;
  }
  if (witness_.answers && checks("R-142") && witness_.is_contradicted) {
    violate("R-142", name(witness_.id) + " is outvoted, although it answers and has more committed entries");
  }
}

Term Judges::durable_term(NodeId id) const {
  const Server* server = find_server(id);
  return server == nullptr ? Term{} : std::max(server->hard_state.term, server->durable.back().term);
}

}  // namespace quorate::sim
