#include "zookeeper/admin/cluster/outage_history.hpp"

#include <algorithm>

namespace quorate::admin {
namespace {

std::uint64_t on_wall_clock(MonoTime time, MonoTime now, std::uint64_t wall_ms) {
  const std::int64_t then = static_cast<std::int64_t>(wall_ms) - (elapsed_us(time, now) / 1000);
  return static_cast<std::uint64_t>(std::max<std::int64_t>(then, 1));
}

}  // namespace

OutageHistory::OutageHistory(NodeId self, MonoTime started) : self_(self) {
  note_outage(self, OutageCause::starting, started);
}

OutageHistory::Period* OutageHistory::open_period(NodeId server) {
  const auto newest = std::ranges::find(periods_.rbegin(), periods_.rend(), server, &Period::server);
  return newest == periods_.rend() || newest->ended ? nullptr : &*newest;
}

void OutageHistory::keep_time(MonoTime now) {
  const std::optional<MonoTime> before = std::exchange(last_turn_, now);
  if (before && now > after_ms(*before, pause_ms_min)) {
    note_outage(self_, OutageCause::paused, *before);
  }
}

void OutageHistory::note_outage(NodeId server, OutageCause cause, MonoTime since) {
  if (open_period(server) != nullptr) {
    return;
  }
  if (periods_.size() >= outages_max) {
    const auto over = std::ranges::find_if(periods_, [](const Period& period) { return period.ended.has_value(); });
    periods_.erase(over == periods_.end() ? periods_.begin() : over);
  }
  periods_.push_back({.server = server, .cause = cause, .began = since});
  ++revision_;
}

void OutageHistory::note_service(NodeId server, MonoTime now) {
  if (Period* period = open_period(server)) {
    period->ended = now;
    ++revision_;
  }
}

void OutageHistory::note_process_ended(NodeId server, MonoTime now) {
  note_outage(server, OutageCause::process_ended, now);
  if (std::exchange(open_period(server)->cause, OutageCause::process_ended) != OutageCause::process_ended) {
    ++revision_;
  }
}

void OutageHistory::note_ends(Zxid newest, MonoTime now) {
  if (!ends_.empty() && ends_.back().first >= newest) {
    return;
  }
  if (ends_.size() == ends_max) {
    ends_.pop_front();
    ends_.front().second.reset();  // Otherwise this time would also be reported for all forgotten ends.
  }
  ends_.emplace_back(newest, is_out() ? std::nullopt : std::optional(now));
}

std::vector<Outage> OutageHistory::outages(MonoTime now, std::uint64_t wall_ms) const {
  std::vector<Outage> all;
  all.reserve(periods_.size());
  for (const Period& period : periods_) {
    all.push_back({.server = period.server,
                   .cause = period.cause,
                   .began_ms = on_wall_clock(period.began, now, wall_ms),
                   .ended_ms = period.ended ? on_wall_clock(*period.ended, now, wall_ms) : 0});
  }
  return all;
}

std::uint64_t OutageHistory::seen_ms(Zxid end, MonoTime now, std::uint64_t wall_ms) const {
  const auto noted = std::ranges::find_if(ends_, [end](const auto& each) { return each.first >= end; });
  const std::optional<MonoTime> seen = noted == ends_.end() ? now : noted->second;
  return seen ? on_wall_clock(*seen, now, wall_ms) : 0;
}

}  // namespace quorate::admin
