#include "replicated_log/host/startup/leader_survey.hpp"

#include "replicated_log/node/members/listings.hpp"

namespace quorate::host {

LeaderSurvey::LeaderSurvey(const ClusterOptions& cluster, const storage::Identity& identity)
    : self_(identity.node),
      others_(node::listed_ids(cluster.servers)),
      election_ms_(cluster.election_ms),
      cluster_{.high = identity.cluster_high, .low = identity.cluster_low},
      incarnation_{.high = identity.incarnation_high, .low = identity.incarnation_low} {
  std::erase(others_, identity.node);
}

std::vector<paxos::FoundingEnvelope> LeaderSurvey::ask(MonoTime now) {
  constexpr std::int64_t asks_an_election_timeout = 4;
  std::vector<paxos::FoundingEnvelope> questions;
  if (now >= ask_again_) {
    ask_again_ = after_ms(now, election_ms_ / asks_an_election_timeout);
    ++nonce_;
    for (const NodeId id : others_) {
      questions.push_back(
          {.to = id, .message = {.sender = incarnation_, .content = paxos::Ask{.nonce = nonce_, .cluster = cluster_}}});
    }
  }
  return questions;
}

void LeaderSurvey::hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now) {
  const auto* const answer = std::get_if<paxos::Answer>(&message.content);
  if (answer != nullptr) {
    answered_[from] = now;
  } else if (const auto* const ask = std::get_if<paxos::Ask>(&message.content); ask != nullptr && from < self_) {
    // A server that asks with this cluster's id but does not answer is running the same survey. It has a lower id and
    // goes first, so this server's wait begins again.
    const auto last = answered_.find(from);
    if (ask->cluster && paxos::may_be(cluster_, *ask->cluster) &&
        (last == answered_.end() || after_ms(last->second, election_ms_) < now)) {
      led_since_ = now;
    }
  }
  if (answer == nullptr || !answer->is_led || !answer->cluster ||
      (cluster_ != paxos::ClusterId{} && !paxos::may_be(cluster_, answer->cluster->id) &&
       !paxos::is_successor(answer->cluster->id, cluster_))) {
    return;
  }
  if (!is_known_ || after_ms(led_last_, election_ms_) < now) {
    led_since_ = now;
  }
  is_known_ = true;
  led_last_ = now;
}

bool LeaderSurvey::is_led() const {
  return is_known_ && led_last_ >= after_ms(led_since_, election_timeouts * election_ms_);
}

}  // namespace quorate::host
