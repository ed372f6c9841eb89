#include "zookeeper/http_api/reads/loop_scans.hpp"

#include <utility>

namespace quorate::http_api {

struct LoopScans::Scan {
  ApiCall call;
  Slice slice;
  std::shared_ptr<const int> count{};  // Null during the first slice.
};

void LoopScans::start(const ApiCall& call, Slice slice) {
  proceed(std::make_shared<Scan>(Scan{.call = call, .slice = std::move(slice)}));
}

void LoopScans::await_room(const std::shared_ptr<Scan>& scan, MonoTime too_late) {
  constexpr std::int64_t pause_ms = 5;
  if (std::cmp_less_equal(count_.use_count(), scans_max)) {
    scan->count = count_;
    proceed(scan);
  } else if (host_.now() < too_late) {
    host_.after(pause_ms, [this, scan, too_late] { await_room(scan, too_late); });
  } else {
    scan->call.fail(503, "Busy", "Too many listings and searches are in progress. Try again.");
  }
}

// Most listings end within a very short first slice. They never count as scans, so any number of them is served. All
// scans share one time slice, and then pause for the same time, so they use at most half of the main loop's time.
void LoopScans::proceed(const std::shared_ptr<Scan>& scan) {
  const bool is_posted = host_.post_to_loop([this, scan](MainLoop& loop) {
    constexpr std::int64_t first_slice_us = 100;
    const std::int64_t share_us = scan->count ? slice_ms * 1000 / (scan->count.use_count() - 1) : first_slice_us;
    if (SliceTimer timer(host_, after_us(host_.now(), share_us)); !scan->slice(loop, timer)) {
      return;
    }
    if (scan->count) {
      host_.post([this, scan] { host_.after(slice_ms, [this, scan] { proceed(scan); }); });
    } else {
      host_.post([this, scan, too_late = after_ms(host_.now(), call_ms_max)] { await_room(scan, too_late); });
    }
  });
  if (!is_posted) {
    scan->call.fail(no_loop);
  }
}

}  // namespace quorate::http_api
