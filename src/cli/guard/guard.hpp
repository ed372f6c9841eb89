#pragma once

#include <csignal>
#include <functional>
#include <optional>
#include <quorate/holding.hpp>
#include <string>
#include <vector>

#include "cli/guard/process_group.hpp"
#include "cli/guard/watchdog.hpp"
#include "net/descriptor.hpp"
#include "net/mailbox.hpp"

namespace quorate::cli::guard {

// Exit codes of the wrappers (G-9). All others are the command's.
inline constexpr int exit_lost = 123;
inline constexpr int exit_not_acquired = 124;
inline constexpr int exit_failed = 125;
inline constexpr int exit_cannot_run = 126;
inline constexpr int exit_not_found = 127;

// The main thread of a wrapper such as `quorate lock`: it waits for a grant, runs commands under it, forwards signals
// and deadlines, and ends a command when the grant is lost. It takes over the signals of the whole process, and must
// outlive the recipe that has its callbacks().
class Guard {
 public:
  // `name` begins each message.
  explicit Guard(std::string name);

  [[nodiscard]] zk::HolderCallbacks callbacks();
  // Runs `task` on the main thread, inside await() or run(). Any thread may call it.
  void post(std::function<void()> task) { posted_.post(std::move(task)); }

  // Waits until a posted task has made `is_done` true, and returns nullopt. If a signal or the timeout comes first,
  // returns the exit code.
  [[nodiscard]] std::optional<int> await(const std::function<bool()>& is_done, zk::Duration timeout = zk::forever);

  // From now on commands are ended by this deadline and its successors, and at a loss.
  void enforce(const zk::Deadline& first);
  // From now on commands run whatever becomes of the grant.
  void forget_grant() { is_enforcing_ = is_reporting_loss_ = false; }
  // Runs the command until it ends and its whole group is dead. Returns the wrapper's exit code.
  [[nodiscard]] int run(const Command& command);
  [[nodiscard]] bool is_lost() const { return loss_.has_value(); }
  // The last signal that asked this process to end and was passed on to a command, or 0.
  [[nodiscard]] int forwarded_signal() const { return forwarded_signal_; }

 private:
  // Runs posted tasks and returns a signal that has come, or 0. Waits until `limit` at most.
  int take_events(zk::BootClock::time_point limit);
  // Returns when the command has ended or has to be killed.
  void supervise(const ProcessGroup& group, const std::optional<Watchdog>& watchdog);

  std::string name_;
  sigset_t original_mask_{};
  net::Descriptor signals_;
  net::Mailbox<std::function<void()>> posted_;  // A few for each session timeout, taken whenever this process runs.

  int forwarded_signal_ = 0;
  bool is_enforcing_ = false;
  bool is_reporting_loss_ = true;
  std::optional<zk::Deadline> deadline_;
  std::optional<zk::Loss> loss_;
};

}  // namespace quorate::cli::guard
