#include "zookeeper/replica/sessions/session_renewals.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>

#include "zookeeper/wire/entry/session_touches.hpp"

namespace quorate::replica {

SessionRenewals::Round SessionRenewals::ask(SessionId session, tree::CredentialsView credentials, MonoTime now) {
  logins_.note(session, credentials);
  if (asked_.empty()) {
    round_ = std::max(round_ + 1, raw(now));
  }
  const Round round{.term = core_.term(), .number = round_};
  if (core_.role() != raft::Role::leader) {
    expirer_.queue_touch(session);
    asked_.insert(session);
  } else if (expirer_.renew(session, now)) {
    confirm(session, round);
  }
  return round;
}

bool SessionRenewals::is_confirmed(SessionId session, Round round) const {
  const auto found = confirmed_.find(session);
  return found != confirmed_.end() && core_.term() == round.term && found->second.term == round.term &&
         found->second.number >= round.number;
}

// Confirmations that are older than a second are dropped whenever the table has doubled. Its size thus follows the rate
// of renewals, and not the number of past sessions. A forgotten confirmation only costs its caller a resume.
void SessionRenewals::confirm(SessionId session, Round round) {
  constexpr std::size_t kept_min = 256;
  constexpr std::size_t confirmed_max = 16'384;
  if (confirmed_.size() >= std::clamp(2 * kept_by_last_sweep_, kept_min, confirmed_max)) {
    std::erase_if(confirmed_, [round](const auto& each) { return each.second.number < round.number - 1'000'000; });
    kept_by_last_sweep_ = confirmed_.size();
  }
  if (confirmed_.size() < confirmed_max && !is_confirmed(session, round)) {
    confirmed_[session] = round;
  }
}

void SessionRenewals::send_questions(NodeId leader, std::vector<formats::PeerEnvelope>& out) {
  if (asked_.empty()) {
    return;
  }
  const wire::SessionRenewal question{
      .asker = core_.self(), .term = core_.term(), .round = round_, .sessions = {asked_.begin(), asked_.end()}};
  out.emplace_back(leader, formats::ApplicationMessage{.term = question.term, .bytes = wire::encode_renewal(question)});
  asked_.clear();
}

void SessionRenewals::send_answers(std::vector<formats::PeerEnvelope>& out) {
  asked_.clear();
  std::ranges::move(answers_, std::back_inserter(out));
  answers_.clear();
}

bool SessionRenewals::receive(std::span<const SessionId> report, MonoTime now) {
  std::optional<wire::SessionRenewal> renewal = wire::renewal_in(report);
  if (!renewal || renewal->term != core_.term()) {
    return renewal.has_value();
  }
  if (renewal->asker == core_.self()) {
    for (const SessionId session : renewal->sessions) {
      confirm(session, {.term = renewal->term, .number = renewal->round});
    }
  } else if (core_.role() == raft::Role::leader &&
             raft::find_member(core_.configuration(), renewal->asker) != nullptr) {
    std::erase_if(renewal->sessions, [&](SessionId session) { return !expirer_.renew(session, now); });
    answers_.emplace_back(renewal->asker,
                          formats::ApplicationMessage{.term = renewal->term, .bytes = wire::encode_renewal(*renewal)});
  }
  return true;
}

}  // namespace quorate::replica
