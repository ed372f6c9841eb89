#pragma once

// Runs the real client::Session over simulated connections, as the socket driver does over real ones. It also injects
// the faults of a client's machine: pauses, a silent network, and connections that break around a request.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "client/session.hpp"
#include "sim/zookeeper/replica_server.hpp"

namespace quorate::sim {

// Servers keep a reference to it, so it lives as long as the run. The process that it drives comes and goes.
class ClientDriver final : public ClientEnd {
 public:
  // A server's host name is "s" and its id.
  ClientDriver(Scheduler& scheduler, const std::vector<ReplicaServer*>& servers, Prng prng)
      : scheduler_(scheduler), servers_(servers), prng_(prng) {}

  // Starts a process with a new session.
  client::Session& start(const zk::Options& options);
  // Ends it without a word to the server. `closes_socket`: the machine stays up, so its kernel ends the connection.
  void crash(bool closes_socket);
  // Lets the session do its work, unless it is paused. To be called after each use from outside its callbacks.
  void turn();

  void pause(std::int64_t microseconds);
  // Nothing gets through in either direction. What was sent arrives afterwards, if the connection still stands.
  void silence(std::int64_t microseconds);
  // So many of a thousand writes to the socket break the connection, before they arrive or before their reply does.
  void set_breaks_per_mille(std::uint64_t breaks) { breaks_per_mille_ = breaks; }

  [[nodiscard]] client::Session* session() const { return session_.get(); }  // Null between two processes.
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
  ConnectionId connection_{};  // 0: none.
  std::string input_;
  std::string output_;  // Held back by a silent network.
  bool has_input_ended_ = false;
  bool loses_next_reply_ = false;

  bool is_paused_ = false;
  MonoTime silent_until_{};
  MonoTime wakeup_{INT64_MAX};  // The earliest that is scheduled.
  std::uint64_t breaks_per_mille_ = 0;
  std::uint64_t lost_replies_ = 0;
};

}  // namespace quorate::sim
