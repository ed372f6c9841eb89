#include "replicated_log/node/writes/batch_gatherer.hpp"

#include <algorithm>
#include <utility>

namespace quorate::node {
namespace {

// A batch that is still uncommitted after this many flushes is waiting for a slow link or member. The next batch should
// then overlap with it.
constexpr std::int64_t flushes_in_flight_max = 3;
constexpr std::int64_t flushes_held_max = flushes_in_flight_max + 1;

}  // namespace

void BatchGatherer::set_flush_time(std::int64_t flush_us) {
  flush_us_ = std::min(flush_us, hold_us_max / flushes_held_max);
}

bool BatchGatherer::holds(MonoTime now, std::size_t waiting, Index commit, Index last) {
  if (flush_us_ == 0) {
    return false;
  }
  const std::size_t uncommitted = raw(last) - raw(commit);
  const std::size_t committed = raw(commit) - raw(std::exchange(commit_, commit));
  trials_.advance(now, waiting + uncommitted, committed);
  if (round_ && commit >= round_->last) {
    end_round(now);
  }
  pending_max_[0] = std::max(pending_max_[0], waiting + uncommitted);
  if (committed > 0 && uncommitted == 0) {
    // A round is shorter than this server's flush if the followers have faster disks.
    release_at_ = after_us(now, std::min(flush_us_, round_us_) * 3 / 4);
  }
  const MonoTime since = held_since_.value_or(now);
  release_at_ = std::min(release_at_, after_us(since, flushes_held_max * flush_us_));
  const bool expects_more = waiting > 0 && waiting < std::ranges::max(pending_max_);
  held_since_ = trials_.gathers() && expects_more && now < release_at_ ? std::optional(since) : std::nullopt;
  return held_since_.has_value();
}

void BatchGatherer::on_proposed(MonoTime now, Index last) {
  round_ = round_.value_or(Round{.began = now, .last = last});
  release_at_ = after_us(now, flushes_in_flight_max * flush_us_);
}

void BatchGatherer::end_round(MonoTime now) {
  round_us_ = elapsed_us(round_.value().began, now);
  round_.reset();
  pending_max_ = {0, pending_max_[0], pending_max_[1]};
  trials_.end_round();
}

}  // namespace quorate::node
