#pragma once

// Runs the real client::Session over simulated connections, taking the place of the production socket driver. It also
// injects faults of the client's machine: pauses, a network that passes no data ("silence"), and connections that break
// just before or after a request arrives.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "simulation/sim/zookeeper/replica_server.hpp"
#include "zookeeper/client/session.hpp"

namespace quorate::sim {

// Servers keep a reference to the driver, so it lives for the whole run, across restarts of the client's process.
class ClientDriver final : public ClientEnd {
 public:
  // The session addresses `servers` by the host names "s1", "s2" and so on.
  ClientDriver(Scheduler& scheduler, const std::vector<ReplicaServer*>& servers, Prng prng)
      : scheduler_(scheduler), servers_(servers), prng_(prng) {}

  // Starts a process with a new session.
  client::Session& start(const zk::Options& options);
  // Ends the process without closing its session. With `closes_socket`, the machine stays up and its kernel closes the
  // connection.
  void crash(bool closes_socket);
  // Lets the session do its pending work, unless the process is paused. Code that uses the session outside the
  // session's own callbacks must call turn() afterwards.
  void turn();

  void pause(std::int64_t microseconds);
  // Blocks the network in both directions for this long. Data that is sent meanwhile arrives afterwards, if the
  // connection is still open.
  void silence(std::int64_t microseconds);
  // Sets how many of 1,000 socket writes break the connection. Each break loses either the request or its reply.
  void set_breaks_per_mille(std::uint64_t breaks) { breaks_per_mille_ = breaks; }

  [[nodiscard]] client::Session* session() const { return session_.get(); }  // Null while the process is down.
  [[nodiscard]] bool is_paused() const { return is_paused_; }
  [[nodiscard]] std::uint64_t lost_replies() const { return lost_replies_; }

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;

 private:
  void take_input();
  void carry_out(const client::SessionAction& action);
  void send_output();
  void hang_up();
  void break_connection();
  void wake_at(MonoTime when);
  [[nodiscard]] bool is_silent() const { return scheduler_.now() < silent_until_; }

  Scheduler& scheduler_;
  const std::vector<ReplicaServer*>& servers_;
  Prng prng_;
  std::unique_ptr<client::Session> session_;

  client::ConnectionId attempt_{};
  ReplicaServer* server_ = nullptr;
  ConnectionId connection_{};  // 0 while there is no connection.
  std::string input_;
  std::string output_;  // Outgoing bytes that wait while the network is blocked.
  bool has_input_ended_ = false;
  bool loses_next_reply_ = false;

  bool is_paused_ = false;
  MonoTime silent_until_{};
  MonoTime wakeup_{INT64_MAX};  // The earliest scheduled wake-up.
  std::uint64_t breaks_per_mille_ = 0;
  std::uint64_t lost_replies_ = 0;
};

}  // namespace quorate::sim
