#include "migrate/io/port_owner.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <vector>

#include "base/text.hpp"
#include "net/address.hpp"
#include "wire/zookeeper/server_line.hpp"

namespace quorate::migrate {
namespace {

// /proc prints an address as 32-bit words in the machine's byte order.
std::string host_in_proc(std::string_view hex) {
  constexpr std::size_t word_digits = 8;
  std::array<std::uint32_t, 4> words{};
  for (std::size_t word = 0; word < std::min(words.size(), hex.size() / word_digits); ++word) {
    words.at(word) = parse_number<std::uint32_t>(hex.substr(word * word_digits, word_digits), 16).value_or(0);
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(hex.size() == word_digits ? AF_INET : AF_INET6, words.data(), text.data(), text.size());
  const std::optional<net::Address> address = net::parse_address(text.data(), 0);
  return address ? address->host() : "";
}

// What the links in /proc/PID/fd say of the listening sockets.
std::vector<std::string> listening_sockets(const std::string& host, std::uint16_t port) {
  const std::vector<net::Address> addresses = net::resolve(host, port).value_or(std::vector<net::Address>());
  std::vector<std::string> sockets;
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream lines(table);
    for (std::string line; std::getline(lines, line);) {
      const std::vector<std::string_view> fields = split_nonempty(line, ' ');
      if (fields.size() < 10 || fields[3] != "0A" || !fields[1].ends_with(fmt::format(":{:04X}", port))) {
        continue;
      }
      const std::string local = host_in_proc(fields[1].substr(0, fields[1].find(':')));
      if (wire::is_wildcard(local) ||
          std::ranges::any_of(addresses, [&local](const net::Address& each) { return each.host() == local; })) {
        sockets.push_back(fmt::format("socket:[{}]", fields[9]));
      }
    }
  }
  return sockets;
}

std::vector<PortOwner::OpenFile> files_of(const std::filesystem::path& process) {
  std::vector<PortOwner::OpenFile> files;
  std::error_code error;
  for (std::filesystem::directory_iterator each(process / "fd", error), end; !error && each != end;
       each.increment(error)) {
    std::error_code ignored;
    files.push_back({.name = std::filesystem::read_symlink(each->path(), ignored), .handle = each->path()});
  }
  return files;
}

bool holds_socket(const std::filesystem::path& process, const std::vector<std::string>& sockets) {
  return std::ranges::any_of(files_of(process), [&sockets](const PortOwner::OpenFile& file) {
    return std::ranges::count(sockets, file.name.string()) > 0;
  });
}

}  // namespace

Result<std::optional<PortOwner>> PortOwner::find(const std::string& host, std::uint16_t port) {
  const std::vector<std::string> sockets = listening_sockets(host, port);
  if (sockets.empty()) {
    return std::nullopt;
  }
  std::vector<PortOwner> owners;
  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc", error), end; !error && each != end; each.increment(error)) {
    const std::optional<int> id = parse_number<int>(each->path().filename().string());
    if (!id || !holds_socket(each->path(), sockets)) {
      continue;
    }
    net::Descriptor descriptor(static_cast<int>(::syscall(SYS_pidfd_open, *id, 0)));
    if (!descriptor.is_open() && errno != ESRCH) {
      return std::unexpected(net::system_error("cannot watch ZooKeeper's process, which needs Linux 5.3", errno));
    }
    // The id may have passed to another process before it was opened.
    if (descriptor.is_open() && holds_socket(each->path(), sockets)) {
      owners.push_back(PortOwner(*id, std::move(descriptor)));
    }
  }
  if (owners.empty() && listening_sockets(host, port).empty()) {
    return std::nullopt;
  }
  if (owners.size() != 1) {
    return failure(ErrorCode::refused,
                   fmt::format("cannot tell which process listens on port {}; run the sealer as ZooKeeper's user or "
                               "as root, and in its process namespace",
                               port));
  }
  if (const Result<void> may_signal = owners.front().signal(0); !may_signal) {
    return std::unexpected(may_signal.error());
  }
  return std::move(owners.front());
}

bool PortOwner::has_exited(int wait_ms) const {
  pollfd watched{.fd = descriptor_.number(), .events = POLLIN, .revents = 0};
  return ::poll(&watched, 1, wait_ms) > 0;
}

// A process gives up its memory, and with that its command line, before it closes its sockets.
bool PortOwner::is_exiting() const {
  std::ifstream words(fmt::format("/proc/{}/cmdline", id()));
  return words.peek() == std::ifstream::traits_type::eof();
}

std::vector<PortOwner::OpenFile> PortOwner::open_files() const {
  return files_of(fmt::format("/proc/{}", id()));
}

std::string PortOwner::last_argument() const {
  std::ifstream words(fmt::format("/proc/{}/cmdline", id()));
  std::string last;
  for (std::string word; std::getline(words, word, '\0');) {
    last = word;
  }
  return last;
}

std::filesystem::path PortOwner::resolve(const std::string& path) const {
  return fmt::format("/proc/{}/{}/{}", id(), path.starts_with('/') ? "root" : "cwd", path);
}

Result<void> PortOwner::kill() const {
  return signal(SIGKILL);
}

Result<void> PortOwner::signal(int number) const {
  if (::syscall(SYS_pidfd_send_signal, descriptor_.number(), number, nullptr, 0) != 0 && errno != ESRCH) {
    return std::unexpected(net::system_error("cannot signal ZooKeeper's process", errno));
  }
  return {};
}

}  // namespace quorate::migrate
