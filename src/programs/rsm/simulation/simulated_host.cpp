#include "programs/rsm/simulation/simulated_host.hpp"

#include <algorithm>
#include <fstream>
#include <stdexcept>

#include "programs/rsm/machine/load_job.hpp"
#include "programs/rsm/machine/save_job.hpp"
#include "simulation/sim/kernel/clock.hpp"
#include "support/base/checksum.hpp"

namespace quorate::rsm {

namespace {

constexpr const char* twin_directory = "twins";

}  // namespace

std::string contents_of(const std::filesystem::path& file) {
  std::string bytes(std::filesystem::file_size(file), '\0');
  std::ifstream in(file, std::ios::binary);
  in.exceptions(std::ios::failbit);
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  return bytes;
}

void SimulatedHost::start(const std::shared_ptr<SaveJob>& job) {
  save_ = job;
  schedule_(Job::save);
}

void SimulatedHost::start_load(const std::shared_ptr<LoadJob>& job) {
  load_ = job;
  schedule_(Job::load);
}

void SimulatedHost::run(Job job) {
  if (job == Job::save) {
    MachineHost::start(std::exchange(save_, nullptr));
  } else {
    MachineHost::start_load(std::exchange(load_, nullptr));
  }
}

void SimulatedHost::before_save() {
  if (faults_.draw_failed_save()) {
    throw std::runtime_error(injected_failure);
  }
}

void SimulatedHost::forget() {
  save_.reset();
  load_.reset();
  twins_.clear();
  disk_.erase_all(twin_directory);
}

std::string SimulatedHost::next_path() {
  return std::string(twin_directory) + "/" + std::to_string(++paths_);
}

void SimulatedHost::move_to_disk(formats::AttachedFiles& attached) {
  Twins former = std::exchange(twins_, {});
  for (formats::AttachedFile& file : attached.files) {
    const std::string bytes = contents_of(file.path);
    if (auto known = former.extract({file.name, checksum(bytes)})) {
      file.path = twins_.insert(std::move(known)).position->second;
    } else {
      file.path = twins_[{file.name, checksum(bytes)}] = next_path();
      disk_.plant(file.path, bytes);
    }
  }
  for (const auto& [contents, path] : former) {
    disk_.erase(path);
  }
}

quorate::Result<void> SimulatedHost::link_from_disk(const formats::AttachedFile& file,
                                                    const std::filesystem::path& to) {
  const std::string bytes = disk_.contents(file.path);
  if (!(std::ofstream(to, std::ios::binary) << bytes << std::flush)) {
    return failure(ErrorCode::busy, "cannot write " + to.string());
  }
  // Replace any earlier twin, which may be damaged. This file has just been verified.
  std::string& twin = twins_[{file.name, checksum(bytes)}];
  if (!twin.empty()) {
    disk_.erase(twin);
  }
  twin = next_path();
  disk_.plant(twin, {}, file.path);
  return {};
}

// Only the first minute is stretched, so that a clock which jumps by years does not overflow.
WallTime SimulatedHost::time_of_command(WallTime time) const {
  constexpr std::int64_t stretched_ms_max = 60'000;
  const std::int64_t passed_ms = raw(time) - raw(sim::Clock::true_time(MonoTime{}));
  return WallTime{raw(time) + (std::clamp<std::int64_t>(passed_ms, 0, stretched_ms_max) * (time_factor_ - 1))};
}

}  // namespace quorate::rsm
