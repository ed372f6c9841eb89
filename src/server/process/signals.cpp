#include "server/process/signals.hpp"

#include <atomic>
#include <csignal>
#include <pthread.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/ensure.hpp"
#include "server/process/service_manager.hpp"

namespace quorate::server {

namespace {
std::atomic<std::uint64_t> hangups_taken{0};
}  // namespace

std::uint64_t hangup_count() {
  return hangups_taken.load();
}

Signals::Signals() {
  (void)std::signal(SIGPIPE, SIG_IGN);
  (void)std::signal(SIGHUP, SIG_IGN);
  (void)std::signal(SIGQUIT, SIG_IGN);  // ZooKeeper operators send it for a thread dump, and expect no exit.
  (void)std::signal(SIGXFSZ, SIG_IGN);  // A write beyond the file size limit then fails, as on a full disk.
  sigset_t wanted;
  ::sigemptyset(&wanted);
  ::sigaddset(&wanted, SIGTERM);
  ::sigaddset(&wanted, SIGINT);
  ::sigaddset(&wanted, SIGHUP);  // A blocked signal is queued although it is ignored.
  (void)::pthread_sigmask(SIG_BLOCK, &wanted, nullptr);
  events_ = net::Descriptor(::signalfd(-1, &wanted, SFD_CLOEXEC | SFD_NONBLOCK));
  ensure(events_.is_open(), "a descriptor for signalfd is available at startup");
}

bool Signals::take_stop() {
  signalfd_siginfo information{};
  while (::read(events_.number(), &information, sizeof(information)) == static_cast<ssize_t>(sizeof(information))) {
    if (information.ssi_signo != SIGHUP) {
      notify_service_manager("STOPPING=1");
      return true;
    }
    ++hangups_taken;
  }
  return false;
}

}  // namespace quorate::server
