#pragma once

// The operator's own session, in the programs that speak ZooKeeper's protocol. It is opened once and lasts through all
// routine work. Its client never pauses, and tries one server after another, so the session must never expire (I-413).

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "simulation/sim/routine/fleet.hpp"
#include "simulation/sim/zookeeper/replica_server.hpp"
#include "simulation/sim/zookeeper/user_requests.hpp"

namespace quorate::sim {

class OperatorSession final : public ClientEnd {
 public:
  OperatorSession(Fleet& fleet, std::vector<ReplicaServer*> servers, Prng prng);

  // Sends a request and waits for its status. The request is sent again if the connection is lost first. Returns
  // nothing if there is no reply in time.
  std::optional<tree::Status> call(wire::Opcode opcode, const std::string& body);
  // Makes a call that must succeed (I-417). `what` names the call in the report of a violation.
  void demand(std::string_view what, wire::Opcode opcode, const std::string& body);
  void close();

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;

 private:
  void pulse();
  void take_handshake(ByteView payload);
  void send(std::int32_t xid, wire::Opcode opcode, const std::string& body);

  Fleet& fleet_;
  std::vector<ReplicaServer*> servers_;
  Prng prng_;
  ReplicaServer* server_ = nullptr;
  ConnectionId connection_{};
  bool is_connected_ = false;
  bool is_closing_ = false;
  Credentials credentials_;
  Zxid seen_{};
  MonoTime heard_{};
  MonoTime pinged_{};
  std::string unread_;
  std::int32_t last_xid_ = 0;
  std::optional<tree::Status> status_;  // The reply to the request with `last_xid_`.
  ConnectionId asked_on_{};             // The connection that has carried that request.
};

}  // namespace quorate::sim
