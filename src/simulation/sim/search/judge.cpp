#include "simulation/sim/search/judge.hpp"

#include <algorithm>
#include <utility>

namespace quorate::sim::search {
namespace {

constexpr std::uint32_t servers_max = 5;

// Returns whether the server has the entry on disk, or had it before the disk was damaged. The latter counts because
// the server's acknowledgement was honest when it was sent.
bool has_held(const View& view, std::size_t place, std::uint64_t chain) {
  const auto holds = [place, chain](const std::vector<Mark>& log) {
    return place < log.size() && log[place].chain == chain;
  };
  return holds(view.disk) || std::ranges::any_of(view.former, holds);
}

std::uint32_t disks_with(std::span<const View* const> views, std::size_t place, std::uint64_t chain) {
  std::uint32_t servers = 0;
  for (const View* view : views) {
    if (has_held(*view, place, chain)) {
      servers |= bit_of(view->id);
    }
  }
  return servers;
}

// Returns a bit mask of the servers that lack the entry and do not suspect that they have lost any entries.
std::uint32_t forgetful(std::span<const View* const> views, std::size_t place, std::uint64_t chain) {
  std::uint32_t servers = 0;
  for (const View* view : views) {
    const bool holds = place < view->disk.size() && view->disk[place].chain == chain;
    servers |= holds || view->is_in_doubt ? 0U : bit_of(view->id);
  }
  return servers;
}

// Returns the voters of the configuration that is in force at the uncommitted `index` of this server's log.
const Voters& voters_at(const Memory& memory, const View& view, Index index) {
  const Voters* voters = &memory.configuration;
  for (const auto& [from, configuration] : view.configurations) {
    voters = raw(from) > memory.committed.size() && from <= index ? &configuration : voters;
  }
  return *voters;
}

// Checks by brute force that every quorum of `a` intersects every quorum of `b` (I-108).
bool quorums_meet(const Voters& a, const Voters& b) {
  constexpr std::uint32_t all = (std::uint32_t{1} << (servers_max + 1)) - 1;
  for (std::uint32_t servers = 0; servers <= all; ++servers) {
    if (a.has_quorum(servers) && b.has_quorum(all & ~servers)) {
      return false;
    }
  }
  return true;
}

std::optional<std::string> judge_leader(Memory& memory, const View& after) {
  const auto place = std::ranges::lower_bound(memory.leaders, after.term, {}, &std::pair<Term, NodeId>::first);
  if (place != memory.leaders.end() && place->first == after.term) {
    if (place->second != after.id) {
      return "I-101: two servers lead in one term";
    }
    return std::nullopt;
  }
  memory.leaders.insert(place, {after.term, after.id});
  std::uint32_t voters = 0;
  for (const Vote& vote : memory.votes) {
    voters |= vote.term == after.term && vote.candidate == after.id ? bit_of(vote.voter) : 0U;
  }
  if (!after.voters.has_quorum(voters)) {
    return "I-108: a server leads without the votes of a quorum";
  }
  return std::nullopt;
}

std::optional<std::string> judge_commit(Memory& memory, const View& before, const View& after,
                                        std::span<const View* const> views) {
  if (raw(after.commit) > after.log.size()) {
    return "I-105: commit runs ahead of the log";
  }
  while (memory.committed.size() < raw(after.commit)) {
    const std::size_t place = memory.committed.size();
    const Mark& mark = after.log[place];
    // A server that is a quorum by itself is elected and commits in one step.
    const View& committer = after.role == raft::Role::leader ? after : before;
    const bool is_early = committer.role != raft::Role::leader;
    if (is_early && after.commit > after.leader_flushed) {
      return "I-105: a server that does not lead commits what no leader has committed or announced";
    }
    if (after.log[raw(after.commit) - 1].term != committer.term) {
      return "I-104: an entry of an older term is committed by counting (R-310)";
    }
    // A configuration takes effect when it is appended. If this step appended one, the commit may rest on
    // either the old voters or the new ones.
    const std::uint32_t holders = disks_with(views, place, mark.chain);
    const Voters& voters = is_early                            ? voters_at(memory, after, after.commit)
                           : before.voters.has_quorum(holders) ? before.voters
                                                               : after.voters;
    if (!voters.has_quorum(holders)) {
      return "I-105: an entry is committed that no quorum has on disk";
    }
    if (!voters.has_quorum(holders & ~forgetful(views, place, mark.chain))) {
      return "I-105: an entry is committed with the help of a server that has lost it and is no longer in doubt";
    }
    memory.committed.push_back(Committed{.mark = mark, .in = committer.term, .voters = voters});
    for (const auto& [index, configuration] : after.configurations) {
      if (raw(index) != place + 1) {
        continue;
      }
      if (!quorums_meet(memory.configuration, configuration)) {
        return "I-108: two configurations follow each other whose quorums do not meet";
      }
      memory.configuration = configuration;
    }
  }
  return std::nullopt;
}

// Checks Log Matching: entries with the same index and term are equal, and so are all entries before them.
bool logs_match(const std::vector<Mark>& a, const std::vector<Mark>& b) {
  const auto agree = [](const Mark& one, const Mark& other) {
    return one.term != other.term || one.chain == other.chain;
  };
  const auto [in_a, in_b] = std::ranges::mismatch(a, b, agree);
  return in_a == a.end() || in_b == b.end();
}

bool has_prefix(const Memory& memory, const std::vector<Mark>& log, Index up_to) {
  const std::size_t count = raw(up_to);
  if (count == 0) {
    return true;
  }
  // Comparing the last entry is enough, because its hash covers all earlier entries.
  return count <= log.size() && count <= memory.committed.size() &&
         log[count - 1].chain == memory.committed[count - 1].mark.chain;
}

const char* judge_logs(const Memory& memory, const View& view, std::span<const View* const> views) {
  for (const View* other : views) {
    const bool match =
        logs_match(view.log, other->log) && logs_match(view.log, other->disk) && logs_match(view.disk, other->disk);
    if (!match) {
      return "I-104: two logs have the same position with different histories";
    }
  }
  if (!has_prefix(memory, view.log, view.commit)) {
    return "I-109: a server has committed another history";
  }
  if (!has_prefix(memory, view.disk, view.applied)) {
    return "I-110: a server has applied what is not committed and on its disk";
  }
  if (view.role == raft::Role::leader) {
    const auto newer =
        std::ranges::find_if(memory.committed, [&view](const Committed& entry) { return entry.in >= view.term; });
    const auto earlier = static_cast<std::uint64_t>(newer - memory.committed.begin());
    if (!has_prefix(memory, view.log, Index{earlier})) {
      return "I-104: a leader lacks what was committed in an earlier term";
    }
    const auto later =
        std::ranges::find_if(memory.committed, [&view](const Committed& entry) { return entry.in > view.term; });
    if (view.read_point && raw(*view.read_point) < static_cast<std::uint64_t>(later - memory.committed.begin())) {
      return "R-702: a leader would read below an entry that was committed in its term";
    }
    const auto counts_more = [&view](const View* other) {
      return other->term == view.term && other->voters_flushed > view.doubt_point;
    };
    if (view.doubt_point && std::ranges::any_of(views, counts_more)) {
      return "R-123: a leader would end a voter's doubt below an entry that it has acknowledged to a follower";
    }
  }
  std::size_t uncommitted = 0;
  for (const auto& [index, voters] : view.configurations) {
    uncommitted += raw(index) > memory.committed.size() ? 1U : 0U;
  }
  return uncommitted > 1 ? "I-108: two uncommitted configurations in one log" : nullptr;
}

const char* judge_progress(const View& leader, std::span<const View* const> views) {
  for (const auto& [peer, match] : leader.matches) {
    const auto found = std::ranges::find(views, peer, &View::id);
    if (found == views.end() || (*found)->disk_term > leader.term || match == Index{}) {
      continue;  // Nothing to check, or a newer leader may have overwritten the follower's log.
    }
    const std::size_t place = raw(match) - 1;
    if (!has_held(**found, place, leader.log[place].chain)) {
      return "I-111: a leader counts on entries that its follower does not have on disk";
    }
  }
  return nullptr;
}

}  // namespace

std::string Memory::code() const {
  Code code;
  code.put(leaders, votes.size());
  for (const Vote& vote : votes) {
    code.put(vote.voter, vote.term, vote.candidate);
  }
  for (const Committed& entry : committed) {
    code.put(entry.mark.chain, entry.in, entry.voters.incoming, entry.voters.outgoing);
  }
  return code.text();
}

std::optional<Vote> shown_vote(const Packet& packet) {
  if (const auto* reply = std::get_if<raft::VoteReply>(&packet.message);
      reply != nullptr && reply->is_granted && !reply->is_pre) {
    return Vote{.voter = packet.from, .term = reply->term, .candidate = packet.to};
  }
  if (const auto* request = std::get_if<raft::VoteRequest>(&packet.message); request != nullptr && !request->is_pre) {
    return Vote{.voter = packet.from, .term = request->term, .candidate = packet.from};
  }
  return std::nullopt;
}

bool is_noteworthy(const Memory& memory, const View& after) {
  if (raw(after.commit) > memory.committed.size()) {
    return true;
  }
  return after.role == raft::Role::leader &&
         std::ranges::find(memory.leaders, std::pair(after.term, after.id)) == memory.leaders.end();
}

std::optional<std::string> judge_step(Memory& memory, const View& before, const View& after,
                                      std::span<const View* const> views, std::span<const Vote> votes) {
  for (const Vote& vote : votes) {
    const auto place = std::ranges::lower_bound(memory.votes, vote);
    if (place != memory.votes.end() && *place == vote) {
      continue;
    }
    const auto is_rival = [&vote](const Vote& other) { return other.voter == vote.voter && other.term == vote.term; };
    if (std::ranges::any_of(memory.votes, is_rival)) {
      return "I-102: a server votes for two candidates in one term";
    }
    memory.votes.insert(place, vote);
  }
  if (after.role == raft::Role::leader) {
    if (auto broken = judge_leader(memory, after)) {
      return broken;
    }
  }
  return judge_commit(memory, before, after, views);
}

std::optional<std::string> judge_state(const Memory& memory, std::span<const View* const> views) {
  for (const View* view : views) {
    if (const char* broken = judge_logs(memory, *view, views)) {
      return broken;
    }
    if (const char* broken = judge_progress(*view, views)) {
      return broken;
    }
  }
  for (std::size_t place = 0; place < memory.committed.size(); ++place) {
    const Committed& entry = memory.committed[place];
    if (!entry.voters.has_quorum(disks_with(views, place, entry.mark.chain))) {
      return "I-105: a committed entry is not on a quorum's disks any more";
    }
  }
  return std::nullopt;
}

}  // namespace quorate::sim::search
