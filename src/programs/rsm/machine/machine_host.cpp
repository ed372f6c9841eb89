#include "programs/rsm/machine/machine_host.hpp"

#include <cerrno>
#include <cstdlib>
#include <fmt/format.h>
#include <stdexcept>
#include <string>
#include <system_error>

#include "programs/rsm/machine/load_job.hpp"
#include "programs/rsm/machine/save_job.hpp"

namespace quorate::rsm {

Folder::Folder(const std::filesystem::path& parent) {
  std::filesystem::create_directories(parent);
  std::string name = parent / "quorate-state-XXXXXX";
  if (::mkdtemp(name.data()) == nullptr) {
    const std::error_code code(errno, std::generic_category());
    throw std::filesystem::filesystem_error("cannot create a directory", parent, code);
  }
  path_ = name;
}

// If the removal fails, the next start cleans up.
Folder::~Folder() {
  try {
    std::filesystem::remove_all(path_);
  } catch (const std::exception&) {
    return;  // The overload with an error code would still throw for lack of memory.
  }
}

std::shared_ptr<Instance> MachineHost::make_instance() const {
  auto instance = std::make_shared<Instance>();
  instance->directory = has_files() ? make_folder() : nullptr;
  try {
    instance->machine = maker_.make(instance->directory ? instance->directory->path() : std::filesystem::path());
  } catch (...) {
    throw std::runtime_error("the state machine's factory or constructor threw: " + describe_exception());
  }
  if (!instance->machine) {
    throw std::runtime_error("the factory has returned no state machine");
  }
  return instance;
}

void MachineHost::clear_scratch() const {
  if (std::error_code ignored; has_files()) {
    std::filesystem::remove_all(scratch_, ignored);
  }
}

quorate::Result<void> MachineHost::link_from_disk(const formats::AttachedFile& file, const std::filesystem::path& to) {
  std::error_code trouble;
  std::filesystem::create_hard_link(file.path, to, trouble);
  if (trouble == std::errc::cross_device_link) {  // A rescue may write to another disk.
    std::filesystem::copy_file(file.path, to, trouble);
  }
  if (trouble) {
    return failure(ErrorCode::busy, fmt::format("cannot link {} to {}: {}", file.path, to.string(), trouble.message()));
  }
  return {};
}

void MachineHost::start(const std::shared_ptr<SaveJob>& job) {
  job->run(SIZE_MAX, [] {});
}

void MachineHost::start_load(const std::shared_ptr<LoadJob>& job) {
  job->run();
}

}  // namespace quorate::rsm
