#pragma once

#include <csignal>
#include <functional>
#include <optional>
#include <quorate/holding.hpp>
#include <string>

#include "programs/cli/guard/process_group.hpp"
#include "programs/cli/guard/watchdog.hpp"
#include "support/net/descriptor.hpp"
#include "support/net/mailbox.hpp"

namespace quorate::cli::guard {

// The wrappers' own exit codes (G-9). Any other exit code comes from the wrapped command.
inline constexpr int exit_lost = 123;
inline constexpr int exit_not_acquired = 124;
inline constexpr int exit_failed = 125;
inline constexpr int exit_cannot_run = 126;
inline constexpr int exit_not_found = 127;

// The main loop of a wrapper such as `quorate lock`. It waits for a grant (a lock or a queue item), runs commands while
// that is held, and kills them if it is lost. It forwards signals to the command, and deadlines to the watchdog.
// A Guard takes over the signals of the whole process, and must outlive the recipe that uses its callbacks().
class Guard {
 public:
  // `name` is the command name that prefixes each message.
  explicit Guard(std::string name);

  [[nodiscard]] zk::HolderCallbacks callbacks();
  // Runs `task` on the main thread, inside await() or run(). Any thread may call it.
  void post(std::function<void()> task) { posted_.post(std::move(task)); }

  // Waits until a posted task has made `is_done` true, and returns nullopt. If a signal or the timeout comes first,
  // returns the exit code.
  [[nodiscard]] std::optional<int> await(const std::function<bool()>& is_done, zk::Duration timeout = zk::forever);

  // From now on, a command is killed when the grant is lost or its deadline passes. `first` is the initial deadline,
  // which callbacks() updates.
  void enforce(const zk::Deadline& first);
  // From now on, commands keep running even if the grant is lost.
  void forget_grant() { is_enforcing_ = is_reporting_loss_ = false; }
  // Runs the command until it ends and its whole group is dead. Returns the wrapper's exit code.
  [[nodiscard]] int run(const Command& command);
  [[nodiscard]] bool is_lost() const { return loss_.has_value(); }
  // The last termination signal that was forwarded to a command, or 0.
  [[nodiscard]] int forwarded_signal() const { return forwarded_signal_; }

 private:
  // Waits for an event until `limit`, and runs the posted tasks. Returns the number of a received signal, or 0.
  int take_events(zk::BootClock::time_point limit);
  // Returns when the command has ended or has to be killed.
  void supervise(const ProcessGroup& group, const std::optional<Watchdog>& watchdog);

  std::string name_;
  sigset_t original_mask_{};
  net::Descriptor signals_;
  // The tasks from post(). No limit is needed, because only a few are posted per session timeout, and they run
  // promptly.
  net::Mailbox<std::function<void()>> posted_;

  int forwarded_signal_ = 0;
  bool is_enforcing_ = false;
  bool is_reporting_loss_ = true;
  std::optional<zk::Deadline> deadline_;
  std::optional<zk::Loss> loss_;
};

}  // namespace quorate::cli::guard
