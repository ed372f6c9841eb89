#include "support/net/stream.hpp"

#include <algorithm>
#include <cerrno>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace quorate::net {

namespace {

bool would_block(int error_number) {
  return error_number == EAGAIN || error_number == EWOULDBLOCK;
}

void set_option(int descriptor, int level, int name, int value) {
  // Errors are ignored, because a connection works without these options.
  (void)::setsockopt(descriptor, level, name, &value, sizeof(value));
}

}  // namespace

Result<Stream> Stream::connect(const Address& address) {
  Descriptor descriptor(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!descriptor.is_open()) {
    return std::unexpected(system_error("cannot create a socket", errno));
  }
  set_option(descriptor.number(), IPPROTO_TCP, TCP_NODELAY, 1);
  if (::connect(descriptor.number(), address.data(), address.size()) != 0 && errno != EINPROGRESS) {
    const int error_number = errno;
    const std::string what = "no connection to " + describe(address);
    return std::unexpected(system_error(what.c_str(), error_number));
  }
  return Stream(std::move(descriptor));
}

Result<void> Stream::connect_outcome() const {
  int error_number = 0;
  socklen_t bytes = sizeof(error_number);
  if (::getsockopt(number(), SOL_SOCKET, SO_ERROR, &error_number, &bytes) != 0) {
    error_number = errno;
  }
  if (error_number != 0) {
    return std::unexpected(system_error("no connection", error_number));
  }
  return {};
}

Transfer read_socket(int socket, std::span<char> into) {
  for (;;) {
    const ssize_t got = ::recv(socket, into.data(), into.size(), 0);
    if (got > 0) {
      const auto bytes = static_cast<std::size_t>(got);
      return Transfer{.bytes = bytes, .blocked = bytes < into.size()};
    }
    if (got < 0 && errno == EINTR) {
      continue;
    }
    if (got < 0 && would_block(errno)) {
      return Transfer{.blocked = true};
    }
    return Transfer{.ended = true, .broken = got < 0, .timed_out = got < 0 && errno == ETIMEDOUT};
  }
}

Transfer send_socket(int socket, ByteView bytes) {
  Transfer done;
  while (done.bytes < bytes.size()) {
    const ssize_t sent = ::send(socket, bytes.data() + done.bytes, bytes.size() - done.bytes, MSG_NOSIGNAL);
    if (sent >= 0) {
      done.bytes += static_cast<std::size_t>(sent);
    } else if (would_block(errno)) {
      done.blocked = true;
      return done;
    } else if (errno != EINTR) {
      done.ended = true;
      done.broken = true;
      done.timed_out = errno == ETIMEDOUT;
      return done;
    }
  }
  return done;
}

Transfer Stream::read(std::span<char> into) {
  return layer_ ? layer_->read(number(), into) : read_socket(number(), into);
}

Transfer Stream::send(ByteView bytes) {
  return layer_ ? layer_->send(number(), bytes) : send_socket(number(), bytes);
}

void Stream::finish() {
  if (layer_) {
    layer_->finish(number());
  }
  (void)::shutdown(number(), SHUT_WR);
}

void Stream::abort() {
  const linger now{.l_onoff = 1, .l_linger = 0};
  (void)::setsockopt(number(), SOL_SOCKET, SO_LINGER, &now, sizeof(now));
  close();
}

std::uint64_t Stream::unacknowledged() const {
  int bytes = 0;
  const std::uint64_t in_socket =
      ::ioctl(descriptor_.number(), SIOCOUTQ, &bytes) == 0 ? static_cast<std::uint64_t>(bytes) : 0;
  return layer_ ? layer_->unacknowledged(in_socket) : in_socket;
}

Address Stream::local_address() const {
  sockaddr_storage storage{};
  socklen_t bytes = sizeof(storage);
  (void)::getsockname(number(), reinterpret_cast<sockaddr*>(&storage), &bytes);
  return Address(reinterpret_cast<const sockaddr*>(&storage), bytes);
}

Address Stream::peer_address() const {
  sockaddr_storage storage{};
  socklen_t bytes = sizeof(storage);
  (void)::getpeername(number(), reinterpret_cast<sockaddr*>(&storage), &bytes);
  return Address(reinterpret_cast<const sockaddr*>(&storage), bytes);
}

void Stream::keep_alive() {
  set_option(number(), SOL_SOCKET, SO_KEEPALIVE, 1);
}

void Stream::give_up_after(std::int64_t milliseconds) {
  set_option(number(), IPPROTO_TCP, TCP_USER_TIMEOUT,
             static_cast<int>(std::clamp<std::int64_t>(milliseconds, 1, 1 << 30)));
}

}  // namespace quorate::net
