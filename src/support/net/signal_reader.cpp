#include "support/net/signal_reader.hpp"

#include <csignal>
#include <pthread.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "support/base/ensure.hpp"

namespace quorate::net {

SignalReader::SignalReader() {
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
  events_ = Descriptor(::signalfd(-1, &wanted, SFD_CLOEXEC | SFD_NONBLOCK));
  ensure(events_.is_open(), "a descriptor for signalfd is available at startup");
}

std::optional<int> SignalReader::take() {
  signalfd_siginfo information{};
  if (::read(events_.number(), &information, sizeof(information)) != static_cast<ssize_t>(sizeof(information))) {
    return std::nullopt;
  }
  was_from_terminal_ = information.ssi_code == SI_KERNEL;
  return static_cast<int>(information.ssi_signo);
}

}  // namespace quorate::net
