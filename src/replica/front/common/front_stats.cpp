#include "replica/front/common/front_stats.hpp"

#include <algorithm>

namespace quorate::replica {
namespace {

void add(LatencySpan& into, const LatencySpan& other) {
  if (other.count > 0) {
    into.minimum_us = into.count == 0 ? other.minimum_us : std::min(into.minimum_us, other.minimum_us);
  }
  into.maximum_us = std::max(into.maximum_us, other.maximum_us);
  into.sum_us += other.sum_us;
  into.count += other.count;
}

}  // namespace

void FrontStats::add(const FrontStats& other) {
  since_reset.traffic.packets_received += other.since_reset.traffic.packets_received;
  since_reset.traffic.packets_sent += other.since_reset.traffic.packets_sent;
  replica::add(since_reset.latency, other.since_reset.latency);
  read_latency_us.merge(other.read_latency_us);
  write_latency_us.merge(other.write_latency_us);
  for (std::uint64_t FrontStats::* const counter : {&FrontStats::outstanding,
                                                    &FrontStats::connections,
                                                    &FrontStats::connections_opened,
                                                    &FrontStats::sessions_connected,
                                                    &FrontStats::resumes_asked,
                                                    &FrontStats::events_sent,
                                                    &FrontStats::event_bytes,
                                                    &FrontStats::clients_vanished,
                                                    &FrontStats::bytes_received,
                                                    &FrontStats::bytes_sent,
                                                    &FrontStats::auth_failed,
                                                    &FrontStats::writes_refused,
                                                    &FrontStats::operations_throttled,
                                                    &FrontStats::late_requests_dropped,
                                                    &FrontStats::slow_readers_closed,
                                                    &FrontStats::malformed_closed,
                                                    &FrontStats::handshakes_timed_out,
                                                    &FrontStats::large_requests_rejected,
                                                    &FrontStats::connections_rate_limited,
                                                    &FrontStats::requests_delayed_by_caps,
                                                    &FrontStats::sessions_delayed_by_caps,
                                                    &FrontStats::ensemble_names_accepted,
                                                    &FrontStats::ensemble_names_refused,
                                                    &FrontStats::ensemble_names_skipped}) {
    this->*counter += other.*counter;
  }
  caps = std::max(caps, other.caps);
  caps_ignored = std::max(caps_ignored, other.caps_ignored);
  if (other.reply_bytes_last >= 0) {
    reply_bytes_last = other.reply_bytes_last;
    reply_bytes_min = reply_bytes_min < 0 ? other.reply_bytes_min : std::min(reply_bytes_min, other.reply_bytes_min);
    reply_bytes_max = std::max(reply_bytes_max, other.reply_bytes_max);
  }
}

}  // namespace quorate::replica
