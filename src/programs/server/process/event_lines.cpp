#include "programs/server/process/event_lines.hpp"

#include <fmt/format.h>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::server {

namespace {

std::string others(std::uint64_t count) {
  return count == 0 ? std::string() : fmt::format(" ({} similar messages suppressed)", count);
}

// Alerts and runbooks search for ZooKeeper's words, so a line about the same event ends with them (docs/logs.md).
std::string phrase_for_close(const replica::Front::Action& action, std::string_view host, std::uint16_t port) {
  using enum replica::CloseReason;
  switch (action.reason) {
    case frame_too_large:
      return fmt::format(" [Len error {}]", action.refused_length);
    case client_is_ahead:
      return fmt::format(" [Refusing session request for client /{}:{} as it has seen zxid]", host, port);
    case session_refused:
      return " [Invalid session, probably expired]";
    case no_leader:
    case writes_are_refused:
      return " [ZooKeeperServer not running]";
    default:
      return {};
  }
}

}  // namespace

std::optional<EventLine> CloseLines::line_for(const replica::Front::Action& action, std::string_view host,
                                              std::uint16_t port, MonoTime now) {
  ensure(action.close, "the action closes its connection");
  const std::optional<std::uint64_t> unsaid = limits_.at(std::to_underlying(action.reason)).admit(now);
  if (!unsaid) {
    return std::nullopt;
  }
  EventLine line{.level = replica::is_routine(action.reason) ? LogLevel::debug : LogLevel::warning,
                 .text = fmt::format("closing the connection from {}:{}", host, port)};
  if (action.session != SessionId{}) {
    line.text += fmt::format(" with session 0x{:x}", static_cast<std::uint64_t>(raw(action.session)));
  }
  if (action.reason == replica::CloseReason::no_leader && cause_ != nullptr) {
    line.text += ": " + cause_->describe();
  } else {
    line.text += fmt::format(": {}", replica::describe(action.reason));
  }
  if (action.reason == replica::CloseReason::frame_too_large) {
    line.text += fmt::format(": {} bytes, allowed range 0 to {}", action.refused_length, frame_bytes_max_);
  }
  line.text += others(*unsaid) + phrase_for_close(action, host, port);
  return line;
}

void ChangeLines::begin(const replica::ReplicaStats& replica, const tree::QuotaExcess& quota) {
  expired_ = replica.sessions_expired;
  quota_excesses_ = quota.count;
}

std::optional<EventLine> ChangeLines::expiries(const replica::ReplicaStats& replica) {
  const std::uint64_t fresh = replica.sessions_expired - std::exchange(expired_, replica.sessions_expired);
  if (fresh == 0) {
    return std::nullopt;
  }
  return EventLine{.level = LogLevel::info,
                   .text = fmt::format("session 0x{0:x} expired: no contact within its timeout of {1} ms{2} [Expiring "
                                       "session 0x{0:x}, timeout of {1}ms exceeded]",
                                       static_cast<std::uint64_t>(raw(replica.last_expired)),
                                       replica.last_expired_timeout_ms, others(fresh - 1))};
}

std::optional<EventLine> ChangeLines::quotas(const tree::QuotaExcess& quota) {
  const std::uint64_t fresh = quota.count - std::exchange(quota_excesses_, quota.count);
  if (fresh == 0) {
    return std::nullopt;
  }
  return EventLine{.level = LogLevel::warning,
                   .text = fmt::format("quota exceeded: {} has {}={}, its {} limit is {}{} [Quota exceeded: {}]",
                                       quota.path, quota.is_of_bytes ? "bytes" : "count", quota.used,
                                       quota.is_hard ? "hard" : "soft", quota.limit, others(fresh - 1), quota.path)};
}

std::optional<EventLine> ChangeLines::memory(const replica::ReplicaStats& replica, std::size_t used,
                                             std::size_t limit) {
  constexpr std::size_t mib = 1U << 20;
  const bool refuses = replica.refused_for_memory != std::exchange(refused_for_memory_, replica.refused_for_memory);
  const bool begins = refuses && !is_out_of_memory_;
  const bool ends = !refuses && is_out_of_memory_ && used < limit - limit / 20;
  if (!begins && !ends) {
    return std::nullopt;
  }
  is_out_of_memory_ = begins;
  if (begins) {
    return EventLine{.level = LogLevel::error,
                     .text = fmt::format("the tree uses {} MiB of its {} MiB limit: refusing writes that grow it; "
                                         "delete znodes or raise treeMemoryLimitInMb",
                                         used / mib, limit / mib)};
  }
  return EventLine{.level = LogLevel::info,
                   .text = fmt::format("the tree is below its memory limit again, {} of {} MiB: accepting writes",
                                       used / mib, limit / mib)};
}

std::optional<EventLine> ChangeLines::log_length(const replica::ReplicaStats& replica, bool is_too_long) {
  const bool refuses = replica.refused_for_log != std::exchange(refused_for_log_, replica.refused_for_log);
  if (std::exchange(is_log_too_long_, is_too_long && (is_log_too_long_ || refuses)) || !is_log_too_long_) {
    return std::nullopt;
  }
  return EventLine{.level = LogLevel::error,
                   .text =
                       "refusing writes until a snapshot succeeds: a longer log would not fit in memory at startup; "
                       "see the snapshot errors above"};
}

std::optional<EventLine> ChangeLines::leader(NodeId leader, NodeId self, Term term, std::uint64_t election_ms,
                                             bool is_observer) {
  const bool is_lasting = std::exchange(leader_, leader) == leader;
  if (leader == told_leader_ || (leader == NodeId{} && !is_lasting)) {
    return std::nullopt;
  }
  told_leader_ = leader;
  if (leader == NodeId{}) {
    return EventLine{.level = LogLevel::warning, .text = "no leader: writes wait until one is elected [LOOKING]"};
  }
  const std::string phrase =
      is_observer && leader != self
          ? "OBSERVING"
          : fmt::format("{} - LEADER ELECTION TOOK - {} MS", leader == self ? "LEADING" : "FOLLOWING", election_ms);
  return EventLine{.text = fmt::format("{} is the leader in term {} [{}]",
                                       leader == self ? "this server" : fmt::format("server {}", raw(leader)),
                                       raw(term), phrase)};
}

std::optional<EventLine> ChangeLines::dispute(const node::NodeStats& stats, const raft::Configuration& configuration) {
  if (!stats.disputed_at || std::exchange(is_dispute_told_, true)) {
    return std::nullopt;
  }
  std::string voters;
  for (const raft::Member& member : configuration.members) {
    if (member.role == raft::MemberRole::voter) {
      voters += fmt::format("{}{}", voters.empty() ? "" : ", ", raw(member.id));
    }
  }
  return EventLine{
      .level = LogLevel::error,
      .text = fmt::format(
          "the servers' states have diverged: after entry {}, no majority of servers {} has the same state. All writes "
          "are refused until you choose the correct state; see docs/recovery.md",
          raw(*stats.disputed_at), voters)};
}

std::optional<EventLine> ChangeLines::clock(WallTime log_time, WallTime clock) {
  constexpr std::int64_t notable_ms = 60'000;
  const std::int64_t behind_ms = raw(log_time) - raw(clock);
  if (std::exchange(is_clock_behind_, behind_ms > notable_ms) || !is_clock_behind_) {
    return std::nullopt;
  }
  return EventLine{.level = LogLevel::warning,
                   .text = fmt::format("this machine's clock is {} s behind the cluster's time; run quorate doctor to "
                                       "see which of the two is wrong",
                                       behind_ms / 1000)};
}

}  // namespace quorate::server
