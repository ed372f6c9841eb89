#pragma once

#include <quorate/holding.hpp>
#include <sys/types.h>

#include "support/base/result.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::cli::guard {

// A separate process that kills a process group at a deadline, or at once if the wrapper process dies. It runs in its
// own Unix session and needs neither the wrapper nor a server, so it also works while the wrapper is stopped (G-2,
// G-3).
class Watchdog {
 public:
  // Forks the watchdog. Once it is ready, and unless `deadline` has passed, it writes one byte to the pipe `gate`,
  // which lets the command start.
  [[nodiscard]] static Result<Watchdog> start(pid_t group, const zk::Deadline& deadline, net::Descriptor gate);

  // Replaces the deadline. Once SIGTERM has been sent, the deadline can only move earlier.
  void set_deadline(const zk::Deadline& deadline) const;
  [[nodiscard]] pid_t pid() const { return pid_; }

  enum class Verdict : std::uint8_t { in_time, deadline_passed, was_killed };
  // Stops the watchdog and waits for it to exit. Call this once, before the process group is reaped and its id can be
  // reused.
  [[nodiscard]] Verdict dismiss();

 private:
  Watchdog(pid_t pid, net::Descriptor orders) : pid_(pid), orders_(std::move(orders)) {}

  pid_t pid_;
  net::Descriptor orders_;
};

}  // namespace quorate::cli::guard
