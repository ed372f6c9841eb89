#include "replicated_log/raft/extensions/doubt.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"

namespace quorate::raft {
namespace {

// A server in timed doubt does not vote until there has been no leader for this many election timeouts.
constexpr std::int64_t abstain_timeouts = 3;
// Until this many election timeouts have passed, the server votes only for the longest log that any candidate has
// shown.
constexpr std::int64_t prefer_longest_timeouts = 9;
// A lost write is assumed to have raised the term by less than this.
constexpr std::uint64_t terms_forgotten_max = 1000;

}  // namespace

void Doubt::begin(bool is_timed, bool is_copy) {
  ensure(!is_active_, "a doubt begins only at startup");
  is_active_ = true;
  is_timed_ = is_timed;
  is_copy_ = is_copy;
  may_have_voted_ = is_timed;  // Known damage leaves the term and the vote intact.
  if (state_->hard_state.vote == state_->self() && !state_->electorate.is_alone(state_->self())) {
    own_term_ = state_->term();
  }
}

void Doubt::end_repair() {
  ensure(is_active_ && repair_->is_active(), "a server that repairs its log is in doubt (R-125)");
  repair_->end();
  if (!is_timed_) {
    end();
  }
}

void Doubt::tick(std::int64_t passed_us) {
  ensure(passed_us >= 0, "monotonic time does not go back");
  if (is_active_) {
    waited_us_ += std::min(passed_us, state_->timing().election_us / 2);
  }
}

// A server whose last write is unreadable abstains at first, because a leader that wins without its vote is certain to
// have every committed entry. But the others may be unable to elect a leader alone, and most likely the write was only
// interrupted and nothing was lost. So after `abstain_timeouts` the server votes for the longest log that it has seen,
// and after `prefer_longest_timeouts` it votes normally.
bool Doubt::allows_vote_for(LogId last) const {
  ensure(!is_active_ || state_->role() != Role::leader, "a leader is not in doubt (R-123)");
  if (!is_active_) {
    return true;
  }
  if (repair_->is_active() && last < repair_->ceiling()) {
    return false;
  }
  if (!is_timed_) {
    return true;
  }
  const std::int64_t timeouts = waited_us_ / state_->timing().election_us;
  return timeouts >= abstain_timeouts && (timeouts >= prefer_longest_timeouts || last >= longest_);
}

// Candidates that are not voters are normally ignored. The exception is a server that believes it is the only voter: a
// vote request then shows that members were added in entries which this server has lost (F-706).
bool Doubt::note_candidate(NodeId candidate, LogId last) {
  const bool counts =
      is_active_ && (state_->electorate.contains(candidate) || state_->electorate.is_alone(state_->self()));
  if (counts) {
    longest_ = std::max(longest_, last);
  }
  return counts;
}

Term Doubt::skip_terms_after(Term known) {
  ensure(may_have_voted() && known >= state_->term(), "terms are skipped only once, and only forward (R-205)");
  may_have_voted_ = false;
  return Term{raw(known) + terms_forgotten_max};
}

// A damaged peer may resume voting because this server reports a complete log. That report is as risky as a vote, so it
// is withheld for as long as this server abstains. A copy never gives it.
bool Doubt::may_vouch() const {
  ensure(state_->role() != Role::leader, "a leader does not answer a survey (R-125)");
  return !is_active_ || !is_timed_ || (!is_copy_ && waited_us_ >= abstain_timeouts * state_->timing().election_us);
}

// The doubt ends once this server holds everything that is committed now, so it asks the leader for a read index. The
// commit index in an append is not enough, because the append may have been sent before this server restarted.
void Doubt::on_leader_heard(bool is_new_leader) {
  ensure(state_->leader() != NodeId{} && state_->leader() != state_->self(),
         "the leader is known, and is another server");
  if (!is_active_) {
    return;
  }
  waited_us_ = 0;
  if (is_new_leader) {
    ask_again_ = state_->now;
  }
  if (!needed_ && state_->now >= ask_again_) {
    ask_again_ = after_us(state_->now, state_->timing().election_us);
    request_id_ = state_->next_request_id();
    outbox_->send(state_->leader(), ReadRequest{.term = state_->term(), .attempt = request_id_});
  }
}

bool Doubt::on_read_reply(const ReadReply& reply) {
  ensure(reply.term == state_->term(), "only the current leader's answer counts");
  if (!is_active_ || reply.attempt != request_id_) {
    return false;
  }
  if (reply.is_refused) {
    ask_again_ = after_us(state_->now, state_->timing().heartbeat_us);
  } else {
    needed_ = reply.index;
    end_if_caught_up();
  }
  return true;
}

void Doubt::end_if_caught_up() {
  const Index verified = state_->as_follower()->verified;
  ensure(verified <= state_->log.last().index, "only entries of this log are verified (R-105)");
  if (is_active_ && needed_ && std::min(verified, state_->log.durable()) >= *needed_) {
    end();
    repair_->end();
  }
}

}  // namespace quorate::raft
