#pragma once

// The load generator. It either keeps `depth` operations in flight on each connection (closed loop), or starts them on
// a schedule (open loop). It validates every reply and measures latencies.

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/histogram.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"
#include "support/base/result.hpp"
#include "zookeeper/client/load/connection.hpp"
#include "zookeeper/client/load/fleet.hpp"
#include "zookeeper/client/load/mix.hpp"
#include "zookeeper/client/load/schedule.hpp"
#include "zookeeper/client/load/workload.hpp"

namespace quorate::client::load {

struct LoadOptions {
  Mix mix;
  std::size_t depth = 1;             // The maximum number of operations in flight per connection.
  double operations_a_second = 0.0;  // The rate of an open loop, or 0 for a closed loop.
  std::uint64_t operations_max = 0;  // 0: no limit.
  std::uint64_t seed = 1;
  bool keeps_samples = false;
};

struct Sample {
  MonoTime started{};  // In an open loop, this is the scheduled start and not the actual one.
  std::uint32_t latency_us = 0;
  Kind kind{};
};

struct LoadResult {
  std::array<Histogram, kind_count> latency_us;  // The latencies of successful operations, indexed by Kind.
  std::map<std::int32_t, std::uint64_t> errors;  // The number of replies with each error code.
  std::uint64_t wrong = 0;                       // Replies without an error code but with the wrong content.
  std::string first_wrong;
  std::uint64_t lost = 0;  // Operations that were in flight when their connection broke.
  std::vector<Sample> samples;

  [[nodiscard]] std::uint64_t operations() const;
  [[nodiscard]] std::uint64_t failures() const;  // The sum of `errors`, `wrong` and `lost`.
  void merge(const LoadResult& other);
};

class MixLoad {
 public:
  // The fleet's sessions must be open, and the keys must exist if the mix uses them.
  MixLoad(Fleet& fleet, Workload& workload, const LoadOptions& options);

  // Creates a directory for each connection, if the mix has operations that create znodes.
  Result<void> make_places(MonoTime deadline);
  // Starts the first operations.
  void start(MonoTime now);
  // Runs until the deadline, or until operations_max operations have completed.
  void run_until(MonoTime deadline);
  // Stops starting operations, and waits for those in flight.
  void finish(MonoTime deadline);
  // Discards the measurements so far. Call it at the end of the warm-up.
  void reset_result();

  [[nodiscard]] const LoadResult& result() const { return result_; }
  [[nodiscard]] bool is_done() const;
  // The number of operations that are due but could not be started yet. It is 0 in a closed loop.
  [[nodiscard]] std::uint64_t behind(MonoTime now) const;

 private:
  struct Slot {
    Kind kind{};
    std::uint8_t step = 0;
    bool is_busy = false;
    std::uint64_t key = 0;  // The key's number. For a create, its sequence number on this connection.
    MonoTime started{};
    std::string path;  // The znode that a lock cycle has created.
  };
  struct Worker {
    std::vector<Slot> slots;
    std::vector<std::uint32_t> idle;
    std::uint32_t generation = 0;
    // The number of operations started so far, which is the worker's position in the schedule.
    std::uint64_t started = 0;
    std::uint64_t created = 0;
    std::string place;
  };

  void fill(std::size_t position, MonoTime now);
  void fill_due(MonoTime now);
  [[nodiscard]] bool may_start(std::size_t position, MonoTime now) const;
  void start_operation(std::size_t position, MonoTime now);
  void submit_key_operation(std::size_t position, std::uint32_t slot);
  void submit_create(std::size_t position, std::uint32_t slot);
  void submit_churn(std::size_t position, std::uint32_t slot);
  void submit_lock_step(std::size_t position, std::uint32_t slot);
  void serve(std::size_t position);
  void take_reply(std::size_t position, const Reply& reply, MonoTime now);
  // Checks the reply to a step of a lock cycle and submits the next step. Returns an empty string if the cycle
  // continues, a description if the reply is wrong, and nullopt if the cycle is complete.
  [[nodiscard]] std::optional<std::string_view> take_lock_step(std::size_t position, std::uint32_t slot, ByteView body);
  [[nodiscard]] std::string_view judge(std::size_t position, const Slot& slot, ByteView body);
  void complete(std::size_t position, std::uint32_t slot, MonoTime now);
  void release(std::size_t position, std::uint32_t slot);
  void note_wrong(std::string_view what);
  void give_up_lost(std::size_t position);
  [[nodiscard]] std::string created_path(const Worker& worker, std::uint64_t number) const;

  Fleet& fleet_;
  Workload& workload_;
  LoadOptions options_;
  Prng prng_;
  std::vector<Worker> workers_;
  std::optional<Schedule> schedule_;
  std::uint64_t arrivals_ = 0;  // The number of scheduled operations that fill_due() has handed to their connections.
  std::uint64_t started_in_all_ = 0;
  std::size_t busy_ = 0;
  bool is_finishing_ = false;
  std::vector<std::size_t> ready_;
  LoadResult result_;
};

}  // namespace quorate::client::load
