#include "server/admin/http/loop_scans.hpp"

#include <utility>

#include "net/clock.hpp"

namespace quorate::server {

struct LoopScans::Scan {
  Slice slice;
  Refuse refuse;
  std::shared_ptr<const int> count;
};

void LoopScans::start(Slice slice, Refuse refuse) {
  if (static_cast<std::size_t>(count_.use_count()) > scans_max) {
    refuse({503, "Busy", "Too many listings and searches are in progress. Try again."});
    return;
  }
  proceed(std::make_shared<Scan>(Scan{.slice = std::move(slice), .refuse = std::move(refuse), .count = count_}));
}

// All scans share one time slice, and then pause for the same time, so they use at most half of the main loop's time.
void LoopScans::proceed(const std::shared_ptr<Scan>& scan) {
  const bool is_posted = loop_.post([this, scan](LoopView& loop) {
    const std::int64_t share_us = slice_ms * 1000 / (scan->count.use_count() - 1);
    if (scan->slice(loop, after_us(net::monotonic_now(), share_us))) {
      service_.post([this, scan] { service_.after(slice_ms, [this, scan] { proceed(scan); }); });
    }
  });
  if (!is_posted) {
    scan->refuse(no_loop);
  }
}

}  // namespace quorate::server
