#include "programs/rsm/machine/stall_watch.hpp"

namespace quorate::rsm {

void StallWatch::end_call(Index own) {
  began_.reset();
  std::erase_if(leads_, [own](const auto& lead) { return lead.second.index <= own; });
}

bool StallWatch::take_report(MonoTime now) {
  if (began_ || now < next_report_) {
    return false;
  }
  next_report_ = after_us(now, election_us_ / 2);
  return true;
}

void StallWatch::note_report(NodeId member, Index applied, Index own, MonoTime now) {
  if (began_ && applied > own) {
    leads_.try_emplace(member, Lead{.index = applied, .first = now});
  }
  if (const auto lead = leads_.find(member); lead != leads_.end() && applied >= lead->second.index) {
    lead->second.last = now;
  } else {
    leads_.erase(member);
  }
}

NodeId StallWatch::take_successor(MonoTime now) {
  if (!began_ || now < next_attempt_) {
    return NodeId{};
  }
  NodeId successor{};
  MonoTime earliest = after_us(now, is_stuck(now) ? -stall_us_ / 2 : -stall_us_);
  for (const auto& [member, lead] : leads_) {
    if (lead.first <= earliest && elapsed_us(lead.last, now) <= election_us_) {
      successor = member;
      earliest = lead.first;
    }
  }
  // The member's lead begins anew, so that another one is next if it does not take over.
  if (leads_.erase(successor) > 0) {
    constexpr std::int64_t timeouts_an_attempt = 5;
    next_attempt_ = after_us(now, timeouts_an_attempt * election_us_);
  }
  return successor;
}

}  // namespace quorate::rsm
