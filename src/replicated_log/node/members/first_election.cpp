#include "replicated_log/node/members/first_election.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorate::node {

bool FirstElection::is_due(MonoTime now, const AnswerOf& answer_of, std::span<const formats::ServerLine> listed) {
  const bool has_voted = core_.term() > first_term_ && core_.hard_state().vote != NodeId{};
  is_over_ = is_over_ || has_voted || core_.leader() != NodeId{} || core_.leader_heard() != MonoTime{};
  started_ = started_.value_or(now);
  deadline_.reset();
  if (is_over_ || !is_ready(now, answer_of, listed)) {
    ready_since_.reset();
    return false;
  }
  const raft::Timing& timing = core_.config().timing;
  ready_since_ = ready_since_.value_or(now);
  // A server that comes earlier in the order might never campaign, because of its priority. So the others follow at
  // intervals, unless they have seen somebody campaign.
  const std::int64_t ahead = count_ahead(answer_of);
  const MonoTime turn = after_us(*ready_since_, ahead * timing.heartbeat_us);
  if ((ahead > 0 && has_rival_) || now >= after_us(turn, timing.election_us)) {
    return false;
  }
  // A voter refuses until its own roll call has ended, which is usually a moment later. So the pauses start short.
  const bool is_time = now >= std::max(turn, next_attempt_);
  if (is_time) {
    next_attempt_ = after_us(now, std::clamp(elapsed_us(turn, now), timing.heartbeat_us / 20, timing.heartbeat_us));
  }
  deadline_ = std::max(turn, next_attempt_);
  return is_time;
}

// A rival that asks for real votes has the pre-votes of a quorum, so it is about to win. A campaign would depose it.
void FirstElection::note_rival(const raft::VoteRequest& request) {
  has_rival_ = true;
  if (!request.is_pre) {
    is_over_ = true;
    deadline_.reset();
  }
}

// A silent server may lead, or know that this server's data or cluster was replaced. It gets the
// shortest election timeout to say so.
bool FirstElection::is_ready(MonoTime now, const AnswerOf& answer_of,
                             std::span<const formats::ServerLine> listed) const {
  const auto is_here = [&](NodeId id) { return id == core_.self() || answer_of(id) != nullptr; };
  const auto leads = [&](NodeId id) { return id != core_.self() && is_here(id) && answer_of(id)->leads; };
  const std::vector<raft::Member>& members = core_.configuration().members;
  const bool are_all_here = std::ranges::all_of(members, is_here, &raft::Member::id) &&
                            std::ranges::all_of(listed, [&](const auto& line) { return is_here(node_id(line.id)); });
  const bool has_waited = elapsed_us(started_.value_or(now), now) >= core_.config().timing.election_us;
  return (are_all_here || has_waited) && core_.may_campaign_early() && core_.electorate().has_quorum(is_here) &&
         std::ranges::none_of(members, leads, &raft::Member::id);
}

// The most up-to-date log goes first, and among equal logs the highest id, as in ZooKeeper.
std::int64_t FirstElection::count_ahead(const AnswerOf& answer_of) const {
  return std::ranges::count_if(core_.configuration().members, [&](const raft::Member& member) {
    const formats::Standing* const answer = member.id == core_.self() ? nullptr : answer_of(member.id);
    return answer != nullptr && answer->may_lead && !answer->is_in_doubt &&
           std::pair(answer->last, member.id) > std::pair(core_.log().last(), core_.self());
  });
}

}  // namespace quorate::node
