#include "replicated_log/host/disk/state_scrubber.hpp"

#include <algorithm>

namespace quorate::host {

namespace {

constexpr std::int64_t check_slice_us = 500;
constexpr std::int64_t check_interval_ms = 200;
// How many items are checked between two reads of the clock. It is low because an item may take a megabyte.
constexpr std::size_t checked_items_a_step = 8;

}  // namespace

void StateScrubber::check_slice(MonoTime now) {
  bool is_done = false;
  environment_.exclusively([&] {
    const MonoTime end = after_us(environment_.now(), check_slice_us);
    std::size_t left = options_.snapshot_items_a_turn;
    do {
      const std::size_t items = std::min(checked_items_a_step, left);
      left -= items;
      is_done = node_.application().step_check(items);
    } while (!is_done && left > 0 && environment_.now() < end);
  });
  next_slice_ = after_ms(now, is_done ? options_.scrub_pause_ms : check_interval_ms);
  if (is_done) {
    ++stats_.state_checks;
    (void)node_.confirm_state();
  }
}

}  // namespace quorate::host
