#include "zookeeper/client/load/process_usage.hpp"

#include <array>
#include <fcntl.h>
#include <string>
#include <string_view>
#include <unistd.h>

#include "support/base/text.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::client::load {

namespace {

// The first bytes of a small file of /proc; empty if it cannot be read.
std::string read_small(const std::string& path) {
  const net::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 1024> bytes;
  const ssize_t count = file.is_open() ? ::read(file.number(), bytes.data(), bytes.size()) : 0;
  return count > 0 ? std::string(bytes.data(), static_cast<std::size_t>(count)) : std::string();
}

// Parses the space-separated field at index `wanted`. Returns 0 if it is missing or not a number.
std::int64_t number_at(std::string_view text, std::size_t wanted) {
  const std::vector<std::string_view> fields = split(trimmed(text, "\n"), ' ');
  return wanted < fields.size() ? parse_number<std::int64_t>(fields[wanted]).value_or(0) : 0;
}

}  // namespace

Result<ProcessUsage> read_usage(const std::vector<int>& pids) {
  const std::int64_t tick_us = 1'000'000 / ::sysconf(_SC_CLK_TCK);
  const std::int64_t page_bytes = ::sysconf(_SC_PAGESIZE);
  ProcessUsage usage;
  for (const int pid : pids) {
    const std::string folder = "/proc/" + std::to_string(pid);
    const std::string stat = read_small(folder + "/stat");
    const std::string statm = read_small(folder + "/statm");
    // The program's name is in parentheses and may contain spaces, so count fields from the last ')' (proc(5)).
    const std::size_t name_end = stat.rfind(')');
    if (name_end == std::string::npos || name_end + 2 > stat.size() || statm.empty()) {
      return failure(ErrorCode::not_found, "the process " + std::to_string(pid) + " cannot be read");
    }
    const std::string_view words = std::string_view(stat).substr(name_end + 2);
    usage.cpu_us += (number_at(words, 11) + number_at(words, 12)) * tick_us;
    usage.resident_bytes += number_at(statm, 1) * page_bytes;
  }
  return usage;
}

}  // namespace quorate::client::load
