// The doctor's checks of the members' machines.

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <ranges>

#include "zookeeper/admin/cluster/disk_comparison.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/admin/cluster/resource_view.hpp"
#include "zookeeper/admin/doctor/checks.hpp"

namespace quorate::admin {
namespace {

using enum Diagnosis::Severity;
using ServerGroups = std::map<std::string, std::vector<NodeId>>;

void check_sharing(const Survey& survey, Diagnoses& findings) {
  ServerGroups hosts;
  std::map<std::string, ServerGroups> devices;  // By host.
  ServerGroups remotes;
  const auto join = [](std::vector<NodeId>& group, NodeId server) {
    if (group.empty() || group.back() != server) {
      group.push_back(server);
    }
  };
  for (const MemberAnswer& answer : survey.members) {
    const MachineReport* machine = machine_of(answer);
    if (machine == nullptr || machine->kernel.empty()) {
      continue;
    }
    join(hosts[machine->kernel], answer.server);
    for (const DiskReport& disk : machine->disks) {
      join(disk.remote.empty() ? devices[machine->kernel][disk.device] : remotes[disk.remote], answer.server);
    }
  }
  const auto add = [&](FindingId id, const std::vector<NodeId>& group, const std::string& shared,
                       const char* next_step) {
    const bool is_fatal = survey.quorums().meets_every_quorum(group);
    findings.push_back(
        {is_fatal ? warning : note, id, group,
         fmt::format("{} If it fails, {}.", shared, is_fatal ? "the cluster loses its quorum" : "they fail together"),
         next_step});
  };
  for (const auto& [kernel, group] : hosts) {
    std::string disk;
    for (const std::vector<NodeId>& sharing : std::views::values(devices[kernel])) {
      disk = sharing.size() < 2
                 ? disk
                 : fmt::format(", with one disk for {}", sharing == group ? "all of them" : servers_text(sharing));
    }
    if (group.size() > 1) {
      add("shared_host", group, fmt::format("One host runs {}{}.", servers_text(group), disk),
          "That is fine for a test. In production, give each member its own host and disk.");
    }
  }
  for (const auto& [remote, group] : remotes) {
    if (group.size() > 1) {
      add("shared_disk", group,
          fmt::format("The network file system {} holds the data of {}.", remote, servers_text(group)),
          "Give each member a local disk, or a volume on separate hardware.");
    }
  }
}

void check_flushes(const MemberAnswer& answer, Diagnoses& findings) {
  constexpr std::uint64_t slow_us = 100'000;
  constexpr std::uint64_t stalled_us = 1'000'000;
  constexpr const char* next_step =
      "Put dataLogDir on a fast disk of its own, and look for other programs that write to it.";
  std::size_t active = 0;
  std::size_t slow = 0;
  std::uint64_t worst_us = 0;
  for (std::size_t at = 0; answer.report.member && at < answer.report.member->load.size(); ++at) {
    const Latencies& flushes = answer.report.member->load[at].flushes;
    active += flushes.rate > 0 ? 1U : 0U;
    slow += flushes.p99_us >= slow_us ? 1U : 0U;
    worst_us = std::max(worst_us, flushes.p99_us);
  }
  if (const std::uint64_t waited_ms = answer.report.checkup ? answer.report.checkup->flush_wait_ms : 0;
      waited_ms >= stalled_us / 1000) {
    findings.push_back({critical,
                        "slow_flush",
                        {answer.server},
                        fmt::format("Server {} has been waiting for a log flush for {}.", raw(answer.server),
                                    duration_text(waited_ms)),
                        next_step});
  } else if (worst_us >= stalled_us || (slow >= 3 && 10 * slow >= active)) {
    findings.push_back({warning,
                        "slow_flush",
                        {answer.server},
                        fmt::format("Log flushes on server {} took up to {} in the last 5 minutes, and over 100 ms in "
                                    "{} of the {} seconds with writes.",
                                    raw(answer.server), duration_text(worst_us / 1000), slow, active),
                        next_step});
  } else if (answer.report.member && answer.report.member->slow_disk) {
    findings.push_back({warning,
                        "slow_flush",
                        {answer.server},
                        fmt::format("Server {} {}.", raw(answer.server), describe(*answer.report.member->slow_disk)),
                        next_step});
  }
}

// Compares each clock with the median clock. A report was made at some time between the request and the answer, so only
// a difference larger than that round trip is certain.
void check_clocks(const Survey& survey, Diagnoses& findings) {
  constexpr std::int64_t difference_ms_min = 1000;
  struct Offset {
    NodeId server{};
    std::int64_t least_ms = 0;
    std::int64_t most_ms = 0;
  };
  const auto minus = [](std::uint64_t one, std::uint64_t other) {
    return static_cast<std::int64_t>(std::min<std::uint64_t>(one, INT64_MAX / 4)) -
           static_cast<std::int64_t>(std::min<std::uint64_t>(other, INT64_MAX / 4));
  };
  std::vector<Offset> offsets;
  for (const MemberAnswer& answer : survey.members) {
    if (answer.report.time_ms != 0 && answer.asked_ms <= answer.answered_ms) {
      offsets.push_back({answer.server, minus(answer.report.time_ms, answer.answered_ms),
                         minus(answer.report.time_ms, answer.asked_ms)});
    }
  }
  std::ranges::sort(offsets, {}, &Offset::least_ms);
  for (const Offset& offset : offsets) {
    const Offset& middle = offsets[offsets.size() / 2];
    const std::int64_t ahead_ms = offset.least_ms - middle.most_ms;
    if (const std::int64_t off_ms = std::max(ahead_ms, middle.least_ms - offset.most_ms); off_ms >= difference_ms_min) {
      findings.push_back({warning,
                          "clock_difference",
                          {offset.server},
                          fmt::format("The clock of server {} is {} {} that of server {}. The times of znodes stay "
                                      "right only while a majority of the clocks is.",
                                      raw(offset.server), duration_text(static_cast<std::uint64_t>(off_ms)),
                                      ahead_ms > 0 ? "ahead of" : "behind", raw(middle.server)),
                          "Synchronize the clocks of all members with NTP."});
    }
  }
}

// Prefers the leader's report, because the leader timestamps the entries. Another member's report is the fallback.
void check_cluster_time(const Survey& survey, Diagnoses& findings) {
  const TimeError* error = nullptr;
  for (const MemberAnswer& answer : survey.members) {
    const Report& report = answer.report;
    if (report.checkup && report.checkup->time_error &&
        (error == nullptr || (report.member && report.member->role == "leader"))) {
      error = &*report.checkup->time_error;
    }
  }
  if (error == nullptr || error->amount_ms == 0) {
    return;
  }
  const bool is_alone = survey.members.size() == 1;
  findings.push_back(
      {warning,
       "time_shift",
       {},
       fmt::format(
           "The cluster's time is {} {} {}. If {} right, ctime, mtime and the times in the history are wrong by "
           "that much.",
           duration_text(error->amount_ms), error->is_ahead ? "ahead of" : "behind",
           is_alone ? "the server's clock" : "the clocks of most servers",
           is_alone ? "the clock is" : "the clocks are"),
       "Make sure that the clocks are right, and then run `quorate correct-time` as the super user."});
}

void check_space(NodeId server, const MachineReport& machine, Diagnoses& findings) {
  constexpr std::uint64_t mebibyte = 1U << 20;
  for (const DiskReport& disk : machine.disks) {
    // A new log segment takes up to 64 MiB.
    if (disk.total_bytes > 0 && disk.free_bytes < std::clamp(disk.total_bytes / 10, 256 * mebibyte, 5120 * mebibyte)) {
      findings.push_back(
          {disk.free_bytes < 128 * mebibyte ? critical : warning,
           "low_disk",
           {server},
           fmt::format("The disk of {} on server {} has {} free of {}. A server with a full disk refuses writes.",
                       disk.setting, raw(server), bytes_text(disk.free_bytes), bytes_text(disk.total_bytes)),
           "Free some space or enlarge the disk. A lower history.maxSize also helps."});
    }
    if (disk.free_inodes < std::min<std::uint64_t>(disk.total_inodes / 10, 1000)) {
      findings.push_back({disk.free_inodes < 16 ? critical : warning,
                          "low_disk",
                          {server},
                          fmt::format("The disk of {} on server {} has {} free inodes of {}. Without one, the server "
                                      "cannot begin a log file or a snapshot.",
                                      disk.setting, raw(server), disk.free_inodes, disk.total_inodes),
                          "Delete other programs' files from that disk, or enlarge it. df -i shows the inodes."});
    }
  }
  if (machine.memory_free_bytes < std::min(machine.memory_bytes / 10, 1024 * mebibyte)) {
    findings.push_back({warning,
                        "low_memory",
                        {server},
                        fmt::format("Server {} can take only {} more of its {} of memory.", raw(server),
                                    bytes_text(machine.memory_free_bytes), bytes_text(machine.memory_bytes)),
                        "Add memory, raise the container's limit, or stop other programs on that host."});
  }
}

void check_tree_limit(NodeId server, const Checkup& checkup, Diagnoses& findings) {
  const std::uint64_t percent = checkup.tree_bytes_max < 100 ? 0 : checkup.tree_bytes / (checkup.tree_bytes_max / 100);
  if (percent >= 80) {
    findings.push_back(
        {percent >= 95 ? critical : warning,
         "low_memory",
         {server},
         fmt::format(
             "The znodes take {}% of the {} that server {} allows them. At the limit, it refuses creates and sets.",
             percent, bytes_text(checkup.tree_bytes_max), raw(server)),
         "Find large subtrees with quorate du and delete what is not needed, or add memory and raise "
         "treeMemoryLimitInMb."});
  }
}

// Reports two days without a backup, as the alert QuorateBackupOld does. If there has never been one, the days count
// from the start of the member that has run longest. It is only a note, because a healthy cluster may be backed up
// weekly or by volume snapshots, and a warning would fail the scripts that check the doctor's exit code.
void check_backups(const Survey& survey, Diagnoses& findings) {
  constexpr std::uint64_t day_ms = 86'400'000;
  std::optional<std::uint64_t> age_ms;
  std::uint64_t uptime_ms = 0;
  std::vector<NodeId> silent;
  for (const MemberAnswer& answer : survey.members) {
    if (machine_of(answer) == nullptr) {
      silent.push_back(answer.server);
    } else if (const std::optional<std::uint64_t> own_ms = backup_age_ms(answer)) {
      age_ms = std::min(age_ms.value_or(UINT64_MAX), *own_ms);
    } else if (answer.report.member) {
      uptime_ms = std::max(uptime_ms, answer.report.member->uptime_ms);
    }
  }
  if (age_ms.value_or(uptime_ms) <= 2 * day_ms) {
    return;
  }
  const std::string problem =
      age_ms ? fmt::format("The last backup was taken {} days ago.", *age_ms / day_ms)
             : fmt::format("No backup is on record, and the cluster has run for at least {} days.", uptime_ms / day_ms);
  findings.push_back(
      {note,
       "old_backup",
       {},
       silent.empty() ? problem : fmt::format("{} A later one may have come from {}.", problem, servers_text(silent)),
       "Run quorate backup FILE, and schedule it daily. If it is scheduled, read its output, such as with journalctl "
       "-u quorate-backup."});
}

void check_damage(NodeId server, const DamageReport& damage, Diagnoses& findings) {
  if (!damage.accepted_loss.empty()) {
    findings.push_back({warning,
                        "accepted_loss",
                        {server},
                        fmt::format("Server {} reports that {}.", raw(server), damage.accepted_loss),
                        "Acknowledged writes may be gone. Have the applications check their data, and take a new "
                        "backup. This finding ends after a day."});
  }
  if (!damage.wait.empty()) {
    findings.push_back({critical,
                        "incomplete_log",
                        {server},
                        fmt::format("Server {} has a damaged log, and is {}.", raw(server), damage.wait),
                        follow_the_step});
  } else if (damage.found > 0) {
    const bool is_repaired = damage.repaired >= damage.found;
    findings.push_back(
        {is_repaired ? warning : critical,
         "damaged_data",
         {server},
         fmt::format("Server {} has found {} in its files or its memory, and has repaired {}. The latest: {}.",
                     raw(server), damage.found == 1 ? "a fault" : fmt::format("{} faults", damage.found),
                     is_repaired ? (damage.found == 1 ? "it" : "them") : std::to_string(damage.repaired),
                     damage.latest_fault),
         "Test that machine's disk and memory, and replace what fails."});
  }
}

}  // namespace

Diagnosis missing_creation_times(NodeId server, bool has_peers) {
  return {has_peers ? warning : note,
          "no_creation_times",
          {server},
          fmt::format("The file system of dataDir on server {} reports no creation times, so a copy of that directory "
                      "is not recognized as a copy.{}",
                      raw(server),
                      has_peers ? " A member that is put back from a file copy can lose acknowledged writes." : ""),
          "Never put a file copy back on a member of a cluster. To have copies recognized, move dataDir to a file "
          "system that has creation times, and let the server call statx."};
}

void check_machines(const Survey& survey, Diagnoses& findings) {
  for (const MemberAnswer& answer : survey.members) {
    if (const MachineReport* machine = machine_of(answer)) {
      check_space(answer.server, *machine, findings);
      if (machine->lacks_creation_times) {
        findings.push_back(missing_creation_times(answer.server, survey.members.size() > 1));
      }
    }
    if (answer.report.checkup) {
      check_tree_limit(answer.server, *answer.report.checkup, findings);
      check_damage(answer.server, answer.report.checkup->damage, findings);
    }
    check_flushes(answer, findings);
  }
  check_clocks(survey, findings);
  check_cluster_time(survey, findings);
  check_sharing(survey, findings);
  check_backups(survey, findings);
}

}  // namespace quorate::admin
