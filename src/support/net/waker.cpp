#include "support/net/waker.hpp"

#include <cerrno>
#include <cstdint>
#include <poll.h>
#include <sys/eventfd.h>
#include <system_error>
#include <unistd.h>

namespace quorate::net {

Waker::Waker() : event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (!event_.is_open()) {
    throw std::system_error(errno, std::generic_category(), "cannot create an eventfd");
  }
}

void Waker::wake() {
  const std::uint64_t one = 1;
  // The write fails only if the counter is full, and then a wake-up is already pending.
  [[maybe_unused]] const ssize_t written = ::write(event_.number(), &one, sizeof(one));
}

void Waker::drain() {
  std::uint64_t count = 0;
  [[maybe_unused]] const ssize_t got = ::read(event_.number(), &count, sizeof(count));
}

void Waker::wait() {
  pollfd wanted{.fd = event_.number(), .events = POLLIN, .revents = 0};
  while (::poll(&wanted, 1, -1) <= 0) {
  }
  drain();
}

}  // namespace quorate::net
