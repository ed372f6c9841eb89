#include "zookeeper/migrate/io/process.hpp"

#include <algorithm>
#include <cerrno>
#include <fmt/format.h>
#include <fstream>
#include <poll.h>
#include <set>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "support/base/text.hpp"

namespace quorate::migrate {

// The permissions of a link in /proc/PID/fd show how the file was opened.
bool Process::OpenFile::is_for_writing() const {
  struct stat link{};
  return ::lstat(handle.c_str(), &link) == 0 && (link.st_mode & S_IWUSR) != 0;
}

std::vector<int> Process::all_ids() {
  std::vector<int> ids;
  std::error_code error;
  if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(::getpid())) {
    return ids;
  }
  for (std::filesystem::directory_iterator each("/proc", error), end; !error && each != end; each.increment(error)) {
    if (const std::optional<int> id = parse_number<int>(each->path().filename().string())) {
      ids.push_back(*id);
    }
  }
  return ids;
}

Result<std::optional<Process>> Process::open(int id) {
  net::Descriptor descriptor(static_cast<int>(::syscall(SYS_pidfd_open, id, 0)));
  if (descriptor.is_open()) {
    return Process(id, std::move(descriptor));
  }
  if (errno == ESRCH || errno == EINVAL || errno == ENOENT) {
    return std::nullopt;
  }
  return std::unexpected(net::system_error("cannot watch ZooKeeper's process, which needs Linux 5.3", errno));
}

std::string Process::entry(const char* name) const {
  return fmt::format("/proc/{}/{}", id_, name);
}

bool Process::has_exited(int wait_ms) const {
  pollfd watched{.fd = descriptor_.number(), .events = POLLIN, .revents = 0};
  return ::poll(&watched, 1, wait_ms) > 0;
}

// Tests for an empty /proc/PID/cmdline. That is an early sign of an exit, because the process frees its memory before
// it closes its sockets.
bool Process::is_exiting() const {
  std::ifstream words(entry("cmdline"));
  return words.peek() == std::ifstream::traits_type::eof();
}

std::vector<Process::OpenFile> Process::open_files() const {
  std::vector<OpenFile> files;
  std::error_code error;
  for (std::filesystem::directory_iterator each(entry("fd"), error), end; !error && each != end;
       each.increment(error)) {
    std::error_code ignored;
    files.push_back({.name = std::filesystem::read_symlink(each->path(), ignored), .handle = each->path()});
  }
  return files;
}

std::string Process::last_argument() const {
  std::ifstream words(entry("cmdline"));
  std::string last;
  for (std::string word; std::getline(words, word, '\0');) {
    last = word;
  }
  return last;
}

bool Process::listens_on(std::uint16_t port) const {
  std::set<std::string> sockets;
  for (const char* table : {"net/tcp", "net/tcp6"}) {
    std::ifstream lines(entry(table));
    for (std::string line; std::getline(lines, line);) {
      const std::vector<std::string_view> fields = split_nonempty(line, ' ');
      if (fields.size() >= 10 && fields[3] == "0A" && fields[1].ends_with(fmt::format(":{:04X}", port))) {
        sockets.insert(fmt::format("socket:[{}]", fields[9]));
      }
    }
  }
  return !sockets.empty() &&
         std::ranges::any_of(open_files(), [&sockets](const OpenFile& file) { return sockets.contains(file.name); });
}

bool Process::is_java() const {
  std::ifstream lines(entry("maps"));
  for (std::string line; std::getline(lines, line);) {
    if (line.contains("/libjvm.so")) {
      return true;
    }
  }
  return false;
}

bool Process::shares_process_namespace() const {
  std::error_code error;
  return std::filesystem::equivalent(entry("ns/pid"), "/proc/self/ns/pid", error);
}

std::filesystem::path Process::resolve(const std::string& path) const {
  return entry(path.starts_with('/') ? "root/" : "cwd/") + path;
}

Result<void> Process::signal(int number) const {
  if (::syscall(SYS_pidfd_send_signal, descriptor_.number(), number, nullptr, 0) != 0 && errno != ESRCH) {
    return std::unexpected(net::system_error("cannot signal ZooKeeper's process", errno));
  }
  return {};
}

}  // namespace quorate::migrate
