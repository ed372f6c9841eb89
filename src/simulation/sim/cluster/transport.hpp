#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/host/peers/transport.hpp"
#include "simulation/sim/checkers/closed_connections.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/cluster/tcp_connection.hpp"
#include "simulation/sim/kernel/alarm.hpp"
#include "simulation/sim/kernel/clock.hpp"
#include "support/base/generic/immovable.hpp"

namespace quorate::sim {

// The sockets, name lookups and clocks of one simulated process. It also records what the process has read, for the
// checkers, and checks that an older connection never replaces a newer one.
class Transport final : public host::Transport, private Immovable {
 public:
  // Listens on one of the machine's two host names. When events are pending, `on_events` runs in a new scheduler step.
  Transport(const Surroundings& around, NodeId machine, bool is_second_host, const Clock& clock,
            std::function<void()> on_events);
  ~Transport() override;

  // Replaces `into` with the events that have happened. Like epoll, it does not keep their order.
  void take_events(std::vector<host::TransportEvent>& into);
  // Adds a connection to those that wait at the listener. It may have been made outside the network.
  void inject(Accepted accepted);
  void post(const host::TransportEvent& event);

  // ---- The trace.
  // The process is about to send this message.
  void trace_send(NodeId to, const formats::PeerMessage& message, std::uint32_t id);
  // Records a loss in the trace for each message that could not be sent for lack of a connection.
  void trace_unsent();

  // ---- What the checkers see.
  // Returns the true simulated time at which the process last read from a healthy Raft connection to `peer`.
  [[nodiscard]] std::optional<MonoTime> last_heard(NodeId peer) const;
  // Returns the incarnation of `peer` from which the process last read Raft traffic.
  [[nodiscard]] std::uint64_t last_speaker(NodeId peer) const { return speakers_[raw(peer)]; }
  // Returns when the process last saw a TCP timeout on a connection to `peer`, on the machine's clock.
  [[nodiscard]] MonoTime last_timeout(NodeId peer) const { return timeouts_[raw(peer)]; }

  [[nodiscard]] MonoTime now() const override { return clock_.monotonic(around_.scheduler.now()); }
  [[nodiscard]] WallTime wall_time() const override { return clock_.wall(around_.scheduler.now()); }
  [[nodiscard]] Result<std::unique_ptr<host::Connection>> connect(const net::Address& address) override;
  [[nodiscard]] Accepted accept(std::uint32_t listener) override;
  void pause_listeners(bool /*is_on*/) override {}
  [[nodiscard]] std::unique_ptr<host::Lookup> look_up(const std::string& host, std::uint16_t port) override;

 private:
  class Socket;
  class Lookup;

  [[nodiscard]] std::vector<TracedMessage>& unsent(NodeId to, formats::Lane lane);
  void check_welcome(const formats::Hello& hello) const;

  Surroundings around_;
  const NodeId machine_;
  const Clock& clock_;
  Alarm wakeup_;
  std::vector<host::TransportEvent> events_;
  std::vector<const Socket*> sockets_;
  std::array<std::uint64_t, Network::servers_max> speakers_{};
  std::array<MonoTime, Network::servers_max> timeouts_{};
  std::array<std::array<std::vector<TracedMessage>, 2>, Network::servers_max> unsent_;  // By peer, and by lane.
  ClosedConnections closed_;  // It omits the connections that this process has refused.
  std::deque<Accepted> backlog_;
};

}  // namespace quorate::sim
