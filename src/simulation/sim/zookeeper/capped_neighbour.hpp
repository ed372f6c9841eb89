#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "simulation/sim/zookeeper/user.hpp"
#include "support/base/prng.hpp"
#include "zookeeper/replica/front/caps/cap.hpp"

namespace quorate::sim {

// A "noisy neighbour" client. It sets and removes rate limits ("caps") that apply to all clients, and competes with the
// other clients for the allowed rate (S-216, S-217) and for the server's window of in-flight writes (S-210).
//
// It keeps up this load until all other clients are done. So if the server starves another client, the run never
// finishes, which is reported as I-402. This client also checks that its own replies arrive in order (I-202).
class CappedNeighbour final : public ClientEnd {
 public:
  // The longest time by which the rate limits can delay the final liveness probe (a Visitor) in an idle cluster.
  static constexpr std::int64_t visitor_delay_us = 1'000'000;
  [[nodiscard]] static bool is_in_run(std::uint64_t seed) { return seed % 7 == 3; }

  CappedNeighbour(Society& society, Prng prng, std::function<bool()> is_user_waiting);

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;
  // Returns whether this client has disconnected for good, as opposed to being between two connections.
  [[nodiscard]] bool has_left() const { return has_left_; }

 private:
  void pulse();
  void connect();
  void leave();
  void change_caps();
  [[nodiscard]] replica::CapRates draw_rates(replica::CapScope scope);
  void ask(wire::Opcode opcode, const std::string& body);
  void take(ByteView payload);

  Society& society_;
  Prng prng_;
  std::function<bool()> is_user_waiting_;
  ReplicaServer* server_ = nullptr;
  ConnectionId connection_{};
  bool has_session_ = false;
  std::size_t answers_ = 0;  // The number of replies on the current connection.
  // Whether a full batch of pipelined requests has been answered on one connection. The client does not finish before
  // that.
  bool was_served_ = false;
  bool has_left_ = false;
  std::string unread_;
  std::int32_t last_xid_ = 0;
  std::deque<std::int32_t> unanswered_;
};

}  // namespace quorate::sim
