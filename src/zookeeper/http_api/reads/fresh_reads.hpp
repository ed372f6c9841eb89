#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "support/base/ids.hpp"

namespace quorate::http_api {

// Holds reads of the HTTP API until a read barrier has passed, which makes them linearizable. It belongs to the
// main loop. Each read holds a connection of the admin port or is dropped after `wait_ms_max`, which limits their
// number.
class FreshReads {
 public:
  static constexpr std::int64_t wait_ms_max = 5'000;

  // Asks the replica for a read barrier, whose outcome is to be passed to end_barrier() with the same id.
  using AskBarrier = std::function<void(std::uint64_t id, bool by_lease)>;
  // `is_fresh` is false if no leader has confirmed that this server is up to date.
  using Done = std::function<void(bool is_fresh)>;

  explicit FreshReads(AskBarrier ask_barrier) : ask_barrier_(std::move(ask_barrier)) {}

  // `done` is called once, unless the loop ends first.
  void await(bool by_lease, Done done, MonoTime now);
  void end_barrier(std::uint64_t id, bool has_passed);
  // Call it once a second.
  void tick(MonoTime now);

 private:
  struct Read {
    Done done;
    MonoTime deadline{};
  };

  AskBarrier ask_barrier_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Read> reads_;  // Keyed by barrier id, so the oldest read comes first.
};

}  // namespace quorate::http_api
