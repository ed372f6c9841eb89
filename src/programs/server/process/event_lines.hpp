#pragma once

// Produces log lines about events such as closed connections, expired sessions and exceeded quotas. Each kind gets at
// most one line a second, which says how many similar lines were suppressed.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "programs/server/process/disconnect_cause.hpp"
#include "programs/server/process/logging.hpp"
#include "replicated_log/host/common/line_limit.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/replica/front/front.hpp"
#include "zookeeper/replica/replica.hpp"
#include "zookeeper/tree/quota_excess.hpp"

namespace quorate::server {

struct EventLine {
  LogLevel level = LogLevel::info;
  std::string text;
};

// Produces the log lines that say why connections were closed, since the client is not told the reason.
class CloseLines {
 public:
  explicit CloseLines(std::size_t frame_bytes_max) : frame_bytes_max_(frame_bytes_max) {}

  // Lines about CloseReason::no_leader name this cause from now on. Keeps a reference to it.
  void explain_with(const DisconnectCause& cause) { cause_ = &cause; }
  // Returns the line for an `action` that closes a connection, or nothing if this reason was already logged this
  // second.
  std::optional<EventLine> line_for(const replica::Front::Action& action, std::string_view host, std::uint16_t port,
                                    MonoTime now);

 private:
  std::size_t frame_bytes_max_;
  const DisconnectCause* cause_ = nullptr;
  std::array<host::LineLimit, replica::close_reasons> limits_;
};

// Each method returns a log line if its subject has changed since the last call. Calling them once a second limits the
// rate.
class ChangeLines {
 public:
  // Sets the baseline, so that events from the log replay are not reported.
  void begin(const replica::ReplicaStats& replica, const tree::QuotaExcess& quota);

  std::optional<EventLine> expiries(const replica::ReplicaStats& replica);
  std::optional<EventLine> quotas(const tree::QuotaExcess& quota);
  // Reports when the memory limit begins to refuse writes, and when 5% of it is free again. The margin keeps the two
  // lines from alternating.
  std::optional<EventLine> memory(const replica::ReplicaStats& replica, std::size_t used, std::size_t limit);
  // Reports when writes begin to be refused because the log is too long.
  std::optional<EventLine> log_length(const replica::ReplicaStats& replica, bool is_too_long);
  // Reports a new leader, or that there was no leader in two consecutive calls.
  std::optional<EventLine> leader(NodeId leader, NodeId self, Term term, std::uint64_t election_ms = 0,
                                  bool is_observer = false);
  // Reports when no majority of the voters has the same state any more.
  std::optional<EventLine> dispute(const node::NodeStats& stats, const raft::Configuration& configuration);
  // Reports when the log's time, which never goes back, is far ahead of this machine's clock.
  std::optional<EventLine> clock(WallTime log_time, WallTime clock);

 private:
  NodeId leader_{};       // The leader at the last call.
  NodeId told_leader_{};  // The leader that was last logged.
  std::uint64_t expired_ = 0;
  std::uint64_t quota_excesses_ = 0;
  std::uint64_t refused_for_memory_ = 0;
  std::uint64_t refused_for_log_ = 0;
  bool is_log_too_long_ = false;
  bool is_clock_behind_ = false;
  bool is_dispute_told_ = false;
  bool is_out_of_memory_ = false;
};

}  // namespace quorate::server
