#pragma once

// SimulatedHost is the MachineHost of a simulated member. The user's files are real, so each attached file gets a copy
// on the simulated disk, called its twin. Snapshots link to the twin, which is subject to power failures and damage.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "programs/rsm/machine/machine_host.hpp"
#include "programs/rsm/simulation/task_faults.hpp"
#include "simulation/sim/kernel/disk.hpp"

namespace quorate::rsm {

// The message of the exceptions that the simulator throws in place of the user's code.
inline constexpr const char* injected_failure = "a failure that the simulator has injected";

// Throws if the file cannot be read.
[[nodiscard]] std::string contents_of(const std::filesystem::path& file);

class SimulatedHost final : public MachineHost {
 public:
  enum class Job : std::uint8_t { save, load };

  // `schedule` makes the simulator call run() a little later. Command::time runs `time_factor` times as fast.
  SimulatedHost(Maker maker, sim::Disk& disk, TaskFaults& faults, std::function<void(Job)> schedule,
                std::int64_t time_factor)
      : MachineHost(std::move(maker), std::filesystem::temp_directory_path()),
        disk_(disk),
        faults_(faults),
        schedule_(std::move(schedule)),
        time_factor_(time_factor) {}

  void run(Job job);
  // Discards the pending jobs and all twins. Call it when a process ends or starts.
  void forget();

  void move_to_disk(formats::AttachedFiles& attached) override;
  quorate::Result<void> link_from_disk(const formats::AttachedFile& file, const std::filesystem::path& to) override;
  void start(const std::shared_ptr<SaveJob>& job) override;
  void start_load(const std::shared_ptr<LoadJob>& job) override;
  void before_save() override;
  [[nodiscard]] WallTime time_of_command(WallTime time) const override;

 private:
  // Paths, by file name and content checksum.
  using Twins = std::map<std::pair<std::string, std::uint64_t>, std::string>;

  [[nodiscard]] std::string next_path();

  sim::Disk& disk_;
  TaskFaults& faults_;
  std::function<void(Job)> schedule_;
  std::int64_t time_factor_;
  std::shared_ptr<SaveJob> save_;
  std::shared_ptr<LoadJob> load_;
  Twins twins_;
  std::uint64_t paths_ = 0;
};

}  // namespace quorate::rsm
