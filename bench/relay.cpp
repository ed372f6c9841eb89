// A long link between servers on one machine: `relay MICROSECONDS PORT:RELAY...` listens on each RELAY of 127.0.0.1,
// and passes every connection on to PORT, with that delay in each direction. It limits no bandwidth.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <span>
#include <string>
#include <string_view>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t read_bytes = 256U << 10U;
constexpr std::size_t pieces_max = 4096;  // On their way in one direction; then the sender waits.

struct Piece {
  Clock::time_point due;
  std::string bytes;
};

bool send_all(int to, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(to, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) {
      return false;
    }
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

// Returns when either side has closed.
void carry(int from, int to, Clock::duration delay) {
  std::deque<Piece> pieces;
  std::string buffer(read_bytes, '\0');
  bool is_open = true;
  while (is_open || !pieces.empty()) {
    const Clock::duration wait =
        pieces.empty() ? std::chrono::hours(1) : std::max(pieces.front().due - Clock::now(), Clock::duration{});
    const timespec timeout{.tv_sec = wait / std::chrono::seconds(1),
                           .tv_nsec = (wait % std::chrono::seconds(1)).count()};
    pollfd input{.fd = is_open && pieces.size() < pieces_max ? from : -1, .events = POLLIN, .revents = 0};
    if (ppoll(&input, 1, &timeout, nullptr) > 0) {
      const ssize_t got = read(from, buffer.data(), buffer.size());
      is_open = got > 0;
      pieces.push_back({Clock::now() + delay, buffer.substr(0, is_open ? static_cast<std::size_t>(got) : 0)});
    }
    for (; !pieces.empty() && pieces.front().due <= Clock::now(); pieces.pop_front()) {
      is_open = send_all(to, pieces.front().bytes) && is_open;
    }
  }
  shutdown(to, SHUT_RDWR);
}

// Calls bind() or connect() on a new socket. Returns the socket, or -1.
int open_socket(std::uint16_t port, int (*attach)(int, const sockaddr*, socklen_t)) {
  const int number = socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  setsockopt(number, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  setsockopt(number, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);  // Accepted connections inherit it.
  const sockaddr_in address{
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  if (attach(number, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    close(number);
    return -1;
  }
  return number;
}

void serve(int listener, std::uint16_t port, Clock::duration delay) {
  for (int near = accept(listener, nullptr, nullptr); near >= 0; near = accept(listener, nullptr, nullptr)) {
    std::thread([near, port, delay] {
      if (const int far = open_socket(port, connect); far >= 0) {
        std::thread back(carry, far, near, delay);
        carry(near, far, delay);
        back.join();
        close(far);
      }
      close(near);
    }).detach();
  }
}

}  // namespace

int main(int count, char** words) {
  const std::span<char*> arguments(words, static_cast<std::size_t>(count));
  if (count < 3) {
    std::puts("usage: relay MICROSECONDS PORT:RELAY...");
    return 2;
  }
  prctl(PR_SET_TIMERSLACK, 1UL);
  const std::chrono::microseconds delay(std::stol(arguments[1]));
  std::vector<std::jthread> threads;
  for (const std::string pair : arguments.subspan(2)) {
    const int listener = open_socket(static_cast<std::uint16_t>(std::stoi(pair.substr(pair.find(':') + 1))), bind);
    if (listener < 0 || listen(listener, SOMAXCONN) != 0) {
      std::perror("relay: cannot listen");
      _exit(1);
    }
    threads.emplace_back(serve, listener, static_cast<std::uint16_t>(std::stoi(pair)), delay);
  }
  return 0;
}
