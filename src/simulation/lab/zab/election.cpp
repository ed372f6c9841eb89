#include "simulation/lab/zab/election.hpp"

#include <algorithm>

namespace quorate::lab::zab {

void Election::begin(Epoch current_epoch, Zxid last) {
  ++round_;
  vote_ = own_ = Vote{.epoch = current_epoch, .zxid = last, .leader = self_};
  votes_.clear();
  reports_.clear();
}

Election::Rule Election::receive(Id from, const Notification& notification) {
  const Vote& theirs = notification.vote;
  if (notification.state != State::looking) {
    reports_[from] = notification;
    if (notification.round == round_) {
      votes_[from] = theirs;  // The sender has just finished this same round, so its vote counts.
    }
    return Rule::report;
  }
  reports_.erase(from);
  if (notification.round < round_) {
    return Rule::lower_round;
  }
  if (notification.round > round_) {
    round_ = notification.round;
    votes_ = {{from, theirs}};
    vote_ = is_better(theirs, own_) ? theirs : own_;
    return Rule::higher_round;
  }
  votes_[from] = theirs;
  if (is_better(theirs, vote_)) {
    vote_ = theirs;
    return Rule::better_vote;
  }
  return is_better(vote_, theirs) ? Rule::worse_vote : Rule::same_vote;
}

bool Election::has_quorum() const {
  const auto others = std::ranges::count_if(votes_, [&](const auto& each) { return each.second == vote_; });
  return static_cast<std::size_t>(others) + 1 >= quorum_;
}

bool Election::is_confirmed(Id leader) const {
  const auto report = reports_.find(leader);
  return report != reports_.end() && report->second.state == State::leading;
}

bool Election::join_active_leader() {
  for (const auto& [from, report] : reports_) {
    const Id leader = report.vote.leader;
    const auto backers =
        std::ranges::count_if(reports_, [leader](const auto& each) { return each.second.vote.leader == leader; });
    if (static_cast<std::size_t>(backers) >= quorum_ && is_confirmed(leader)) {
      vote_ = report.vote;
      round_ = report.round;
      return true;
    }
  }
  return false;
}

}  // namespace quorate::lab::zab
