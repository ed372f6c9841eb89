#pragma once

#include <cstdint>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

// Decides when the event loop must wake up to tick the Raft core. The normal rate is twice per heartbeat interval.
// Wake-ups cause nearly all of an idle server's CPU use, so an idle server wakes only to send or receive heartbeats. If
// a heartbeat is late or unanswered, the normal rate resumes, long before an election timeout can pass.
class HeartbeatPace {
 public:
  explicit HeartbeatPace(std::int64_t heartbeat_ms) : heartbeat_ms_(heartbeat_ms) {}

  // Pass every message to these two functions. They record the times of heartbeats and their replies.
  void sent(const formats::PeerMessage& message, MonoTime now);
  void received(const formats::PeerMessage& message, MonoTime now);

  // Returns the time of the next tick for a busy server.
  [[nodiscard]] MonoTime busy_tick(MonoTime now) const;
  // Returns the time of the next tick for an idle server. It is always later than `now`.
  [[nodiscard]] MonoTime idle_tick(raft::Role role, MonoTime now) const;

 private:
  std::int64_t heartbeat_ms_;
  MonoTime sent_{};
  MonoTime answered_{};
  MonoTime received_{};
};

}  // namespace quorate::host
