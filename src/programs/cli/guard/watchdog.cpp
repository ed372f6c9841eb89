#include "programs/cli/guard/watchdog.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

namespace quorate::cli::guard {
namespace {

constexpr zk::Deadline dismissal{};
constexpr int deadline_passed_status = 1;
constexpr int cannot_watch_status = 2;

// `kill -9 $(pidof quorate)` kills both the wrapper and the watchdog, which would leave the command running. To prevent
// that, the watchdog opens a pipe whose closing makes the kernel send SIGKILL to the command's group.
bool open_kill_switch(pid_t group) {
  std::array<int, 2> ends{};
  return ::pipe2(ends.data(), O_CLOEXEC) == 0 && std::ranges::all_of(ends, [group](int end) {
           return ::fcntl(end, F_SETOWN, -group) == 0 && ::fcntl(end, F_SETSIG, SIGKILL) == 0 &&
                  ::fcntl(end, F_SETFL, O_ASYNC) == 0;
         });
}

// Creates a timer that sends SIGCONT, so that a watchdog that was stopped with the wrapper resumes at the deadline.
bool create_continuer(timer_t& continuer) {
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGCONT;
  return ::timer_create(CLOCK_BOOTTIME, &event, &continuer) == 0;
}

void set_timers(int timer, timer_t continuer, zk::BootClock::time_point limit) {
  const std::int64_t limit_us = limit.time_since_epoch().count();
  const itimerspec alarm{.it_interval = {},
                         .it_value = {.tv_sec = limit_us / 1'000'000, .tv_nsec = limit_us % 1'000'000 * 1000}};
  (void)::timerfd_settime(timer, TFD_TIMER_ABSTIME, &alarm, nullptr);
  (void)::timer_settime(continuer, TIMER_ABSTIME, &alarm, nullptr);
}

void wait_for_order(int orders, int timer) {
  std::array<pollfd, 2> sources{pollfd{orders, POLLIN, 0}, pollfd{timer, POLLIN, 0}};
  (void)::poll(sources.data(), sources.size(), -1);
}

// The watchdog's main loop. It runs in the forked child of a multithreaded process, so it may only make system calls.
[[noreturn]] void keep_watch(pid_t group, zk::Deadline deadline, int orders, int timer, int gate) {
  (void)::setsid();
  (void)::prctl(PR_SET_NAME, "lock-watchdog");  // Another name keeps `killall quorate` from killing the watchdog.
  sigset_t all;
  ::sigfillset(&all);
  (void)::pthread_sigmask(SIG_SETMASK, &all, nullptr);
  timer_t continuer{};
  if (!open_kill_switch(group) || !create_continuer(continuer)) {
    ::_exit(cannot_watch_status);
  }
  set_timers(timer, continuer, deadline.stop_at);
  if (zk::BootClock::now() >= deadline.stop_at || ::write(gate, "g", 1) != 1) {
    ::_exit(deadline_passed_status);
  }
  ::close(gate);
  bool is_stopping = false;
  while (true) {
    zk::Deadline order;
    const ssize_t bytes = ::recv(orders, &order, sizeof(order), MSG_DONTWAIT);
    const zk::BootClock::time_point now = zk::BootClock::now();
    if (bytes > 0 && order == dismissal) {
      ::_exit(is_stopping ? deadline_passed_status : 0);
    } else if (bytes > 0) {
      deadline = is_stopping ? zk::Deadline{deadline.stop_at, std::min(deadline.end_at, order.end_at)} : order;
    } else if (bytes == 0 || errno != EAGAIN || now >= deadline.end_at) {
      (void)::kill(-group, SIGKILL);
      ::_exit(deadline_passed_status);
    } else if (!is_stopping && now >= deadline.stop_at) {
      is_stopping = true;
      (void)::kill(-group, SIGTERM);
      (void)::kill(-group, SIGCONT);
    } else {
      set_timers(timer, continuer, is_stopping ? deadline.end_at : deadline.stop_at);
      wait_for_order(orders, timer);
    }
  }
}

}  // namespace

Result<Watchdog> Watchdog::start(pid_t group, const zk::Deadline& deadline, net::Descriptor gate) {
  std::array<int, 2> ends{};
  const net::Descriptor timer(::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC));
  if (!timer.is_open() || ::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return std::unexpected(net::system_error("cannot start the watchdog", errno));
  }
  net::Descriptor ours(ends[0]);
  const net::Descriptor theirs(ends[1]);
  const pid_t pid = ::fork();
  if (pid == 0) {
    ours.reset();
    keep_watch(group, deadline, theirs.number(), timer.number(), gate.number());
  }
  if (pid < 0) {
    return std::unexpected(net::system_error("cannot start the watchdog", errno));
  }
  return Watchdog(pid, std::move(ours));
}

void Watchdog::set_deadline(const zk::Deadline& deadline) const {
  // The send fails only if the watchdog has exited or is stopped. That is safe, since the caller also enforces the
  // deadline.
  (void)::send(orders_.number(), &deadline, sizeof(deadline), MSG_DONTWAIT | MSG_NOSIGNAL);
}

Watchdog::Verdict Watchdog::dismiss() {
  set_deadline(dismissal);
  orders_.reset();
  (void)::kill(pid_, SIGCONT);
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  if (!WIFEXITED(status) || WEXITSTATUS(status) == cannot_watch_status) {
    return Verdict::was_killed;
  }
  return WEXITSTATUS(status) == 0 ? Verdict::in_time : Verdict::deadline_passed;
}

}  // namespace quorate::cli::guard
