#include "host/peers/rejoin_stage.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "host/peers/founding_lane.hpp"
#include "host/startup/leader_survey.hpp"
#include "net/clock.hpp"

namespace quorate::host {

namespace {

constexpr std::int64_t patience_ms = 30'000;

}  // namespace

Started<bool> await_others(const PeerOptions& options, const storage::Identity& identity,
                           std::vector<net::Listener>& listeners, const WaitHooks& hooks) {
  // As nobody's member: the others must not take it for the one that they miss.
  storage::Identity stranger = identity;
  stranger.cluster_high = stranger.cluster_low = 0;
  FoundingLane lane(options, stranger, std::move(listeners), hooks);
  LeaderSurvey survey(options.cluster, identity);
  std::vector<PeerPort::FoundingReceived> received;
  MonoTime now = net::monotonic_now();
  const MonoTime ends =
      after_ms(now, std::max(patience_ms, 2 * LeaderSurvey::election_timeouts * options.cluster.election_ms));
  while (!survey.is_led() && now < ends) {
    lane.send(survey.ask(now));
    if (!lane.wait(received)) {
      return start_failure(StartFailure::Kind::stopped, "stopped before the other servers responded");
    }
    now = net::monotonic_now();
    for (const auto& [from, message] : received) {
      survey.hear(from, message, now);
    }
  }
  listeners = lane.take_listeners();
  return survey.is_led();
}

}  // namespace quorate::host
