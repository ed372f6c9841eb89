#include "migrate/io/zookeeper_host.hpp"

#include <array>
#include <csignal>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "migrate/io/seal_files.hpp"
#include "migrate/source.hpp"

namespace quorate::migrate {
namespace {

// In a session of its own, so that ZooKeeper outlives the sealer and its terminal.
Result<pid_t> spawn_detached(std::string command) {
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_t actions;
  sigset_t none;
  sigset_t all;
  ::sigemptyset(&none);
  ::sigfillset(&all);
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &all);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  // ZooKeeper must not inherit the login for Quorate.
  std::vector<char*> variables;
  for (char** each = environ; *each != nullptr; ++each) {
    if (!std::string_view(*each).starts_with("QUORATE_")) {
      variables.push_back(*each);
    }
  }
  variables.push_back(nullptr);
  std::string shell = "/bin/sh";
  std::string flag = "-c";
  const std::array<char*, 4> arguments{shell.data(), flag.data(), command.data(), nullptr};
  pid_t child = 0;
  const int error = ::posix_spawn(&child, shell.c_str(), &actions, &attributes, arguments.data(), variables.data());
  ::posix_spawn_file_actions_destroy(&actions);
  ::posix_spawnattr_destroy(&attributes);
  if (error != 0) {
    return std::unexpected(net::system_error("cannot run the start command", error));
  }
  return child;
}

}  // namespace

ZooKeeperHost::ZooKeeperHost(Options options)
    : options_(std::move(options)),
      directory_(options_.data_directory + "/version-2"),
      log_(options_.log_directory + "/version-2") {}

Result<bool> ZooKeeperHost::find_process() {
  // A crash aborts a switch before the process is gone, and it must then be started again.
  constexpr int exit_wait_ms = 10'000;
  if (process_ && process_->is_exiting()) {
    await_exit(exit_wait_ms);
  }
  const auto checked = [this] {
    const Result<void> is_ours = check_directories();
    return is_ours ? Result<bool>(true) : std::unexpected(is_ours.error());
  };
  if (is_alive()) {
    return checked();
  }
  while (::waitpid(-1, nullptr, WNOHANG) > 0) {  // A start command that had stayed in the foreground.
  }
  const Result<Ensemble> ensemble = read_ensemble();
  const wire::ServerLine* line = ensemble ? ensemble->find(options_.server) : nullptr;
  if (line == nullptr) {
    return ensemble ? failure(ErrorCode::invalid, fmt::format("there is no line server.{}", options_.server))
                    : std::unexpected(ensemble.error());
  }
  Result<std::optional<PortOwner>> owner =
      PortOwner::find(line->addresses.front().host, line->addresses.front().election_port);
  if (!owner) {
    return std::unexpected(std::move(owner.error()));
  }
  process_ = std::move(*owner);
  has_checked_directories_ = false;
  return process_ ? checked() : Result<bool>(false);
}

// A copy that was left behind by a move to another disk has the same transactions, up to some point.
Result<void> ZooKeeperHost::check_directories() {
  namespace fs = std::filesystem;
  if (has_checked_directories_) {
    return {};
  }
  const auto refusal = [this](std::string_view theirs, std::string_view ours) {
    return failure(ErrorCode::refused,
                   fmt::format("ZooKeeper's process {} uses {}, but the sealer's --config leads to {}; give it the "
                               "zoo.cfg that this server runs with",
                               process_->id(), theirs, ours));
  };
  std::error_code error;
  const fs::path config = process_->resolve(process_->last_argument());
  const std::string data =
      options_.data_directory_in && fs::is_regular_file(config, error) ? options_.data_directory_in(config) : "";
  if (!data.empty() && !fs::equivalent(process_->resolve(data), options_.data_directory, error) && !error &&
      fs::exists(process_->resolve(data), error)) {
    return refusal("the dataDir " + data, options_.data_directory);
  }
  for (const PortOwner::OpenFile& file : process_->open_files()) {
    const std::string name = file.name.filename();
    if (file.name.parent_path().filename() != "version-2" || !name.starts_with("log.") ||
        name.ends_with(" (deleted)") || !fs::is_regular_file(file.handle, error)) {
      continue;
    }
    if (!fs::equivalent(file.handle, fs::path(options_.log_directory) / "version-2" / name, error)) {
      return refusal("the log " + file.name.string(), options_.log_directory);
    }
    has_checked_directories_ = true;
    break;
  }
  return {};
}

Result<void> ZooKeeperHost::kill() {
  if (!process_) {
    return {};
  }
  const Result<void> is_ours = check_directories();
  const Result<void> killed = is_ours ? process_->kill() : is_ours;
  if (killed) {
    options_.say(fmt::format("killed ZooKeeper's process {}", process_->id()));
  }
  return killed;
}

void ZooKeeperHost::await_exit(int wait_ms) const {
  if (process_) {
    (void)process_->has_exited(wait_ms);
  }
}

// A command that is still running after a while is taken to be ZooKeeper itself.
Result<void> ZooKeeperHost::start() {
  constexpr int looks = 40;
  constexpr int look_ms = 50;
  if (options_.start_command.empty()) {
    options_.say("ZooKeeper is not running, and there is no --start-command: start it now, unless a supervisor does");
    return {};
  }
  options_.say("running the start command");
  const Result<pid_t> child = spawn_detached(options_.start_command);
  if (!child) {
    return std::unexpected(child.error());
  }
  int status = 0;
  for (int look = 0; look < looks && ::waitpid(*child, &status, WNOHANG) == 0; ++look) {
    ::poll(nullptr, 0, look_ms);
  }
  if (status != 0) {
    return failure(ErrorCode::refused, "the seal is removed, but the start command has failed: start ZooKeeper there");
  }
  return {};
}

Result<VoterHost::SealState> ZooKeeperHost::read_seal() {
  return read_seal_files(directory_);
}

Result<void> ZooKeeperHost::seal(const Seal& seal) {
  const Result<void> sealed = seal_directory(directory_, seal);
  if (sealed) {
    options_.say(fmt::format("sealed {}: ZooKeeper cannot start on it", directory_));
  }
  return sealed;
}

Result<void> ZooKeeperHost::unseal() {
  const Result<void> unsealed = unseal_directory(directory_);
  if (unsealed) {
    options_.say(fmt::format("removed the seal from {}", directory_));
  }
  return unsealed;
}

Result<void> ZooKeeperHost::forget_seal() {
  return remove_seal_trace(directory_);
}

Result<Remains> ZooKeeperHost::read_remains(std::int64_t zxid) {
  const Result<Epochs> epochs = read_epochs(directory_);
  const Result<std::vector<DataFile>> snapshots =
      epochs ? list_files(directory_, "snapshot.") : std::unexpected(epochs.error());
  Result<std::string> tail = snapshots ? log_.read_after(zxid) : std::unexpected(snapshots.error());
  if (!tail) {
    return std::unexpected(std::move(tail.error()));
  }
  if (epochs->current.value_or(0) == 0) {
    return failure(ErrorCode::corrupt, "its currentEpoch is missing or empty");
  }
  return Remains{.current_epoch = *epochs->current,
                 .accepted_epoch = epochs->accepted,
                 .snapshot_zxid = snapshots->empty() ? 0 : snapshots->back().zxid,
                 .tail = std::move(*tail)};
}

}  // namespace quorate::migrate
