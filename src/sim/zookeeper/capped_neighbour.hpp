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

// Sets and removes caps that apply to all users, and competes with them for the tokens (S-216, S-217) and for the write
// window (S-210).
//
// It keeps many requests in flight until the last user is done, and the caps stay in force. So a run in which a user
// starves does not come to rest, which violates I-402. It checks the order of its own replies (I-202).
class CappedNeighbour final : public ClientEnd {
 public:
  // The longest that these caps delay a visitor when the cluster is at rest.
  static constexpr std::int64_t visitor_delay_us = 1'000'000;
  [[nodiscard]] static bool is_in_run(std::uint64_t seed) { return seed % 7 == 3; }

  CappedNeighbour(Society& society, Prng prng, std::function<bool()> is_user_waiting);

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;
  // Without a session it may still be about to ask for one.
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
  std::size_t answers_ = 0;  // On this connection.
  bool was_served_ = false;  // One connection has had a whole pipeline answered. It does not leave before that.
  bool has_left_ = false;
  std::string unread_;
  std::int32_t last_xid_ = 0;
  std::deque<std::int32_t> unanswered_;
};

}  // namespace quorate::sim
