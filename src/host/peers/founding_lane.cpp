#include "host/peers/founding_lane.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "host/peers/loop_tags.hpp"
#include "host/startup/founding_desk.hpp"
#include "net/clock.hpp"
#include "node/members/relocation.hpp"

namespace quorate::host {

namespace {

constexpr std::int64_t tick_ms = 20;

}  // namespace

FoundingLane::FoundingLane(const PeerOptions& options, const storage::Identity& identity,
                           std::vector<net::Listener> listeners, const WaitHooks& hooks)
    : hooks_(hooks),
      port_(PeerPortConfig{.self = identity_of(identity),
                           .origin = {.address = node::listed_address(options.cluster.servers, options.node)},
                           .security = options.security,
                           .logger = options.logger},
            poller_, std::move(listeners)) {
  port_.set_peers(node::listed_peers(options.cluster.servers, options.node), {}, net::monotonic_now());
  if (hooks_.stop_descriptor >= 0) {
    ensure(poller_.add(hooks_.stop_descriptor, net::Interest::input_level, make_tag(TagKind::signals)).has_value(),
           "signals are watched before anything else");
  }
  hooks_.on_waiting();
}

bool FoundingLane::wait(std::vector<PeerPort::FoundingReceived>& received) {
  received.clear();
  if (hooks_.should_stop()) {
    return false;
  }
  MonoTime now = net::monotonic_now();
  poller_.wait(now, port_.has_work() ? now : std::min(after_ms(now, tick_ms), port_.deadline()), ready_);
  now = net::monotonic_now();
  for (const net::Ready& ready : ready_) {
    if (kind_of(ready.tag) != TagKind::signals) {
      port_.on_ready(ready, now);
    }
  }
  hooks_.attend(now);
  port_.read(now);
  port_.tick(now);
  port_.take_events(events_);  // Nobody here needs them: who is silent is asked again.
  port_.take_founding(received);
  return true;
}

void FoundingLane::send(const std::vector<paxos::FoundingEnvelope>& messages) {
  for (const paxos::FoundingEnvelope& envelope : messages) {
    port_.send(envelope.to, envelope.message);
  }
  port_.flush();
}

}  // namespace quorate::host
