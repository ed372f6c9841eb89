#include "api/reads/loop_scans.hpp"

#include <utility>

namespace quorate::api {

struct LoopScans::Scan {
  Slice slice;
  Refuse refuse;
  std::shared_ptr<const int> count;
};

// Most listings end within a very short first slice. They never count as scans, so any number of them is served.
void LoopScans::start(Slice slice, Refuse refuse) {
  constexpr std::int64_t first_slice_us = 100;
  const auto scan = std::make_shared<Scan>(Scan{.slice = std::move(slice), .refuse = std::move(refuse), .count = {}});
  const bool is_posted = host_.post_to_loop([this, scan](MainLoop& loop) {
    if (scan->slice(loop, after_us(host_.now(), first_slice_us))) {
      admit(scan);
    }
  });
  if (!is_posted) {
    scan->refuse(no_loop);
  }
}

void LoopScans::admit(const std::shared_ptr<Scan>& scan) {
  if (static_cast<std::size_t>(count_.use_count()) > scans_max) {
    scan->refuse({503, "Busy", "Too many listings and searches are in progress. Try again."});
    return;
  }
  scan->count = count_;
  proceed(scan);
}

// All scans share one time slice, and then pause for the same time, so they use at most half of the main loop's time.
void LoopScans::proceed(const std::shared_ptr<Scan>& scan) {
  const bool is_posted = host_.post_to_loop([this, scan](MainLoop& loop) {
    const std::int64_t share_us = slice_ms * 1000 / (scan->count.use_count() - 1);
    if (scan->slice(loop, after_us(host_.now(), share_us))) {
      host_.post([this, scan] { host_.after(slice_ms, [this, scan] { proceed(scan); }); });
    }
  });
  if (!is_posted) {
    scan->refuse(no_loop);
  }
}

}  // namespace quorate::api
