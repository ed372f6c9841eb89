#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/prng.hpp"
#include "base/ring.hpp"

namespace quorate::replica {

struct SampledRequest {
  MonoTime at{};
  std::uint32_t weight = 0;  // How many requests it stands for.
  std::uint32_t bytes = 0;
  bool is_write = false;
  SessionId session{};
  std::string path = {};  // Empty if the operation has none. A multi counts for its first path.
};

// A random sample of a front's recent requests. The gap between samples follows the load, so that about
// samples_a_second are taken at any rate, and every request is taken at a lower one. A request that is not taken costs
// one decrement.
class TrafficSample {
 public:
  static constexpr std::int64_t window_ms = 10'000;
  static constexpr std::uint32_t samples_a_second = 128;
  static constexpr std::size_t samples_max = 4096;
  static constexpr std::size_t path_bytes_max = 256;

  // Counts a request. If it returns true, pass the request to take().
  [[nodiscard]] bool is_due() { return --countdown_ == 0; }
  // `frame` is without its length. Only reads and writes of znodes are kept, so no credentials ever are.
  void take(ByteView frame, SessionId session, MonoTime now);
  // About once a second: adapts the gap, and forgets what has left the window.
  void tick(MonoTime now);

  [[nodiscard]] const Ring<SampledRequest>& samples() const { return samples_; }  // Oldest first.

 private:
  void draw_gap();

  Prng prng_{1};  // Its own, so that sampling changes no decision of the front.
  Ring<SampledRequest> samples_;
  std::uint32_t mean_gap_ = 1;
  std::uint32_t gap_ = 1;
  std::uint32_t countdown_ = 1;
  MonoTime ticked_{};
  std::uint32_t taken_ = 0;    // Since the last tick,
  std::uint64_t counted_ = 0;  // and the requests that they stand for.
};

}  // namespace quorate::replica
