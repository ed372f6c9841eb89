#pragma once

#include <vector>

#include "replicated_log/host/common/peer_options.hpp"
#include "replicated_log/host/peers/peer_port.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

// The peer port during startup, before Raft is running. It carries only bootstrap messages, between this server and the
// servers in its configuration file.
class BootstrapPort {
 public:
  // The transport must outlive the port.
  BootstrapPort(const PeerOptions& options, const storage::Identity& identity, Transport& transport);

  // Returns when the event loop has to wake up at the latest. Each iteration calls on_event(), receive() and send(), in
  // this order.
  [[nodiscard]] MonoTime next_turn(MonoTime now) const;
  void on_event(const TransportEvent& event, MonoTime now) { port_.on_event(event, now); }
  // Replaces `received` with the messages that have arrived.
  void receive(MonoTime now, std::vector<PeerPort::FoundingReceived>& received);
  void send(const std::vector<paxos::FoundingEnvelope>& messages);
  // Returns a listed server that is running, but has no protocol version in common with this one, or NodeId{}.
  [[nodiscard]] NodeId incompatible_server() const;

 private:
  PeerPort port_;
  std::vector<NodeId> listed_;
  std::shared_ptr<ReportExchange> report_exchange_;
  paxos::Incarnation incarnation_;
  MonoTime next_troubles_{};  // When to update the troubles in this server's report.
  std::vector<LinkEvent> events_;
  std::vector<PeerPort::Received> messages_;
};

}  // namespace quorate::host
