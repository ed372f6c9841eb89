#include "replicated_log/host/peers/bootstrap_port.hpp"

#include <algorithm>

#include "replicated_log/host/common/report_exchange.hpp"
#include "replicated_log/host/startup/founding_desk.hpp"
#include "replicated_log/node/members/listings.hpp"
#include "replicated_log/node/members/relocation.hpp"

namespace quorate::host {

BootstrapPort::BootstrapPort(const PeerOptions& options, const storage::Identity& identity, Transport& transport)
    : port_(
          PeerPortConfig{.self = identity_of(identity),
                         .origin = {.address = node::listed_address(options.cluster.servers, options.node)},
                         .hosts_of = [lines = options.cluster.servers](NodeId id) { return node::hosts_in(lines, id); },
                         .logger = options.logger},
          transport),
      listed_(node::listed_ids(options.cluster.servers)),
      report_exchange_(options.cluster.report_exchange),
      incarnation_(identity_of(identity).incarnation) {
  port_.set_peers(node::listed_peers(options.cluster.servers, options.node), {}, transport.now());
}

MonoTime BootstrapPort::next_turn(MonoTime now) const {
  constexpr std::int64_t turn_interval_ms = 20;
  return port_.has_work() ? now : std::min(after_ms(now, turn_interval_ms), port_.deadline());
}

void BootstrapPort::receive(MonoTime now, std::vector<PeerPort::FoundingReceived>& received) {
  port_.read(now);
  port_.tick(now);
  // Discard link events and Raft messages. The bootstrap protocol retries by itself, and Raft is not running yet.
  port_.take_events(events_);
  port_.take_messages(messages_);
  port_.take_founding(received);
  if (report_exchange_) {
    for (const auto& [from, message] : received) {
      report_exchange_->hear(from, message, now);
    }
    if (now >= next_troubles_) {
      constexpr std::int64_t troubles_interval_ms = 500;
      next_troubles_ = after_ms(now, troubles_interval_ms);
      report_exchange_->set_troubles(port_.troubles());
    }
    report_exchange_->tick(now);
    send(report_exchange_->take_outgoing(incarnation_));
  }
}

void BootstrapPort::send(const std::vector<paxos::FoundingEnvelope>& messages) {
  for (const paxos::FoundingEnvelope& envelope : messages) {
    port_.send(envelope.to, envelope.message);
  }
  port_.flush();
}

NodeId BootstrapPort::incompatible_server() const {
  const auto found = std::ranges::find_if(listed_, [this](NodeId id) { return port_.is_incompatible(id); });
  return found == listed_.end() ? NodeId{} : *found;
}

}  // namespace quorate::host
