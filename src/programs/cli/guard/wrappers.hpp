#pragma once

// The commands that run another command while they hold something: lock, elect, queue take and register. Each function
// returns the exit code. The guarantees are G-1 to G-11 of docs/internals/spec/recipes.md.

#include <cstdint>
#include <string>
#include <vector>

#include "programs/cli/connect/cluster_target.hpp"

namespace quorate::cli::guard {

struct WrapperOptions {
  ConnectionOptions connection{};
  std::string path{};
  std::vector<std::string> command{};
  std::string id{};  // Defaults to host:pid, or to a random id for `register`.
  bool is_try = false;
  std::int64_t timeout_ms = 0;  // 0 means no timeout.
  bool no_kill = false;

  bool is_shared = false;   // Only for `lock`.
  std::uint32_t slots = 0;  // Only for `lock`: the semaphore's size, or 0 for a plain lock.
  std::string on_gain{};    // The hooks of `elect`.
  std::string on_loss{};
  std::uint32_t max_attempts = 0;  // This and the retry delays are only for `queue take`.
  std::int64_t retry_delay_ms = 0;
  std::int64_t max_retry_delay_ms = 0;
  std::string address{};  // Only for `register`.
  std::string payload{};
};

// Runs the command while holding a lock. `name` is "lock" or "elect". An election is simply a mutex, whose holder is
// the leader and is identified by `options.id`.
int run_locked(const std::string& name, const WrapperOptions& options);
int run_queue_take(const WrapperOptions& options);
int run_registered(const WrapperOptions& options);

}  // namespace quorate::cli::guard
