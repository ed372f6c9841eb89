#pragma once

// LockClient models an application that relies on a lock, with zxids as fencing tokens. It takes the lock by creating
// an ephemeral znode, and believes that it holds the lock for as long as its session lives. Its checks need only the
// replies and not the log, so they still work after an operator has accepted data loss and the log is replaced.

#include <cstdint>
#include <string>
#include <vector>

#include "simulation/sim/zookeeper/replica_server.hpp"
#include "simulation/sim/zookeeper/user_requests.hpp"

namespace quorate::sim {

// The resource that the lock protects. All LockClients share it.
struct FencedResource {
  std::int64_t highest_zxid = 0;
  std::uint64_t grants = 0;
  std::uint64_t writes = 0;
  std::uint64_t expired_holders = 0;
};

class LockClient final : public ClientEnd {
 public:
  static constexpr std::int32_t timeout_ms = 6'000;

  LockClient(const Surroundings& around, const std::vector<ReplicaServer*>& servers, FencedResource& resource)
      : around_(around), servers_(servers), resource_(resource) {}

  // Connects, sends the next request, or gives up on a silent server.
  void step(Prng& prng);

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;
  [[nodiscard]] bool outlives_loss() const override { return true; }

 private:
  void send(std::string frame);
  void take_session(ByteView frame);
  void take_reply(ByteView frame);

  Surroundings around_;
  const std::vector<ReplicaServer*>& servers_;
  FencedResource& resource_;
  FencedResource when_asked_;
  ReplicaServer* server_ = nullptr;
  ConnectionId connection_{};
  std::string received_;
  Credentials credentials_;
  paxos::ClusterId cluster_;  // The cluster that granted the session.
  MonoTime asked_{};
  std::int32_t xid_ = 0;  // 0 during the handshake.
  // While this client believes that it holds the lock, the serial number of that acquisition. Otherwise 0.
  std::uint64_t grant_ = 0;
  bool is_waiting_ = false;
};

}  // namespace quorate::sim
