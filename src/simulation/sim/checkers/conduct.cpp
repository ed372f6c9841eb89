// Checks of elections, terms, and servers that may have lost their last entry (R-009, R-123, R-2xx).

#include "simulation/sim/checkers/conduct.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <variant>

namespace quorate::sim {
namespace {

// a server that may have lost its last entry does not vote for `doubt_rounds` election timeouts after starting.
// Until `doubt_rounds_max` timeouts have passed, it votes only for a candidate with the longest log seen so far.
constexpr std::int64_t doubt_rounds = 3;
constexpr std::int64_t doubt_rounds_max = 9;
constexpr std::uint64_t terms_forgotten_max = 1000;

bool is_word_of_leader(const raft::Message& message) {
  return std::holds_alternative<raft::AppendRequest>(message) || std::holds_alternative<raft::Heartbeat>(message) ||
         std::holds_alternative<raft::SnapshotChunk>(message);
}

// Returns whether an append's previous entry, or a snapshot's last entry, conflicts with an entry committed here.
bool is_contradicted(const raft::Core& core, const raft::Message& message) {
  const auto* append = std::get_if<raft::AppendRequest>(&message);
  const auto* part = std::get_if<raft::SnapshotChunk>(&message);
  const raft::LogId named = append != nullptr ? append->previous : part != nullptr ? part->id.point : raft::LogId{};
  return raft::term_of(message) >= core.term() && named.index <= core.commit_index() &&

         core.log().known_term(named.index).value_or(named.term) != named.term;
}

}  // namespace

void Conduct::violate(const raft::Core& core, const char* rule, std::string_view words) {
  judges_->violate(rule, fmt::format("server {} {}", raw(core.self()), words));
}

// ---- The lifetime of a process.

void Conduct::begins(const raft::Core& core, bool may_lack_last, bool may_have_lost) {
  life_ = Life{.first_term = core.term(),
               .needed = judges_->committed(),
               .may_lack_last = may_lack_last,
               .is_in_doubt = may_lack_last && core.is_in_doubt(),
               .may_have_lost = may_have_lost || life_.may_have_lost};
  leader_ = LeaderConduct(*judges_);
  if (ended_in_doubt_ && judges_->checks("R-123", judges_->unless_rolled_back(), judges_->unless_loss_accepted()) &&
      !life_.is_in_doubt && core.role() != raft::Role::leader) {
    violate(core, "R-123", "has forgotten in a restart that it may have lost entries");
  }
}

void Conduct::ticks(const raft::Core& core, MonoTime now) {
  life_.began = life_.began.value_or(now);
  life_.tick = now;
  // A server may refuse votes only if the simulator has made it lose data, and only until the server's doubt ends.
  life_.may_have_lost = life_.may_have_lost && core.is_in_doubt();
  leader_.ticks(core, now);
}

// ---- Inputs.

Conduct::Before Conduct::look_at(const raft::Core& core) {
  const auto* follower = std::get_if<raft::Follower>(&core.role_state());
  return Before{.term = core.term(),
                .vote = core.hard_state().vote,
                .leader = core.leader(),
                .role = core.role(),
                .deadline = follower == nullptr ? MonoTime{} : follower->deadline,
                .is_in_doubt = core.is_in_doubt()};
}

void Conduct::hears(const raft::Core& core, NodeId from, const raft::Message& message, MonoTime now) {
  from_ = from;
  term_ = raft::term_of(message);
  message_ = is_word_of_leader(message) ? std::nullopt : std::optional(message);
  now_ = now;
  life_.tick_before_message = life_.tick;
  before_ = look_at(core);
  is_contradicted_ = is_contradicted(core, message) &&
                     judges_->checks("R-907", unless("unread-append", core.applied_index() != core.commit_index() ||
                                                                          core.is_receiving_snapshot()));
  leader_.hears(core, from, now);
  const auto* request = std::get_if<raft::VoteRequest>(&message);
  if (request != nullptr && raft::is_voter(core.configuration(), from)) {
    life_.longest = std::max(life_.longest, request->last);
  }
  if (request != nullptr && (request->is_transfer || !is_patient(core, before_, from, now))) {
    life_.askers.emplace(from, request->campaign);
  }
}

void Conduct::has_heard(const raft::Core& core, bool is_refused) {
  judge_term(core);
  if (is_contradicted_ && !is_refused) {
    violate(core, "R-907", "follows a leader that has lost entries which are committed here");
  }
  if (!message_) {
    has_heard_leader(core);
  } else if (const auto* request = std::get_if<raft::VoteRequest>(&*message_)) {
    judge_answer(core, *request);
  } else if (std::holds_alternative<raft::TimeoutNow>(*message_)) {
    life_.is_ordered = life_.is_ordered || (term_ == before_.term && before_.leader == from_);
    life_.heard.is_gone = life_.heard.is_gone || life_.is_ordered;
  } else {
    leader_.has_heard(core, from_, *message_);
  }
}

void Conduct::has_heard_leader(const raft::Core& core) {
  if (term_ < core.term() &&
      judges_->checks("R-202", judges_->unless_loss_accepted(),
                      unless("term-not-durable", judges_->durable_term(core.self()) != core.term()))) {
    life_.debt = Debt{.to = from_, .term = term_};
  }
  // A server with a full disk may drop the message before the core sees it. A changed election deadline shows that the
  // core did see the message.
  const bool is_taken = term_ == core.term() && core.leader() == from_ && look_at(core).deadline != before_.deadline;
  if (is_taken) {
    life_.heard = Heard{.leader = from_, .at = now_};
    life_.lost = 0;
  }
}

void Conduct::learns_of_death(const raft::Core& core, NodeId peer) {
  leader_.learns_of_death(core, peer);
  life_.heard.is_gone = life_.heard.is_gone || (life_.heard.leader == peer && !core.config().has_leases);
}

// a server must adopt a newer term from any message. Pre-votes are exempt, and so are vote requests that the
// server ignores because it has a leader.
void Conduct::judge_term(const raft::Core& core) {
  if (before_.term >= term_) {
    return;
  }
  const auto* vote = message_ ? std::get_if<raft::VoteReply>(&*message_) : nullptr;
  const auto* request = message_ ? std::get_if<raft::VoteRequest>(&*message_) : nullptr;
  const bool is_proposal =
      (vote != nullptr && vote->is_pre && vote->is_granted) || (request != nullptr && request->is_pre);
  const bool has_stayed = core.term() < term_;
  if (!is_proposal && judges_->checks("R-201", unless("ignored-candidate", request != nullptr && has_stayed)) &&
      has_stayed) {
    violate(core, "R-201",
            fmt::format("stays in its term although server {} has sent a message in term {}", raw(from_), raw(term_)));
  }
}

// Returns whether the server must ignore this candidate, because the server has recently heard from a leader (R-210,
// With leases, a server that has just restarted must ignore all candidates, because it may have heard from a
// leader right before the restart.
bool Conduct::is_patient(const raft::Core& core, const Before& then, NodeId candidate, MonoTime now) const {
  const raft::Config& config = core.config();
  if (config.has_leases && elapsed_us(life_.began.value_or(now), now) < config.timing.election_us) {
    return true;
  }
  const Heard& heard = life_.heard;
  if (raw(heard.leader) == 0 || heard.leader == candidate || elapsed_us(heard.at, now) >= config.timing.election_us) {
    return false;
  }
  const bool follows = then.role == raft::Role::follower && then.leader == heard.leader && !heard.is_gone;
  return config.has_leases || (config.has_stickiness && follows);
}

void Conduct::judge_answer(const raft::Core& core, const raft::VoteRequest& request) {
  const raft::HardState& now = core.hard_state();
  const bool is_given = !request.is_pre && now.term == request.term && now.vote == from_;
  // A server that adopts the request's term has not ignored the request, and cannot have voted in that term
  // yet. So it must grant its vote if the candidate's log is up to date.
  const bool is_owed =
      !request.is_pre && before_.term < request.term && now.term == request.term && request.last >= core.log().last();
  if (is_owed && judges_->checks("R-206", unless("voter-in-doubt", life_.may_have_lost || !life_.has_served)) &&
      !is_given) {
    violate(core, "R-206", fmt::format("refuses server {} its vote without a reason", raw(from_)));
  }
  if (is_given && (before_.term != now.term || before_.vote != now.vote)) {
    if (judges_->checks("R-210", unless("ordered-campaign", request.is_transfer)) &&
        is_patient(core, before_, from_, now_)) {
      violate(core, "R-210", fmt::format("votes for server {} although it has a leader", raw(from_)));
    }
    if (core.repair().is_active() &&
        judges_->checks("R-125", judges_->unless_rolled_back(), judges_->unless_loss_accepted()) &&
        request.last < judges_->owed(core.self())) {
      violate(core, "R-125", fmt::format("votes for server {}, whose log may lack what it has lost", raw(from_)));
    }
    if (before_.is_in_doubt && life_.may_lack_last) {
      judge_vote_in_doubt(core, request);
    }
    return;
  }
  const auto* follower = std::get_if<raft::Follower>(&core.role_state());
  if (!is_given && before_.role == raft::Role::follower && follower != nullptr && judges_->checks("R-203") &&
      follower->deadline != before_.deadline) {
    violate(core, "R-203", fmt::format("resets its election timer because server {} asked for its vote", raw(from_)));
  }
}

void Conduct::judge_vote_in_doubt(const raft::Core& core, const raft::VoteRequest& request) {
  const std::int64_t rounds = elapsed_us(life_.began.value_or(now_), now_) / core.config().timing.election_us;
  if (judges_->checks("R-123") && rounds < doubt_rounds) {
    violate(core, "R-123", "may have lost entries, and votes too soon after its start");
  }
  if (rounds < doubt_rounds_max && judges_->checks("R-123") && request.last < life_.longest) {
    violate(core, "R-123", "may have lost entries, and votes for a shorter log than it was offered");
  }
  if (judges_->checks("R-123") && raw(request.term) < raw(life_.first_term) + terms_forgotten_max) {
    violate(core, "R-123", fmt::format("votes in term {}, and may have forgotten a vote in it", raw(request.term)));
  }
}

// ---- Outputs.

void Conduct::says(const raft::Core& core, NodeId to, const raft::Message& message) {
  leader_.says(core, to, message);
  if (life_.debt && life_.debt->to == to && raft::term_of(message) > life_.debt->term) {
    life_.debt.reset();
  }
  const auto* vote = std::get_if<raft::VoteReply>(&message);
  if (vote != nullptr && judges_->checks("R-210") && !life_.askers.contains({to, vote->campaign})) {
    violate(core, "R-210", fmt::format("answers server {}, which asked for its vote while it had a leader", raw(to)));
  }
}

void Conduct::rests(const raft::Core& core, MonoTime now) {
  if (life_.debt) {
    violate(core, "R-202", fmt::format("does not tell server {} that its term is over", raw(life_.debt->to)));
  }
  const auto* candidate = std::get_if<raft::Candidate>(&core.role_state());
  if (candidate != nullptr && candidate->campaign != life_.campaign) {
    judge_campaign(core, *candidate, now);
  } else if (candidate == nullptr && core.term() != life_.called) {
    life_.lost = 0;  // Another server has started an election meanwhile.
  }
  life_.is_ordered = false;
  judge_doubt(core);
  leader_.rests(core, now);
}

void Conduct::judge_campaign(const raft::Core& core, const raft::Candidate& candidate, MonoTime now) {
  life_.campaign = candidate.campaign;
  if (judges_->checks("R-009") && !campaigns_.insert(candidate.campaign).second) {
    violate(core, "R-009", "reuses the number of an earlier campaign, whose replies may still arrive");
  }
  const raft::Timing& timing = core.config().timing;
  if (life_.may_lack_last && core.is_in_doubt() && judges_->checks("R-123") &&
      elapsed_us(life_.began.value_or(now), now) < doubt_rounds * timing.election_us) {
    violate(core, "R-123", "may have lost entries, and campaigns too soon after its start");
  }
  if (candidate.is_transfer && judges_->checks("R-501") && !life_.is_ordered) {
    violate(core, "R-501", "campaigns as if its leader had asked it to");
  }
  const Heard& heard = life_.heard;
  if (raw(heard.leader) != 0 &&
      judges_->checks("R-203", unless("ordered-campaign", candidate.is_transfer),
                      unless("leader-gone", heard.is_gone)) &&
      elapsed_us(heard.at, now) < timing.election_us) {
    violate(core, "R-203", fmt::format("campaigns {} us after hearing its leader", elapsed_us(heard.at, now)));
  }
  judge_haste(core, candidate);
}

// a candidate doubles its wait after each failed election, up to one election timeout.
void Conduct::judge_haste(const raft::Core& core, const raft::Candidate& candidate) {
  constexpr std::size_t doublings_max = 20;
  if (candidate.is_pre) {
    return;
  }
  life_.called = core.term();
  if (judges_->excuses("R-204", unless("ordered-campaign", candidate.is_transfer))) {
    life_.lost = 0;
    return;
  }
  if (life_.lost > 0 && judges_->checks("R-204") && life_.tick < life_.patience) {
    violate(core, "R-204", fmt::format("starts {} elections in a row without backing off", life_.lost + 1));
  }
  const raft::Timing& timing = core.config().timing;
  const std::int64_t wait_us = timing.heartbeat_us << std::min(life_.lost, doublings_max);
  // The core started this election while handling a pre-vote reply. Its clock advances only on ticks, so the wait
  // counts from the last tick before that reply.
  life_.patience = after_us(life_.tick_before_message, std::min(wait_us, timing.election_us));
  ++life_.lost;
}

// a server that may have lost entries may trust its log again in two cases. Either it leads, or its disk has
// every entry that was committed when it started.
void Conduct::judge_doubt(const raft::Core& core) {
  const bool is_over = life_.is_in_doubt && !core.is_in_doubt() && core.role() != raft::Role::leader;
  if (is_over && judges_->checks("R-123", judges_->unless_rolled_back(), judges_->unless_loss_accepted()) &&
      core.durable_index() < life_.needed) {
    violate(core, "R-123",
            fmt::format("trusts a log that ends at {}, and {} was committed when it began", raw(core.durable_index()),
                        raw(life_.needed)));
  }
  life_.is_in_doubt = life_.is_in_doubt && core.is_in_doubt();
}

}  // namespace quorate::sim
