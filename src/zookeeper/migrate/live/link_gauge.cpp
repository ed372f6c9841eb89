#include "zookeeper/migrate/live/link_gauge.hpp"

#include <algorithm>

#include "zookeeper/wire/migration/transaction.hpp"

namespace quorate::migrate {
namespace {

constexpr std::int64_t suspicious_delay_ms = 1000;

}  // namespace

std::int64_t transactions_between(std::int64_t from, std::int64_t to) {
  return to <= from || to < 0 ? 0 : to - std::max(from, wire::start_of_epoch(wire::epoch_of(to)));
}

// `positions_` is cleared too. Those zxids were logged but perhaps not committed, so ZooKeeper may have discarded them
// since.
void LinkGauge::restart(MonoTime now) {
  opened_ = now;
  progress_.reset();
  positions_.clear();
  fastest_ms_.reset();
  late_ms_ = 0;
  logged_ = {};
}

void LinkGauge::note_progress(const LinkProgress& progress, MonoTime now) {
  constexpr std::uint64_t recent_transactions = 32;
  constexpr std::int64_t time_ms_max = INT64_MAX / 4;
  const LinkProgress before = progress_.value_or(LinkProgress{});
  progress_ = progress;
  if (progress.transactions > before.transactions) {
    if (received_.transactions > recent_transactions) {
      received_ = {.transactions = recent_transactions / 2, .bytes = received_.mean() * (recent_transactions / 2)};
    }
    received_.transactions += progress.transactions - before.transactions;
    received_.bytes += progress.bytes - before.bytes;
    const std::int64_t took_ms = raw(now) / 1000 - std::clamp<std::int64_t>(progress.time, 0, time_ms_max);
    fastest_ms_ = std::min(fastest_ms_.value_or(took_ms), took_ms);
    late_ms_ = took_ms - *fastest_ms_;
  }
  while (!positions_.empty() && transactions_between(progress.zxid, positions_.front().zxid) == 0) {
    positions_.pop_front();
  }
}

void LinkGauge::note_position(std::int64_t zxid, MonoTime now) {
  constexpr std::size_t positions_max = 256;
  if (!progress_ || transactions_between(std::max(progress_->zxid, position()), zxid) == 0) {
    return;
  }
  if (positions_.size() == positions_max) {
    positions_.pop_back();
  }
  positions_.push_back({.zxid = zxid, .known = now});
}

void LinkGauge::note_answer(std::int64_t zxid, MonoTime now) {
  // Trust the leader's answer over the earlier estimates, which can be wrong if a sealer has read the wrong log or the
  // leader's clock has jumped.
  while (!positions_.empty() && positions_.back().zxid > zxid && positions_.back().known < asked_) {
    positions_.pop_back();
  }
  note_position(zxid, now);
  if (late_ms_ > 0) {
    // If the answer confirms that the link is behind, keep the measured delay by backdating the oldest undelivered
    // zxid.
    if (!positions_.empty()) {
      positions_.front().known = std::min(positions_.front().known, after_ms(now, -late_ms_));
    }
    fastest_ms_.reset();
    late_ms_ = 0;
  }
}

void LinkGauge::note_sizes(std::uint64_t transactions, std::uint64_t bytes) {
  logged_ = {.transactions = transactions, .bytes = bytes};
}

bool LinkGauge::take_question(MonoTime now, bool is_silent) {
  constexpr std::int64_t interval_ms = 1000;
  constexpr std::int64_t sync_interval_ms = 3000;
  if (!progress_) {
    return false;
  }
  // During a snapshot there are no transactions whose delay could be measured, so ask at a fixed interval.
  const MonoTime last = std::max(asked_, opened_);
  const bool is_late = is_silent || delay_ms(now) >= suspicious_delay_ms;
  const bool is_due =
      progress_->is_synced ? is_late && now >= after_ms(last, interval_ms) : now >= after_ms(last, sync_interval_ms);
  asked_ = is_due ? now : asked_;
  return is_due;
}

std::int64_t LinkGauge::delay_ms(MonoTime now) const {
  return std::max(late_ms_, positions_.empty() ? 0 : elapsed_us(positions_.front().known, now) / 1000);
}

std::uint64_t LinkGauge::queued_bytes() const {
  constexpr std::uint64_t packet_overhead_bytes = 100;
  const auto count = static_cast<std::uint64_t>(progress_ ? transactions_between(progress_->zxid, position()) : 0);
  const std::uint64_t mean = logged_.transactions > 0 ? logged_.mean() : received_.mean();
  return count * (std::min<std::uint64_t>(mean, INT32_MAX) + packet_overhead_bytes);
}

// The limit is higher during a snapshot, because the leader then has to queue transactions even for a fast learner.
bool LinkGauge::is_harmful(MonoTime now) const {
  constexpr std::uint64_t streaming_bytes_max = 64U << 20;
  constexpr std::uint64_t syncing_bytes_max = 128U << 20;
  return progress_ && delay_ms(now) >= suspicious_delay_ms &&
         queued_bytes() > (progress_->is_synced ? streaming_bytes_max : syncing_bytes_max);
}

}  // namespace quorate::migrate
