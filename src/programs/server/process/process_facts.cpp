#include "programs/server/process/process_facts.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <dirent.h>
#include <fstream>
#include <malloc.h>
#include <memory>
#include <pwd.h>
#include <sched.h>
#include <string>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <vector>

namespace quorate::server {

namespace {

std::atomic<std::uint16_t> noted_admin_port{0};

// Returns the directories of this process's cgroup and its ancestors, each of which may set a limit (cgroups(7)). Pass
// an empty `controller` for version 2, which has a single hierarchy. Version 1 has one per controller.
std::vector<std::string> control_groups(const std::string& controller = "") {
  const std::string root = controller.empty() ? "/sys/fs/cgroup" : "/sys/fs/cgroup/" + controller;
  std::vector<std::string> groups;
  std::ifstream file("/proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {
    const std::size_t first = line.find(':');  // "4:cpu,cpuacct:/some/group"
    const std::size_t second = line.find(':', first + 1);
    if (second == std::string::npos ||
        !("," + line.substr(first + 1, second - first - 1) + ",").contains("," + controller + ",")) {
      continue;
    }
    for (std::string path = line.substr(second + 1); !path.empty(); path.resize(path.rfind('/'))) {
      groups.push_back(root + path);
    }
  }
  groups.push_back(root);
  return groups;
}

}  // namespace

std::uint64_t resident_bytes() {
  std::uint64_t total = 0;
  std::uint64_t resident = 0;
  std::ifstream("/proc/self/statm") >> total >> resident;
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::size_t usable_processors() {
  cpu_set_t set;
  const bool is_known = ::sched_getaffinity(0, sizeof(set), &set) == 0;
  const std::size_t allowed = is_known ? static_cast<std::size_t>(CPU_COUNT(&set)) : 1;
  std::size_t usable = allowed;
  const auto limit_to = [&usable](std::int64_t quota_us, std::int64_t period_us) {
    if (quota_us > 0 && period_us > 0) {
      usable = std::min(usable, static_cast<std::size_t>(std::max<std::int64_t>(quota_us / period_us, 1)));
    }
  };
  for (const std::string& group : control_groups()) {
    std::int64_t quota_us = 0;
    std::int64_t period_us = 0;
    // "200000 100000" means two processors, and "max 100000" no limit.
    std::ifstream(group + "/cpu.max") >> quota_us >> period_us;
    limit_to(quota_us, period_us);
  }
  for (const std::string& group : control_groups("cpu")) {
    std::int64_t quota_us = 0;  // -1: no limit.
    std::int64_t period_us = 0;
    std::ifstream(group + "/cpu.cfs_quota_us") >> quota_us;
    std::ifstream(group + "/cpu.cfs_period_us") >> period_us;
    limit_to(quota_us, period_us);
  }
  return usable;
}

std::uint64_t usable_memory() {
  struct sysinfo machine{};
  std::uint64_t bytes = ::sysinfo(&machine) == 0 ? machine.totalram * std::uint64_t{machine.mem_unit} : UINT64_MAX;
  std::vector<std::string> limits;
  for (const std::string& group : control_groups("memory")) {
    limits.push_back(group + "/memory.limit_in_bytes");
  }
  for (const std::string& group : control_groups()) {
    limits.push_back(group + "/memory.max");   // The value "max" means no limit.
    limits.push_back(group + "/memory.high");  // Above it the kernel throttles the process.
  }
  rlimit space{};
  if (::getrlimit(RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY) {
    // The process needs more address space than memory: a fixed amount for stacks and pools, plus about twice the
    // memory in use.
    constexpr std::uint64_t ahead = 256U << 20;
    bytes =
        std::min<std::uint64_t>(bytes, space.rlim_cur > 2 * ahead ? (space.rlim_cur - ahead) / 2 : space.rlim_cur / 4);
  }
  for (const std::string& path : limits) {
    std::ifstream limit(path);
    std::uint64_t allowed = 0;
    if (limit >> allowed && allowed > 0) {
      bytes = std::min(bytes, allowed);
    }
  }
  return bytes;
}

void fit_allocator_to_address_space() {
  rlimit space{};
  if (::getrlimit(RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY) {
    constexpr std::uint64_t arena_bytes = 64U << 20;
    const auto arenas = std::min<std::uint64_t>(1 + space.rlim_cur / 8 / arena_bytes, 64);
    (void)::mallopt(M_ARENA_MAX, static_cast<int>(arenas));
  }
}

std::uint64_t open_descriptors() {
  // Since Linux 6.2, the directory's size is the number of open descriptors (proc(5)). Earlier kernels report 0.
  struct stat found{};
  if (::stat("/proc/self/fd", &found) == 0 && found.st_size > 0) {
    return static_cast<std::uint64_t>(found.st_size);
  }
  const auto close = [](DIR* directory) { (void)::closedir(directory); };
  const std::unique_ptr<DIR, decltype(close)> directory(::opendir("/proc/self/fd"), close);
  std::uint64_t count = 0;
  while (directory && ::readdir(directory.get()) != nullptr) {
    ++count;
  }
  return count > 3 ? count - 3 : 0;  // Exclude ".", ".." and the descriptor of this directory.
}

namespace {

// Reads /etc/passwd directly, because an unreachable name service would block the calling event loop.
void look_up_user(admin::EnvironmentStatus& into) {
  into.user_name = std::to_string(::getuid());
  const auto close = [](std::FILE* file) { (void)std::fclose(file); };
  const std::unique_ptr<std::FILE, decltype(close)> users(std::fopen("/etc/passwd", "re"), close);
  while (users) {
    const passwd* const user = ::fgetpwent(users.get());
    if (user == nullptr) {
      return;
    }
    if (user->pw_uid == ::getuid()) {
      into.user_name = user->pw_name;
      into.user_home = user->pw_dir;
      return;
    }
  }
}

}  // namespace

admin::EnvironmentStatus environment() {
  // The file is read by the first call only, so that an event loop need not wait for a disk.
  static const admin::EnvironmentStatus user = [] {
    admin::EnvironmentStatus found;
    look_up_user(found);
    return found;
  }();
  admin::EnvironmentStatus status = user;
  utsname name{};
  if (::uname(&name) == 0) {
    status.host_name = name.nodename;
    status.os_name = name.sysname;
    status.os_arch = name.machine;
    status.os_version = name.release;
  }
  std::array<char, 4096> path{};
  if (::getcwd(path.data(), path.size()) != nullptr) {
    status.user_directory = path.data();
  }
  struct sysinfo memory{};
  if (::sysinfo(&memory) == 0) {
    status.memory_free_bytes = static_cast<std::uint64_t>(memory.freeram) * memory.mem_unit;
    status.memory_max_bytes = static_cast<std::uint64_t>(memory.totalram) * memory.mem_unit;
    status.memory_total_bytes = status.memory_max_bytes;
  }
  return status;
}

void note_admin_port(std::uint16_t port) {
  noted_admin_port = port;
}

std::uint16_t open_admin_port() {
  return noted_admin_port;
}

}  // namespace quorate::server
