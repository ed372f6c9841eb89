#pragma once

#include <quorate/holding.hpp>
#include <sys/types.h>

#include "base/result.hpp"
#include "net/descriptor.hpp"

namespace quorate::cli::guard {

// A process in a session of its own that ends a process group at its deadline, or at once when this process is gone. It
// needs nothing from this process or from a server, so it also works while this one is stopped (G-2, G-3).
class Watchdog {
 public:
  // Once the watchdog is in place and has seen that `deadline` lies ahead, it writes one byte to `gate`.
  [[nodiscard]] static Result<Watchdog> start(pid_t group, const zk::Deadline& deadline, net::Descriptor gate);

  // Replaces the deadline. After SIGTERM was sent, only an earlier one counts.
  void set_deadline(const zk::Deadline& deadline) const;
  [[nodiscard]] pid_t pid() const { return pid_; }

  enum class Verdict : std::uint8_t { in_time, deadline_passed, was_killed };
  // Ends the watchdog and waits for it. Call it once, while the group's id is still in use.
  [[nodiscard]] Verdict dismiss();

 private:
  Watchdog(pid_t pid, net::Descriptor orders) : pid_(pid), orders_(std::move(orders)) {}

  pid_t pid_;
  net::Descriptor orders_;
};

}  // namespace quorate::cli::guard
