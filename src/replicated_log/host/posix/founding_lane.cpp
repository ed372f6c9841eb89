#include "replicated_log/host/posix/founding_lane.hpp"

#include <utility>

#include "replicated_log/host/posix/loop_tags.hpp"
#include "support/net/clock.hpp"

namespace quorate::host {

FoundingLane::FoundingLane(const PeerOptions& options, const storage::Identity& identity,
                           std::vector<net::Listener> listeners, const WaitHooks& hooks)
    : hooks_(hooks), transport_(poller_, std::move(listeners), options.security), port_(options, identity, transport_) {
  if (hooks_.stop_descriptor >= 0) {
    poller_.watch(hooks_.stop_descriptor, make_tag(TagKind::signals));
  }
  hooks_.on_waiting();
}

bool FoundingLane::wait(std::vector<PeerPort::FoundingReceived>& received) {
  received.clear();
  if (hooks_.should_stop()) {
    return false;
  }
  MonoTime now = net::monotonic_now();
  poller_.wait(now, port_.next_turn(now), ready_);
  now = net::monotonic_now();
  for (const net::Ready& ready : ready_) {
    if (kind_of(ready.tag) != TagKind::signals) {
      port_.on_event(transport_.take_event(ready), now);
    }
  }
  hooks_.attend(now);
  port_.receive(now, received);
  return true;
}

}  // namespace quorate::host
