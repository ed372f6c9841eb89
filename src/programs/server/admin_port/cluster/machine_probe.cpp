#include "programs/server/admin_port/cluster/machine_probe.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fstream>
#include <sstream>
#include <string>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <utility>

#include "programs/server/disk/upload_file.hpp"
#include "programs/server/process/process_facts.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "support/base/text.hpp"

namespace quorate::server {
namespace {

// Returns the source of an NFS or SMB mount, which is the same on every host that mounts it (proc_pid_mountinfo(5)).
std::string remote_source_of(const std::string& device) {
  constexpr std::size_t source_bytes_max = 256;
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<std::string_view> fields = split(line, ' ');
    const auto separator = std::ranges::find(fields, "-");
    if (fields.size() > 2 && fields[2] == device && fields.end() - separator > 2) {
      const std::string_view source = separator[2];
      return std::string(source.contains(":/") || source.starts_with("//") ? source.substr(0, source_bytes_max) : "");
    }
  }
  return {};
}

void add_disk_report(const char* setting, const std::string& directory, std::vector<admin::DiskReport>& disks) {
  struct stat file{};
  struct statvfs space{};
  if (::stat(directory.c_str(), &file) != 0 || ::statvfs(directory.c_str(), &space) != 0) {
    return;
  }
  const std::string device = fmt::format("{}:{}", major(file.st_dev), minor(file.st_dev));
  if (std::ranges::count(disks, device, &admin::DiskReport::device) == 0) {
    disks.push_back({.setting = setting,
                     .device = device,
                     .remote = remote_source_of(device),
                     .free_bytes = std::uint64_t{space.f_bavail} * space.f_frsize,
                     .total_bytes = std::uint64_t{space.f_blocks} * space.f_frsize,
                     .free_inodes = space.f_favail,
                     .total_inodes = space.f_files});
  }
}

std::uint64_t host_available_bytes() {
  std::ifstream figures("/proc/meminfo");
  for (std::string line; std::getline(figures, line);) {
    std::string name;
    if (std::uint64_t kibibytes = 0; std::istringstream(line) >> name >> kibibytes && name == "MemAvailable:") {
      return kibibytes << 10;
    }
  }
  return UINT64_MAX;
}

admin::MachineReport examine_machine(const std::string& data_directory, const std::string& log_directory) {
  const std::uint64_t resident = resident_bytes();
  admin::MachineReport report{.memory_bytes = usable_memory(),
                              .upload = read_last_upload(data_directory),
                              .backup_ms = read_last_backup(data_directory),
                              .resident_bytes = resident};
  report.memory_free_bytes =
      std::min(host_available_bytes(), report.memory_bytes - std::min(report.memory_bytes, resident));
  // Unlike the host name, the boot id is shared by a host's containers, and differs between copies of a virtual
  // machine.
  std::ifstream("/proc/sys/kernel/random/boot_id") >> report.kernel;
  report.lacks_creation_times = storage::lacks_creation_times(data_directory);
  add_disk_report("dataDir", data_directory, report.disks);
  add_disk_report("dataLogDir", log_directory, report.disks);
  return report;
}

}  // namespace

void MachineProbe::ask(Receiver receiver, MonoTime now) {
  deadline_ = waiting_.empty() ? after_ms(now, wait_ms_max) : deadline_;
  waiting_.push_back(std::move(receiver));
  if (std::exchange(is_busy_, true)) {
    return;
  }
  if (!worker_) {
    worker_ = std::make_unique<Worker>("doctor", Worker::Priority::normal);
  }
  worker_->post([this, &inbox = inbox_, data = config_.data_directory, log = config_.log_directory] {
    inbox.post([this, report = examine_machine(data, log)] {
      is_busy_ = false;
      answer(report);
    });
  });
}

void MachineProbe::keep_time(MonoTime now) {
  if (!waiting_.empty() && now >= deadline_) {
    answer(std::nullopt);
  }
}

void MachineProbe::answer(const std::optional<admin::MachineReport>& report) {
  for (Receiver& receiver : std::exchange(waiting_, {})) {
    receiver(report);
  }
}

}  // namespace quorate::server
