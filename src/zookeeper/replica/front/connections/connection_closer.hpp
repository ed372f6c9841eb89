#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "zookeeper/replica/front/connections/flow_control.hpp"
#include "zookeeper/replica/front/connections/session_clients.hpp"

namespace quorate::replica {

// Closes connections, and decides which of a closed connection's requests still go to the replica.
//
// Closing detaches a connection from its session, and removes its requests from the in-flight counts. Its input buffer
// is freed only when no submissions are pending, because they may point into that buffer.
class ConnectionCloser {
 public:
  ConnectionCloser(const FrontConfig& config, FrontStats& stats, const FrontClock& clock, ConnectionTable& table,
                   FlowControl& flow, std::vector<Submission>& submissions)
      : config_(config), stats_(stats), clock_(clock), table_(table), flow_(flow), submissions_(submissions) {}

  // Stops serving the connection, and asks the I/O code to close the socket. If called twice, the first reason is kept.
  void close(Connection& connection, CloseReason reason);
  void close_malformed(Connection& connection, CloseReason reason);
  // Closes every connection that has a session or has asked for one.
  void close_all_clients(CloseReason reason);
  // See Front::shed().
  void shed(const std::function<bool()>& is_chosen);
  // The socket is gone, whether or not close() was called.
  void on_socket_closed(Connection& connection);

  // Submits the final commands of closed connections: a pending closeSession, or the withdrawal of their writes.
  void submit_farewells();
  // False if the submission must be dropped, because its connection has closed since.
  [[nodiscard]] bool is_wanted(const Submission& submission) const;
  // Frees the input buffers that were kept because submissions pointed into them. The submissions must have been
  // cleared.
  void free_inputs();

  // Returns the open connections of `sessions`, followed by their recently closed ones. `sessions` must be sorted.
  [[nodiscard]] std::vector<SessionClient> clients_of(std::span<const SessionId> sessions) const;

 private:
  [[nodiscard]] std::optional<std::int32_t> find_close_session(const Connection& connection) const;
  void release(Connection& connection, CloseReason reason);

  const FrontConfig& config_;
  FrontStats& stats_;
  const FrontClock& clock_;
  ConnectionTable& table_;
  FlowControl& flow_;
  std::vector<Submission>& submissions_;
  std::vector<Submission> farewells_;
  std::vector<std::uint32_t> kept_inputs_;  // The slots whose input free_inputs() has to free.
  Disconnects disconnects_;
};

}  // namespace quorate::replica
