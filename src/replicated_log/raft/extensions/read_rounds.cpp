#include "replicated_log/raft/extensions/read_rounds.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"

namespace quorate::raft {
namespace {

// The send times of at most this many unanswered rounds are kept. Omitting later ones is safe, because the lease then
// counts from an earlier round and ends sooner.
constexpr std::size_t sent_rounds_max = 64;

}  // namespace

void ReadRounds::add(ReadWaiter waiter, std::optional<Index> commit) {
  ensure(waiting_.empty() || waiting_.back().index.has_value() <= commit.has_value(),
         "once a read has an index, all later reads have one");
  waiting_.push_back(Waiting{.waiter = waiter, .index = commit});
  uncovered_ += commit ? 1U : 0U;
}

void ReadRounds::fix(Index commit) {
  for (Waiting& waiting : waiting_) {
    if (!waiting.index) {
      ensure(waiting.round == 0, "no round covers a read without an index (R-702)");
      waiting.index = commit;
      ++uncovered_;
    }
  }
}

std::uint64_t ReadRounds::begin(MonoTime now) {
  ++newest_;
  for (Waiting& waiting : waiting_) {
    if (waiting.index && waiting.round == 0) {
      ensure(uncovered_ > 0, "uncovered_ counts every indexed read without a round");
      waiting.round = newest_;
      --uncovered_;
    }
  }
  ensure(uncovered_ == 0, "a new round covers every waiting read that has an index");
  if (sent_.size() < sent_rounds_max) {
    sent_.push_back(Sent{.round = newest_, .at = now});
  }
  return newest_;
}

void ReadRounds::confirm(std::uint64_t round, std::vector<ConfirmedRead>& into, std::uint64_t leased, Index commit) {
  ensure(round <= newest_, "no follower answers a round that was never sent");
  auto sent = sent_.begin();
  for (; sent != sent_.end() && sent->round <= round; ++sent) {
    if (sent->round >= first_for_lease_ && sent->round <= leased) {
      confirmed_at_ = sent->at;
    }
  }
  sent_.erase(sent_.begin(), sent);
  const auto is_confirmed = [round](const Waiting& each) { return each.round != 0 && each.round <= round; };
  const auto end = std::ranges::find_if_not(waiting_, is_confirmed);
  auto kept = waiting_.begin();
  for (auto waiting = waiting_.begin(); waiting != end; ++waiting) {
    ensure(waiting->index.has_value(), "every read that a round covers has an index (R-702)");
    if (*waiting->index > commit) {
      *kept++ = *waiting;
    } else {
      into.push_back(ConfirmedRead{.waiter = waiting->waiter, .index = *waiting->index});
    }
  }
  waiting_.erase(kept, end);
}

void ReadRounds::restart_lease() {
  first_for_lease_ = newest_ + 1;
  confirmed_at_.reset();
}

void ReadRounds::take_all(std::vector<ReadWaiter>& into) {
  for (const Waiting& waiting : waiting_) {
    into.push_back(waiting.waiter);
  }
  waiting_.clear();
  uncovered_ = 0;
}

}  // namespace quorate::raft
