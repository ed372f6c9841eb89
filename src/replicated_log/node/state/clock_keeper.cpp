#include "replicated_log/node/state/clock_keeper.hpp"

#include <algorithm>
#include <cstdlib>

namespace quorate::node {
namespace {

constexpr std::int64_t reading_age_ms_max = 3 * ClockKeeper::reading_interval_ms;
constexpr std::int64_t startup_reading_interval_ms = 250;
constexpr std::int64_t startup_wait_ms_max = 2000;

WallTime valid_time(WallTime time) {
  return std::clamp(time, WallTime{}, wall_time_max);
}

}  // namespace

ClockKeeper::ClockKeeper(const raft::Core& core, std::function<std::int64_t()> shift_ms)
    : core_(core), shift_ms_(std::move(shift_ms)), clock_(core.newest_time()) {}

std::int64_t ClockKeeper::tick(MonoTime now, WallTime wall) {
  const std::int64_t interval_us = clock_.advance(now, std::exchange(is_slowed_, false));
  const WallTime previous = std::exchange(wall_, valid_time(wall));
  if (std::abs(raw(wall_) - raw(previous) - interval_us / 1000) >= clock_tolerance_ms) {
    report_soon();  // The clock has stepped, so the peers must stop using the old reading.
  }
  clocks_.note(core_.self(), wall_, now);
  take_readings();
  follow_log();
  return interval_us;
}

void ClockKeeper::receive(NodeId from, formats::ClockReading reading) {
  std::erase_if(received_, [from](const auto& earlier) { return earlier.first == from; });
  received_.emplace_back(from, std::move(reading));
}

void ClockKeeper::take_readings() {
  for (const auto& [from, reading] : received_) {
    clocks_.note(from, valid_time(reading.wall), now());
    if (reading.log_time && !has_given_up_waiting_ && (!is_known_ || from == core_.leader())) {
      clock_.adopt(*reading.log_time, reading.skips);
      is_known_ = true;
    }
  }
  received_.clear();
}

// Advances the log time to that of the newest entry. Entries reveal a clock step before the leader's reading does.
// Only tick() may call this. Otherwise a pause could be counted twice: in the entries' times and by the next tick.
void ClockKeeper::follow_log() {
  if (is_known_) {
    clock_.skip_to(core_.newest_time());
  } else {
    clock_.catch_up(core_.newest_time());
  }
}

void ClockKeeper::on_new_leader() {
  waiting_since_.reset();
  ahead_since_.reset();
  has_given_up_waiting_ = false;
  report_soon();
}

// Prefers this server's own clock if the majority confirms it, because the peers' readings are less exact.
std::optional<VoterClocks::Majority> ClockKeeper::read_clocks(std::int64_t age_ms_max) const {
  std::optional<VoterClocks::Majority> clocks = clocks_.majority(core_.configuration(), now(), age_ms_max);
  if (clocks && std::abs(raw(wall_) - raw(clocks->time)) <= clock_tolerance_ms / 2) {
    clocks->time = wall_;
  }
  return clocks;
}

// How far the clocks are ahead of the cluster time.
std::int64_t ClockKeeper::lead_ms(const VoterClocks::Majority& clocks) const {
  return raw(clocks.time) + shift_ms_() - raw(log_time());
}

void ClockKeeper::check_as_leader(bool may_skip) {
  const std::optional<VoterClocks::Majority> clocks = read_clocks(reading_age_ms_max);
  if (!is_known_) {
    // If the voters' clocks disagree, wait a little, because a further voter's reading may still form a majority.
    waiting_since_ = waiting_since_.value_or(now());
    const bool has_waited = now() >= after_ms(*waiting_since_, startup_wait_ms_max);
    if (clocks && (clocks->is_agreed || has_waited)) {
      learn_time(*clocks);
    }
    has_given_up_waiting_ = has_waited && !is_known_;
  }
  if (!clocks || !is_known_) {
    ahead_since_.reset();
    return;
  }
  const std::int64_t lead = lead_ms(*clocks);
  const bool is_close = std::abs(lead) < clock_tolerance_ms;
  started_behind_ = started_behind_ && !is_close;
  is_slowed_ = is_close && lead <= -LogClock::skip_ms_min;
  if (lead <= 0) {
    ahead_since_.reset();
  } else if (((is_close && clocks->time == wall_) || has_lasted(*clocks)) &&
             (may_skip || lead < LogClock::skip_ms_min)) {
    clock_.skip_to(WallTime{raw(log_time()) + lead});
    ahead_since_.reset();
    if (lead >= LogClock::skip_ms_min) {
      report_soon();
    }
  }
}

// Sets the log time from the wall clocks for the first time. The jump covers the time since the last entry, which has
// really passed and so counts toward TTLs. But if this leader has already stamped entries with the old time, their TTLs
// would end early. In that case the jump is recorded as a skip, which TTLs ignore.
void ClockKeeper::learn_time(const VoterClocks::Majority& clocks) {
  const std::int64_t lead = lead_ms(clocks);
  if (has_given_up_waiting_) {
    clock_.skip_to(WallTime{raw(log_time()) + lead});
  } else {
    clock_.catch_up(WallTime{raw(log_time()) + lead});
  }
  started_behind_ = lead < 0;
  is_known_ = true;
  report_soon();
}

// Whether the clocks have been ahead of the log time for long enough to be trusted.
bool ClockKeeper::has_lasted(const VoterClocks::Majority& clocks) {
  // Do not start the timer while the clocks are only slightly ahead. Otherwise it could already have run out when a
  // clock makes a large step.
  if (lead_ms(clocks) < clock_tolerance_ms / 4) {
    ahead_since_.reset();
    return false;
  }
  ahead_since_ = ahead_since_.value_or(now());
  // A sole voter normally waits much longer. But if its clock was behind the log at startup, a step forwards is most
  // likely a correction, so the short wait applies.
  const std::int64_t patience_ms = clocks.is_alone && !started_behind_ ? alone_patience_ms : majority_patience_ms;
  if (now() < after_ms(*ahead_since_, patience_ms)) {
    return false;
  }
  // Require fresh readings, because the clock of a voter that has fallen silent may have been corrected since.
  const std::optional<VoterClocks::Majority> fresh = read_clocks(majority_patience_ms - reading_interval_ms / 2);
  return fresh && fresh->time == clocks.time;
}

void ClockKeeper::report(std::vector<formats::PeerEnvelope>& out) {
  if (now() < next_report_) {
    return;
  }
  next_report_ = after_ms(now(), is_known_ ? reading_interval_ms : startup_reading_interval_ms);
  const raft::Configuration& configuration = core_.configuration();
  clocks_.keep_members(configuration, core_.self());
  if (!raft::is_voter(configuration, core_.self()) && core_.leader() != core_.self()) {
    return;
  }
  const formats::ClockReading reading{.wall = wall_,
                                      .log_time = is_known_ ? std::optional(valid_time(log_time())) : std::nullopt,
                                      .skips = {clock_.skips().begin(), clock_.skips().end()}};
  for (const raft::Member& member : configuration.members) {
    if (member.id != core_.self()) {
      out.emplace_back(member.id, reading);
    }
  }
}

WallTime ClockKeeper::cluster_time() const {
  const WallTime time{raw(log_time()) - shift_ms_()};
  return is_known_ ? time : std::max(time, agreed_time().value_or(wall_));
}

std::optional<WallTime> ClockKeeper::agreed_time() const {
  const std::optional<VoterClocks::Majority> clocks = read_clocks(reading_age_ms_max);
  return clocks && clocks->is_agreed ? std::optional(clocks->time) : std::nullopt;
}

std::optional<std::int64_t> ClockKeeper::error_ms() const {
  return agreed_time().transform([this](WallTime agreed) {
    const std::int64_t difference_ms = raw(cluster_time()) - raw(agreed);
    return std::abs(difference_ms) < clock_tolerance_ms ? 0 : difference_ms;
  });
}

}  // namespace quorate::node
