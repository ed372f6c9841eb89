#include "replicated_log/host/peers/heartbeat_pace.hpp"

#include <algorithm>
#include <variant>

#include "replicated_log/raft/common/messages.hpp"

namespace quorate::host {

namespace {

// The longest sleep of an idle server. The replica would mistake a much longer sleep for a process pause, and would not
// count that time towards session expiry.
constexpr std::int64_t idle_sleep_ms_max = 150;

template <class Kind>
bool is_raft_message(const formats::PeerMessage& message) {
  const auto* content = std::get_if<raft::Message>(&message);
  return content != nullptr && std::holds_alternative<Kind>(*content);
}

}  // namespace

void HeartbeatPace::sent(const formats::PeerMessage& message, MonoTime now) {
  if (is_raft_message<raft::Heartbeat>(message)) {
    sent_ = now;
  }
}

void HeartbeatPace::received(const formats::PeerMessage& message, MonoTime now) {
  if (is_raft_message<raft::Heartbeat>(message)) {
    received_ = now;
  } else if (is_raft_message<raft::HeartbeatReply>(message)) {
    answered_ = now;
  }
}

MonoTime HeartbeatPace::busy_tick(MonoTime now) const {
  return after_ms(now, std::max<std::int64_t>(heartbeat_ms_ / 2, 1));
}

MonoTime HeartbeatPace::idle_tick(raft::Role role, MonoTime now) const {
  MonoTime due = now;
  if (role == raft::Role::leader && answered_ >= sent_) {
    due = after_ms(sent_, heartbeat_ms_);
  } else if (role == raft::Role::follower) {
    due = after_ms(received_, heartbeat_ms_ + heartbeat_ms_ / 2);
  }
  return due <= now ? busy_tick(now) : std::min(due, std::max(busy_tick(now), after_ms(now, idle_sleep_ms_max)));
}

}  // namespace quorate::host
