#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "zookeeper/http_api/host.hpp"
#include "zookeeper/http_api/reads/tree_walk.hpp"
#include "zookeeper/http_api/routes/api_call.hpp"

namespace quorate::http_api {

// Runs long work of HTTP requests on the main loop, in slices. Clients are served between two slices, so the tree may
// have changed.
class LoopScans {
 public:
  // Runs on the main loop, and should return once the timer is over. It returns true to be called again.
  using Slice = std::function<bool(MainLoop& loop, SliceTimer& timer)>;

  static constexpr std::int64_t slice_ms = 1;
  static constexpr std::size_t scans_max =
      16;  // The most scans in progress at a time. Others wait for up to call_ms_max.

  explicit LoopScans(Host& host) : host_(host) {}

  // Any thread may call it. It refuses the call if the main loop cannot take the work.
  void start(const ApiCall& call, Slice slice);

 private:
  struct Scan;
  void await_room(const std::shared_ptr<Scan>& scan, MonoTime too_late);
  void proceed(const std::shared_ptr<Scan>& scan);

  Host& host_;
  std::shared_ptr<const int> count_ = std::make_shared<const int>();  // Each scan in progress holds a copy.
};

}  // namespace quorate::http_api
