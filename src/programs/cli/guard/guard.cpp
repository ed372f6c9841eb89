#include "programs/cli/guard/guard.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "programs/cli/connect/terminal.hpp"
#include "support/base/ensure.hpp"

namespace quorate::cli::guard {
namespace {

constexpr zk::BootClock::time_point no_limit = zk::BootClock::time_point::max();

// Reaps adopted orphans, and returns whether `leader` or `watchdog` has exited. Those two are not reaped here.
bool has_either_ended(pid_t leader, pid_t watchdog) {
  while (true) {
    siginfo_t ended{};
    if (::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) != 0 || ended.si_pid == 0) {
      return false;
    }
    if (ended.si_pid == leader || ended.si_pid == watchdog) {
      return true;
    }
    (void)::waitpid(ended.si_pid, nullptr, 0);
  }
}

}  // namespace

Guard::Guard(std::string name) : name_(std::move(name)) {
  sigset_t taken;
  ::sigemptyset(&taken);
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGQUIT}) {
    struct sigaction inherited{};
    // An ignored signal stays ignored, as nohup expects.
    if (::sigaction(number, nullptr, &inherited) == 0 && inherited.sa_handler != SIG_IGN) {
      ::sigaddset(&taken, number);
    }
  }
  (void)::signal(SIGCHLD, SIG_DFL);
  ::sigaddset(&taken, SIGCHLD);
  signals_ = net::Descriptor(::signalfd(-1, &taken, SFD_NONBLOCK | SFD_CLOEXEC));
  ensure(signals_.is_open(), "a new process can open a signalfd");
  ::sigaddset(&taken, SIGTTOU);
  ::sigaddset(&taken, SIGPIPE);
  (void)::pthread_sigmask(SIG_BLOCK, &taken, &original_mask_);
}

zk::HolderCallbacks Guard::callbacks() {
  return {.on_deadline = [this](const zk::Deadline& deadline) { post([this, deadline] { deadline_ = deadline; }); },
          .on_lost = [this](const zk::Loss& loss) { post([this, loss] { loss_ = loss; }); },
          .on_warning = [this](const std::string& text) { post([this, text] { report(name_, "warning: " + text); }); }};
}

int Guard::take_events(zk::BootClock::time_point limit) {
  using std::chrono::milliseconds;
  const milliseconds left = std::chrono::ceil<milliseconds>(std::min<zk::BootClock::duration>(
      std::max(limit, zk::BootClock::now()) - zk::BootClock::now(), std::chrono::hours(1)));
  std::array<pollfd, 2> sources{pollfd{signals_.number(), POLLIN, 0}, pollfd{posted_.waker().number(), POLLIN, 0}};
  (void)::poll(sources.data(), sources.size(), static_cast<int>(std::max<std::int64_t>(left.count(), 0)));
  if (sources[1].revents != 0) {
    posted_.waker().drain();
  }
  std::vector<std::function<void()>> tasks;
  posted_.take_all(tasks);
  for (const auto& task : tasks) {
    task();
  }
  signalfd_siginfo received{};
  return ::read(signals_.number(), &received, sizeof(received)) > 0 ? static_cast<int>(received.ssi_signo) : 0;
}

std::optional<int> Guard::await(const std::function<bool()>& is_done, zk::Duration timeout) {
  const zk::BootClock::time_point limit = timeout == zk::forever ? no_limit : zk::BootClock::now() + timeout;
  while (!is_done()) {
    if (zk::BootClock::now() >= limit) {
      report(name_, "gave up after waiting " + std::to_string(timeout.count()) + " ms");
      return exit_not_acquired;
    }
    if (const int number = take_events(limit); number != 0 && number != SIGCHLD) {
      return 128 + number;
    }
  }
  return std::nullopt;
}

void Guard::enforce(const zk::Deadline& first) {
  is_enforcing_ = true;
  deadline_ = deadline_.value_or(first);  // callbacks() may already have delivered a newer deadline than `first`.
}

int Guard::run(const Command& command) {
  Result<ProcessGroup> group = ProcessGroup::prepare(command, original_mask_);
  if (!group) {
    report(name_, group.error().message);
    return exit_failed;
  }
  std::optional<Watchdog> watchdog;
  if (is_enforcing_ && !loss_) {
    Result<Watchdog> started = Watchdog::start(group->id(), *deadline_, group->take_gate());
    if (!started) {
      (void)group->finish();
      report(name_, started.error().message);
      return exit_failed;
    }
    watchdog = std::move(*started);
  } else if (const net::Descriptor gate = group->take_gate(); !is_enforcing_) {
    ensure(::write(gate.number(), "g", 1) == 1 || errno == EPIPE, "writing one byte to an empty pipe succeeds");
  }
  const int exec_error = group->await_exec();
  supervise(*group, watchdog);
  group->signal(SIGKILL);
  const Watchdog::Verdict verdict = watchdog ? watchdog->dismiss() : Watchdog::Verdict::in_time;
  const int status = group->finish();

  if (exec_error != 0) {
    report(name_, "cannot run " + command.words.front() + ": " + std::generic_category().message(exec_error));
    return exec_error == ENOENT ? exit_not_found : exit_cannot_run;
  }
  if (verdict == Watchdog::Verdict::was_killed) {
    report(name_, "the watchdog process failed or was killed, so the command was killed too");
    return exit_failed;
  }
  if (verdict == Watchdog::Verdict::deadline_passed && !loss_) {
    loss_ = zk::Loss{.message = "the cluster did not confirm the session in time"};
  }
  if (loss_ && is_reporting_loss_) {
    report(name_, "lost while the command was running: " + loss_->message);
    return exit_lost;
  }
  return status;
}

void Guard::supervise(const ProcessGroup& group, const std::optional<Watchdog>& watchdog) {
  bool has_warned = false;
  while (!has_either_ended(group.id(), watchdog ? watchdog->pid() : 0)) {
    group.follow_stop();
    const std::optional<zk::Deadline> known = deadline_;
    const int number = take_events(watchdog ? deadline_->end_at : no_limit);
    if (number != 0 && number != SIGCHLD) {
      group.signal(number);
      forwarded_signal_ = number;
    }
    if (!watchdog) {
      if (loss_ && is_reporting_loss_ && !is_enforcing_ && !std::exchange(has_warned, true)) {
        report(name_, "warning: lost, and the command keeps running because of --no-kill: " + loss_->message);
      }
      continue;
    }
    if (loss_) {
      deadline_ = loss_->deadline;
    }
    if (deadline_ != known) {
      watchdog->set_deadline(*deadline_);
    }
    // Kill the command now if another client may already hold the grant (G-8), or if the watchdog missed the deadline.
    if ((loss_ && loss_->reason != zk::Loss::Reason::deadline) || zk::BootClock::now() >= deadline_->end_at) {
      loss_ = loss_.value_or(zk::Loss{.message = "the cluster did not confirm the session in time"});
      return;
    }
  }
}

}  // namespace quorate::cli::guard
