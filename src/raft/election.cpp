// Elections (dissertation 3.4, 4.2.3, 9.6; R-2xx).

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "raft/core.hpp"

namespace quorate::raft {
namespace {

constexpr unsigned haste_doublings_max = 20;
constexpr unsigned handicap_rounds = 3;  // a low priority's wait is over after so many campaigns that failed.
// R-123, in election time-outs from the start on: so long a server in doubt leaves it to the others to elect a leader,
// and so long it votes for nobody whose log is not the longest that it was offered.
constexpr std::int64_t doubt_rounds = 3;
constexpr std::int64_t doubt_rounds_max = 9;
constexpr std::uint64_t terms_forgotten_max = 1000;  // In one write.

bool has_answered(const Candidate& candidate, NodeId voter) {
  return std::ranges::any_of(candidate.answers, [voter](const auto& answer) { return answer.first == voter; });
}

}  // namespace

// how much longer a low priority waits than others do, who wait for about `wait_us`.
std::int64_t Core::handicap_us(std::int64_t wait_us) const {
  ensure(wait_us > 0, "priorities spread waits");
  if (config_.priority >= priority_default || lost_campaigns_ >= handicap_rounds) {
    return 0;
  }
  return 2 * wait_us * (priority_default - config_.priority) / priority_default * (handicap_rounds - lost_campaigns_) /
         handicap_rounds;
}

// chance alone breaks a tie. R-221: when the leader is known to be dead there is nothing to wait for but
// the answers, and those take as long as the way there and back and a disk do: each time that was not enough doubles
// the patience.
MonoTime Core::election_deadline() {
  const Timing& timing = config_.timing;
  const std::int64_t haste_us = timing.heartbeat_us << std::min(wait_doublings_, haste_doublings_max);
  if (gone_leader_ != NodeId{} && haste_us < timing.election_us) {
    const std::int64_t spread_us = wait_doublings_ == 0 ? timing.heartbeat_us / 5 : haste_us;
    return after_us(now_, haste_us + handicap_us(haste_us) +
                              static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(spread_us + 1))));
  }
  const std::int64_t wait = timing.election_us + handicap_us(timing.election_us) +
                            static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(timing.election_us)));
  ensure(wait >= timing.election_us, "nobody waits for less than an election timeout (R-203)");
  return after_us(now_, wait);
}

void Core::tick_follower(Follower& follower, std::int64_t jump_us, bool has_heard) {
  ensure(jump_us >= 0, "monotonic time does not go back");
  // time in which this server did not run is no silence of the leader's; half a timeout is left to hear it. When
  // it has spoken since the last tick, its silence begins now.
  const std::int64_t pause_us =
      has_heard && gone_leader_ == NodeId{} ? jump_us : jump_us - config_.timing.election_us / 2;
  if (pause_us > 0) {
    follower.deadline = after_us(follower.deadline, pause_us);
  }
  expire_forwarded_reads(follower);
  if (now_ < follower.deadline) {
    return;
  }
  ensure(!has_promised_patience() || gone_leader_ != NodeId{}, "nobody times out earlier than a lease may end (R-707)");
  // F-308: a vote that is still on its way to a slow disk may be the one that elects somebody.
  const bool is_voting = durable_term_ < hard_state_.term && hard_state_.vote != NodeId{};
  if (may_campaign() && !is_voting) {
    campaign(config_.has_pre_vote, false);
    return;
  }
  follower.deadline = election_deadline();
  if (repair_.is_active()) {
    // It cannot campaign, so it forgets the silent leader here, and turns to its peers.
    leave_role();
    follower.leader = NodeId{};
    follower.unanswered_round.reset();
  }
}

void Core::tick_candidate(Candidate& candidate) {
  ensure(candidate.is_pre || hard_state_.vote == config_.self, "a candidate votes for itself (R-205)");
  const bool has_asked = candidate.is_pre || durable_term_ == hard_state_.term;
  if (now_ < candidate.deadline || !has_asked || awaits_late_voter(candidate)) {
    return;
  }
  count_loss(true);
  if (may_campaign()) {
    campaign(config_.has_pre_vote, false);
  } else {
    become_follower(hard_state_.term, NodeId{});
  }
}

// F-308: whose vote came when its election was over has a disk that takes longer than one lasts, and each new term
// would only give it another write to do. It gets as long again as the elections since have lasted.
void Core::note_late_voter(Candidate& candidate, NodeId voter, Term term) const {
  ensure(term < hard_state_.term && !candidate.is_pre, "a vote is late when another election has begun");
  const auto is_known = [voter](const auto& late) { return late.first == voter; };
  if (!electorate_.contains(voter) || std::ranges::any_of(candidate.late_voters, is_known)) {
    return;
  }
  const auto elections = std::min<std::uint64_t>(raw(hard_state_.term) - raw(term) + 1, slow_disk_timeouts_max);
  const std::int64_t wait_us = static_cast<std::int64_t>(elections) * elapsed_us(candidate.since, candidate.deadline);
  const MonoTime latest = after_us(candidate.since, slow_disk_timeouts_max * config_.timing.election_us);
  candidate.late_voters.emplace_back(voter, std::min(after_us(now_, wait_us), latest));
}

bool Core::awaits_late_voter(const Candidate& candidate) const {
  ensure(!candidate.is_pre || candidate.late_voters.empty(), "pre-votes wait for no disk (R-211)");
  return std::ranges::any_of(candidate.late_voters, [&](const auto& late) {
    return now_ < late.second && !has_answered(candidate, late.first);
  });
}

// Whether this incarnation is a voter of that configuration.
bool Core::counts_on_me(const Configuration& configuration) const {
  const Member* own = find_member(configuration, config_.self);
  const bool is_me = own != nullptr && (!config_.incarnation || (own->incarnation_high == config_.incarnation->high &&
                                                                 own->incarnation_low == config_.incarnation->low));
  ensure(own != nullptr || !is_voter(configuration, config_.self), "every voter is a member");
  return is_me && is_voter(configuration, config_.self);
}

// The committed configuration counts too: who is to be removed may be needed until that is committed (K-42).
bool Core::may_campaign() const {
  const bool is_needed =
      counts_on_me(configurations_.effective()) || counts_on_me(configurations_.at(commit_).configuration);
  const bool is_installing = incoming_ && incoming_->is_installing;  // Its log is about to be replaced.
  return is_needed && may_vote_for(log_.last()) && config_.priority > 0 && !is_installing && !repair_.is_active();
}

// And R-123: what this server may have forgotten, others have with whose help it was committed. A leader that is
// elected without this vote is one of them, or was chosen by one. If there is none for long, the others cannot do
// without this server, and a write that a crash cut short is by far the likelier; still the longest log that it was
// offered goes first, for a while. R-125: after damage it votes as its former log would have, and no timeout ends that.
bool Core::may_vote_for(LogId last) const {
  ensure(!doubt_ || role() != Role::leader, "who leads has nothing to doubt (R-123)");
  if (last < log_.last() || !doubt_) {
    return last >= log_.last();
  }
  if (repair_.is_active() && last < repair_.ceiling()) {
    return false;
  }
  if (!doubt_->is_timed) {
    return true;
  }
  const std::int64_t rounds = doubt_->waited_us / config_.timing.election_us;
  return rounds >= doubt_rounds && (rounds >= doubt_rounds_max || last >= doubt_->longest);
}

// whoever has all that a leader of now knows to be committed lacks nothing. That is asked for, as for a read: an
// append may have been under way since before the start, and tell of an older state.
void Core::look_into_doubt(const Follower& follower) {
  if (!doubt_ || doubt_->needed || follower.leader == NodeId{} || now_ < doubt_->ask_again) {
    return;
  }
  ensure(follower.leader != config_.self, "nobody follows himself");
  doubt_->ask_again = after_us(now_, config_.timing.election_us);
  doubt_->attempt = next_number();
  send(follower.leader, ReadRequest{.term = hard_state_.term, .attempt = doubt_->attempt});
}

void Core::end_doubt(const Follower& follower) {
  ensure(follower.verified <= log_.last().index, "only what is here is verified (R-105)");
  if (doubt_ && doubt_->needed && std::min(follower.verified, log_.durable()) >= *doubt_->needed) {
    doubt_.reset();
    repair_.end();
  }
}

void Core::end_repair() {
  ensure(doubt_.has_value() && repair_.is_active(), "a server that repairs its log is in doubt (R-125)");
  repair_.end();
  if (!doubt_->is_timed) {
    doubt_.reset();
  }
}

// Whether it may tell a damaged peer that its log is all that it ever acknowledged. After a torn write it does so as
// late as it would vote.
bool Core::may_vouch() const {
  ensure(role() != Role::leader, "a leader shows its log to nobody (R-125)");
  return !doubt_ || !doubt_->is_timed || doubt_->waited_us >= doubt_rounds * config_.timing.election_us;
}

// a vote may be among what was forgotten, in any term up to the one asked for. Not before somebody
// needs one: a leader that is there would be deposed.
void Core::leave_forgotten_terms(Term asked) {
  ensure(role() != Role::leader, "who leads knows its term (R-123)");
  if (doubt_ && may_vote_for(std::max(log_.last(), doubt_->longest)) && !doubt_->has_left_terms) {
    doubt_->has_left_terms = true;
    become_follower(Term{raw(std::max(hard_state_.term, asked)) + terms_forgotten_max}, NodeId{});
  }
}

void Core::campaign(bool is_pre, bool is_transfer) {
  ensure(may_campaign(), "who may not lead does not ask (R-209)");
  const bool is_alone = electorate_.is_alone(config_.self);
  if (!is_pre || is_alone) {
    leave_forgotten_terms(hard_state_.term);
  }
  role_changed_ = role_changed_ || role() != Role::candidate;
  leave_role();
  if (!is_pre || is_alone) {
    incoming_.reset();  // A snapshot whose leader is silent: whoever leads next begins anew.
  }
  Candidate candidate{.is_pre = is_pre && !is_alone,
                      .is_transfer = is_transfer,
                      .campaign = next_number(),
                      .since = now_,
                      .deadline = election_deadline(),
                      .answers = {}};
  if (candidate.is_pre) {
    candidate.answers.emplace_back(config_.self, true);
  } else {
    hard_state_ = HardState{.term = next(hard_state_.term), .vote = config_.self};
    hard_state_changed_ = true;
  }
  role_ = std::move(candidate);
  if (is_alone) {
    // The no-op and the vote go to disk in one write, and nothing leaves or commits before it.
    become_leader();
    return;
  }
  ask_for_votes(std::get<Candidate>(role_));
}

void Core::ask_for_votes(const Candidate& candidate) {
  ensure(candidate.is_pre || hard_state_.vote == config_.self, "who asks for votes has given itself its own (R-102)");
  const VoteRequest request{.term = candidate.is_pre ? next(hard_state_.term) : hard_state_.term,
                            .last = log_.last(),
                            .campaign = candidate.campaign,
                            .is_pre = candidate.is_pre,
                            .is_transfer = candidate.is_transfer};
  const auto ask = [&](NodeId voter) {
    if (voter == config_.self) {
      return;
    }
    if (candidate.is_pre) {
      send(voter, request);
    } else {
      send_durable(voter, request);  // its term, its own vote, and the entries that it claims.
    }
  };
  std::ranges::for_each(electorate_.incoming().ids(), ask);
  for (const NodeId voter : electorate_.outgoing().ids()) {
    if (!electorate_.incoming().contains(voter)) {
      ask(voter);
    }
  }
}

// a candidate's own vote counts when it is on disk. Only then the others are asked, and their disks may be as
// slow (F-308).
void Core::count_own_vote() {
  auto& candidate = std::get<Candidate>(role_);
  ensure(durable_term_ <= hard_state_.term, "terms never fall, on disk neither (R-201)");
  if (!candidate.is_pre && !has_answered(candidate, config_.self) && durable_term_ == hard_state_.term) {
    candidate.flush_us = elapsed_us(candidate.since, now_);
    const std::int64_t took_us = std::min(candidate.flush_us, 2 * config_.timing.election_us);
    candidate.deadline = std::max(candidate.deadline, after_us(now_, 2 * took_us));
    candidate.answers.emplace_back(config_.self, true);
    count_votes();
  }
}

void Core::count_votes() {
  const auto& candidate = std::get<Candidate>(role_);
  ensure(!candidate.answers.empty(), "votes are counted when one has come");
  const Verdict verdict = electorate_.verdict([&candidate](NodeId voter) -> std::optional<bool> {
    const auto found = std::ranges::find(candidate.answers, voter, [](const auto& answer) { return answer.first; });
    return found == candidate.answers.end() ? std::nullopt : std::optional<bool>(found->second);
  });
  if (verdict == Verdict::lost) {
    count_loss(!candidate.is_pre);
    become_follower(hard_state_.term, NodeId{});
  } else if (verdict == Verdict::won && candidate.is_pre && !may_campaign()) {
    become_follower(hard_state_.term, NodeId{});  // What took its vote was committed since.
  } else if (verdict == Verdict::won && candidate.is_pre) {
    campaign(false, false);  // at once.
  } else if (verdict == Verdict::won) {
    become_leader();
  }
}

// A pre-vote that was refused was no election: it raised no term, and stood in nobody's way. One without an answer may
// have been given up too early.
void Core::count_loss(bool doubles_wait) {
  ensure(role() == Role::candidate, "who asked for no votes has lost none");
  ++lost_campaigns_;
  wait_doublings_ += doubles_wait ? 1 : 0;
}

// what it inherits too, or each leadership that ends too early would let as much more in.
void Core::count_uncommitted() {
  ensure(uncommitted_entries_ == 0 && uncommitted_bytes_ == 0, "only a leader has proposals under way (R-317)");
  for (Index index = next(commit_); index <= log_.last().index; index = next(index)) {
    if (const Entry& entry = log_.at(index); entry.kind == EntryKind::command) {
      uncommitted_bytes_ += sizeof(Entry) + entry.command.size();
      ++uncommitted_entries_;
    }
  }
}

void Core::become_leader() {
  ensure(role() == Role::candidate, "leaders are elected");
  ensure(hard_state_.vote == config_.self, "a leader has voted for itself");
  leave_role();
  lost_campaigns_ = 0;
  ++wait_doublings_;  // Until end_haste(), in case it is deposed at once.
  doubt_.reset();     // Its log is the one that counts now.
  repair_.end_fetch();
  repair_.forget_reads();
  count_uncommitted();
  Leader leader;
  leader.since = now_;
  leader.term_start = next(log_.last().index);
  leader.flush_us = std::get<Candidate>(role_).flush_us;
  leader.next_heartbeat = after_us(now_, config_.timing.heartbeat_us);
  role_ = std::move(leader);
  role_changed_ = true;
  align_peers(std::get<Leader>(role_));  // Before the no-op: nextIndex is the one behind the last entry (RAFT-10).
  append(EntryKind::noop, {&noop_payload_, 1}, newest_time_);  // exempt from limits.
  ensure(commit_ < std::get<Leader>(role_).term_start, "nothing of a term is committed before its no-op (R-310)");
}

// a second candidate that got its pre-votes just before this election ended can still depose the winner, but may
// be unable to win itself. The winner therefore keeps the short election timeout at first, and would campaign again.
void Core::end_haste(const Leader& leader) {
  ensure(leader.since <= now_, "a leader was not elected in the future");
  if (leader.transfer || elapsed_us(leader.since, now_) >= config_.timing.election_us) {
    gone_leader_ = NodeId{};
    wait_doublings_ = 0;
  }
}

// A leader of the current term has spoken. Nobody but a member can be a second one (S-301).
Result<void> Core::follow(NodeId leader, Term term) {
  ensure(term == hard_state_.term, "admit() has adopted the term");
  const bool is_second = this->leader() != NodeId{} && this->leader() != leader;
  if (is_second && find_member(configurations_.effective(), leader) == nullptr) {
    return failure(ErrorCode::invalid, "somebody who is no member speaks as the leader of a term that has one");
  }
  ensure(role() != Role::leader, "two servers lead in one term (R-215)");
  if (role() == Role::candidate) {
    become_follower(term, leader);
  }
  auto& follower = std::get<Follower>(role_);
  ensure(follower.leader == NodeId{} || follower.leader == leader, "two servers lead in one term (R-215)");
  gone_leader_ = NodeId{};
  lost_campaigns_ = 0;
  wait_doublings_ = 0;
  if (doubt_) {
    doubt_->waited_us = 0;
    doubt_->ask_again = follower.leader == leader ? doubt_->ask_again : now_;  // The one before answers no more.
  }
  if (repair_.fetch() && incoming_ && !incoming_->is_installing) {
    incoming_.reset();  // The leader's file may differ from the peer's.
  }
  repair_.end_fetch();
  follower.leader = leader;
  heard_ = Heard{.leader = leader, .at = now_, .is_new = true};
  follower.deadline = election_deadline();
  look_into_doubt(follower);
  return {};
}

bool Core::has_live_quorum(const Leader& leader) const {
  return electorate_.has_quorum([this, &leader](NodeId voter) {
    if (voter == config_.self) {
      return true;
    }
    const auto peer = std::ranges::find(leader.peers, voter, &Progress::id);
    return peer != leader.peers.end() && answers(*peer);
  });
}

// Whether a leader may rest a lease on an answer of this server. Terms do not matter: what is sighted here is
// not known there yet.
bool Core::has_promised_patience() const {
  ensure(heard_.at <= now_, "nobody was heard in the future");
  return config_.has_leases && heard_.leader != NodeId{} && elapsed_us(heard_.at, now_) < config_.timing.election_us;
}

// whoever has a leader helps nobody to depose it.
bool Core::is_sticky(NodeId candidate) const {
  if (config_.has_leases && (!started_ || elapsed_us(*started_, now_) < config_.timing.election_us)) {
    return true;  // it may have promised a leader its patience before it was restarted.
  }
  if (has_promised_patience() && heard_.leader != candidate) {
    return true;
  }
  if (!config_.has_stickiness) {
    return false;
  }
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    return has_live_quorum(*leader);
  }
  const auto* follower = std::get_if<Follower>(&role_);
  return follower != nullptr && follower->leader != NodeId{} && follower->leader != candidate &&
         follower->leader != gone_leader_ && elapsed_us(heard_.at, now_) < config_.timing.election_us;
}

void Core::process_is_gone(NodeId peer) {
  ensure(peer != config_.self, "whoever learns of a death is alive (R-221)");
  if (Progress* progress = find_peer(peer)) {
    progress->ask_anew();
  }
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != peer || peer == NodeId{} || config_.has_leases) {
    return;
  }
  gone_leader_ = peer;
  const auto jitter = prng_.below(static_cast<std::uint64_t>(config_.timing.heartbeat_us / 5 + 1));
  const std::int64_t wait_us = handicap_us(config_.timing.heartbeat_us) + static_cast<std::int64_t>(jitter);
  follower->deadline = std::min(follower->deadline, after_us(now_, wait_us));
}

// neither side changes its term, its vote or its timer.
void Core::answer_pre_vote(NodeId from, const VoteRequest& request) {
  if (is_sticky(from)) {
    return;
  }
  const bool is_granted = request.term > hard_state_.term && may_vote_for(request.last);
  send(from, VoteReply{.term = is_granted ? request.term : hard_state_.term,
                       .campaign = request.campaign,
                       .is_pre = true,
                       .is_granted = is_granted});
}

Result<void> Core::on(NodeId from, const VoteRequest& request) {
  repair_.meet(from);
  // Where nobody else has a vote, whoever asks for one knows of members that were added since (F-706).
  if (doubt_ && (electorate_.contains(from) || electorate_.is_alone(config_.self))) {
    doubt_->longest = std::max(doubt_->longest, request.last);
    if (role() == Role::candidate && !may_campaign()) {
      become_follower(hard_state_.term, NodeId{});
    }
  }
  if (leader() == NodeId{}) {
    leave_forgotten_terms(request.term);
  }
  if (request.is_pre) {
    answer_pre_vote(from, request);
    return {};
  }
  if (!request.is_transfer && is_sticky(from)) {
    return {};
  }
  if (request.term < hard_state_.term) {
    // Without pre-votes a candidate gains one term a campaign, and a server in doubt may have left a thousand behind.
    if (raw(hard_state_.term) - raw(request.term) > 1) {
      send(from,
           VoteReply{.term = hard_state_.term, .campaign = request.campaign, .is_pre = false, .is_granted = false});
    }
    return {};
  }
  ensure(request.term == hard_state_.term, "admit() has adopted the term");
  // once a term; R-206: term first, then index; R-208: membership does not matter.
  const bool is_free = hard_state_.vote == NodeId{} || hard_state_.vote == from;
  const bool may_have_voted = doubt_ && !doubt_->has_left_terms;  // Perhaps for the leader that it knows.
  const bool is_granted = is_free && !may_have_voted && may_vote_for(request.last);
  const VoteReply reply{
      .term = hard_state_.term, .campaign = request.campaign, .is_pre = false, .is_granted = is_granted};
  if (!is_granted) {
    send(from, reply);
    return {};
  }
  if (hard_state_.vote != from) {
    hard_state_.vote = from;
    hard_state_changed_ = true;
  }
  if (role() == Role::candidate) {
    become_follower(hard_state_.term, NodeId{});  // It only asked for pre-votes; now somebody else has its vote.
  }
  std::get<Follower>(role_).deadline = election_deadline();
  send_durable(from, reply);
  return {};
}

Result<void> Core::on(NodeId from, const VoteReply& reply) {
  auto* candidate = std::get_if<Candidate>(&role_);
  const bool is_late_vote = !reply.is_pre && reply.is_granted && reply.term < hard_state_.term;
  if (is_late_vote && candidate != nullptr && !candidate->is_pre) {
    note_late_voter(*candidate, from, reply.term);
  }
  if (candidate == nullptr || reply.campaign != candidate->campaign || reply.is_pre != candidate->is_pre) {
    return {};  // an answer to another campaign.
  }
  if (!has_answered(*candidate, from)) {
    candidate->answers.emplace_back(from, reply.is_granted);
    ensure(from != config_.self, "the own vote is counted when it is on disk (R-207)");
    count_votes();
  }
  return {};
}

}  // namespace quorate::raft
