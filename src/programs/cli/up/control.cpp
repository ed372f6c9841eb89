#include "programs/cli/up/control.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

namespace quorate::cli::up {

namespace {

constexpr std::size_t question_bytes_max = 64;
constexpr std::size_t answer_bytes_max = 16384;
constexpr char done = '+';
constexpr char refused = '-';
constexpr time_t answer_s = 5;
// The timeout for commands that may stop a server. It exceeds the 15 seconds after which a stopping server is killed.
constexpr time_t ending_s = 25;

struct Name {
  sockaddr_un address{};
  socklen_t bytes = 0;
  uid_t owner{};  // The owner of the directory.

  [[nodiscard]] const sockaddr* data() const { return reinterpret_cast<const sockaddr*>(&address); }
};

// Returns the directory's socket name. The leading zero byte puts it in the abstract namespace (unix(7)).
Result<Name> name_of(const std::string& directory) {
  struct stat facts{};
  if (::stat(directory.c_str(), &facts) != 0) {
    return std::unexpected(net::system_error(directory.c_str(), errno));
  }
  const std::string text = fmt::format("quorate-up-{:x}-{:x}", facts.st_dev, facts.st_ino);
  Name name;
  name.owner = facts.st_uid;
  name.address.sun_family = AF_UNIX;
  std::memcpy(&name.address.sun_path[1], text.data(), text.size());
  name.bytes = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + text.size());
  return name;
}

net::Descriptor open_socket(int flags) {
  return net::Descriptor(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | flags, 0));
}

// Returns the peer's user id, or -1 if it is unknown. Abstract sockets have no file permissions, so access is checked
// by this id.
uid_t user_behind(const net::Descriptor& socket) {
  ucred peer{};
  socklen_t bytes = sizeof(peer);
  return ::getsockopt(socket.number(), SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 ? peer.uid : static_cast<uid_t>(-1);
}

// Whether the user `asking` may control a process that belongs to the user `asked`.
bool may_ask(uid_t asking, uid_t asked) {
  return asking == asked || asking == 0;
}

void limit_waits(const net::Descriptor& socket, time_t seconds) {
  const timeval limit{.tv_sec = seconds, .tv_usec = 0};
  (void)::setsockopt(socket.number(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));  // This also limits connect().
  (void)::setsockopt(socket.number(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
}

std::unexpected<Error> trouble_with(const std::string& directory, int error) {
  return failure(ErrorCode::refused, error == EAGAIN
                                         ? fmt::format("quorate up in {} does not respond: it is suspended (resume it "
                                                       "with fg), or its output is not being read",
                                                       directory)
                                         : fmt::format("quorate up in {} has exited", directory));
}

}  // namespace

std::optional<std::string> Caller::read() {
  std::array<char, question_bytes_max> bytes;
  const ssize_t count = ::recv(socket_.number(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (count < 0 && errno == EAGAIN) {
    return std::nullopt;
  }
  char more = 0;
  // Drop the request if the caller has timed out and disconnected, because it has already reported a failure.
  const bool has_left = ::recv(socket_.number(), &more, sizeof(more), MSG_DONTWAIT | MSG_PEEK) == 0;
  return count > 0 && !has_left ? std::string(bytes.data(), static_cast<std::size_t>(count)) : std::string();
}

void Caller::answer(bool is_done, const std::string& text) {
  const std::string packet = ((is_done ? done : refused) + text).substr(0, answer_bytes_max);
  (void)::send(socket_.number(), packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  socket_.reset();
}

Result<ControlPort> ControlPort::open(const std::string& directory) {
  const Result<Name> name = name_of(directory);
  if (!name) {
    return std::unexpected(name.error());
  }
  net::Descriptor socket = open_socket(SOCK_NONBLOCK);
  if (::bind(socket.number(), name->data(), name->bytes) != 0 || ::listen(socket.number(), 8) != 0) {
    if (errno == EADDRINUSE) {
      return failure(ErrorCode::busy,
                     fmt::format("another quorate up is running in {}; see quorate up status --data-dir {}", directory,
                                 directory));
    }
    return std::unexpected(net::system_error("cannot create the control socket", errno));
  }
  return ControlPort(std::move(socket));
}

std::optional<Caller> ControlPort::accept() {
  net::Descriptor socket(::accept4(socket_.number(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!socket.is_open() || !may_ask(user_behind(socket), ::geteuid())) {
    return std::nullopt;
  }
  return Caller(std::move(socket));
}

Result<std::string> ask(const std::string& directory, const Order& order) {
  const Result<Name> name = name_of(directory);  // Fails if the directory does not exist.
  const net::Descriptor socket = open_socket(0);
  const time_t serving_s = ends_fault(order.verb) ? service_wait_ms / 1000 : 0;
  limit_waits(socket, order.verb == Verb::status ? answer_s : ending_s + serving_s);
  const int error = !name ? ENOENT : ::connect(socket.number(), name->data(), name->bytes) == 0 ? 0 : errno;
  if (error == EAGAIN) {  // The listen backlog is full.
    return trouble_with(directory, error);
  }
  const uid_t user = user_behind(socket);
  if (error != 0 || (user != ::geteuid() && user != 0 && user != name->owner)) {
    return failure(ErrorCode::not_found,
                   fmt::format("quorate up is not running in {}: start it, or pass its --data-dir", directory));
  }
  if (!may_ask(::geteuid(), user)) {
    return failure(
        ErrorCode::refused,
        fmt::format("quorate up in {} belongs to another user: run this command as that user or as root", directory));
  }
  const std::string question = describe(order);
  std::array<char, answer_bytes_max> bytes;
  const bool is_sent = ::send(socket.number(), question.data(), question.size(), MSG_NOSIGNAL) >= 0;
  const ssize_t count = is_sent ? ::recv(socket.number(), bytes.data(), bytes.size(), 0) : -1;
  if (count <= 0) {
    return trouble_with(directory, count < 0 ? errno : 0);
  }
  const std::string text(bytes.data() + 1, static_cast<std::size_t>(count) - 1);
  return bytes.front() == done ? Result<std::string>(text) : failure(ErrorCode::refused, text);
}

}  // namespace quorate::cli::up
