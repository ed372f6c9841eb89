#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "base/prng.hpp"
#include "replica/front/caps/cap.hpp"
#include "sim/zookeeper/user.hpp"

namespace quorate::sim {

// A client that sets and removes rate caps that apply to all other clients. It competes with them for the caps' tokens
// (S-216, S-217) and for the write window (S-210).
//
// It keeps many requests in flight, with the caps in force, until the last other client is done. If a client starves,
// the run therefore never finishes, which violates I-402. It also checks the order of its own replies (I-202).
class CappedNeighbour final : public ClientEnd {
 public:
  // The longest time by which the caps can delay a Visitor in an otherwise idle cluster.
  static constexpr std::int64_t visitor_delay_us = 1'000'000;
  [[nodiscard]] static bool is_in_run(std::uint64_t seed) { return seed % 7 == 3; }

  CappedNeighbour(Society& society, Prng prng, std::function<bool()> is_user_waiting);

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;
  // Returns whether this client has finished. Having no session does not imply that, as it may be about to reconnect.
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
  bool was_served_ = false;  // A whole pipeline was answered on one connection. The client stays until then.
  bool has_left_ = false;
  std::string unread_;
  std::int32_t last_xid_ = 0;
  std::deque<std::int32_t> unanswered_;
};

}  // namespace quorate::sim
