#include "replicated_log/paxos/observer_survey.hpp"

#include <algorithm>

namespace quorate::paxos {

bool ObserverSurvey::note(NodeId from, Reply reply) {
  const auto known = replies_.find(from);
  if (known != replies_.end()) {
    known->second = reply;
  }
  return known != replies_.end();
}

bool ObserverSurvey::is_waiting(MonoTime started, MonoTime now) const {
  return now < after_us(started, wait_us_) &&
         std::ranges::any_of(replies_, [](const auto& each) { return !each.second; });
}

bool ObserverSurvey::names_cluster(const std::optional<Reply>& reply, MonoTime now) const {
  return reply && reply->cluster && now < after_us(reply->at, wait_us_);
}

std::vector<std::pair<NodeId, ClusterId>> ObserverSurvey::told(MonoTime now) const {
  std::vector<std::pair<NodeId, ClusterId>> told;
  for (const auto& [id, reply] : replies_) {
    if (reply && reply->cluster && names_cluster(reply, now)) {
      told.emplace_back(id, *reply->cluster);
    }
  }
  return told;
}

bool ObserverSurvey::knows_leader(MonoTime now) const {
  return std::ranges::any_of(replies_,
                             [&](const auto& each) { return names_cluster(each.second, now) && each.second->is_led; });
}

}  // namespace quorate::paxos
