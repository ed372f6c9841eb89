#include "zookeeper/migrate/io/zookeeper_host.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <linux/magic.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "support/base/text.hpp"
#include "support/net/blocking_stream.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/migrate/io/process_tree.hpp"
#include "zookeeper/migrate/io/seal_files.hpp"
#include "zookeeper/migrate/source.hpp"

namespace quorate::migrate {
namespace {

constexpr const char* outside_advice = "run the sealer outside the container, with ZooKeeper's volumes";

bool accepts_connections(const net::Address& address) {
  constexpr std::int64_t connect_ms = 500;
  Result<net::Stream> socket = net::Stream::connect(address);
  const auto establish = [](net::Stream& stream) -> Result<bool> {
    const Result<void> outcome = stream.connect_outcome();
    return outcome ? Result<bool>(true) : std::unexpected(outcome.error());
  };
  return socket && net::BlockingStream(std::move(*socket)).connect(establish, {.idle_ms = connect_ms});
}

// Returns whether the directory is gone once the container stops. That holds for a path through /proc/PID/root or in
// the container's overlay layer.
bool vanishes_with_container(const std::string& directory, const std::optional<Process>& process) {
  const auto device_of = [](const std::string& path) {
    struct stat file{};
    return ::stat(path.c_str(), &file) == 0 ? file.st_dev : 0;
  };
  struct statfs system{};
  return directory.starts_with("/proc/") ||
         (process && ::statfs(directory.c_str(), &system) == 0 && system.f_type == OVERLAYFS_SUPER_MAGIC &&
          device_of(directory) == device_of(process->resolve("/")) && device_of(directory) != device_of("/"));
}

// Opens ZooKeeper's myid file for use as a lock. A stop command holds a shared lock on it while it runs, so that a
// restarted sealer can tell that the command is still running.
net::Descriptor open_stop_lock(const std::string& data_directory) {
  return net::Descriptor(::open((data_directory + "/myid").c_str(), O_RDONLY | O_CLOEXEC));
}

}  // namespace

ZooKeeperHost::ZooKeeperHost(Options options)
    : options_(std::move(options)),
      directory_(options_.data_directory + "/version-2"),
      log_directory_(options_.log_directory + "/version-2"),
      log_(log_directory_) {}

MonoTime ZooKeeperHost::now() {
  return net::monotonic_now();
}

Result<formats::ServerAddress> ZooKeeperHost::own_address() const {
  const Result<Ensemble> ensemble = options_.read_ensemble();
  const formats::ServerLine* line = ensemble ? ensemble->find(options_.server) : nullptr;
  if (line == nullptr) {
    return ensemble ? failure(ErrorCode::invalid, fmt::format("there is no line server.{}", options_.server))
                    : std::unexpected(ensemble.error());
  }
  return line->addresses.front();
}

Result<bool> ZooKeeperHost::find_process() {
  // If ZooKeeper is exiting, wait until it is gone. Its crash may have aborted a switch, and the sealer would not
  // restart it if the dying process still counted as running.
  constexpr int exit_wait_ms = 10'000;
  if (process_ && process_->is_exiting()) {
    await_exit(exit_wait_ms);
  }
  if (process_ && has_open_log_ && is_alive()) {
    return true;
  }
  if (starter_) {
    (void)starter_->exit_code();  // Reaps a start command that ran in the foreground.
  }
  process_.reset();
  has_open_log_ = is_hidden_ = false;
  const Result<formats::ServerAddress> address = own_address();
  if (!address) {
    return std::unexpected(address.error());
  }
  const WantedServer wanted{.directories = {.data = options_.data_directory, .log = options_.log_directory},
                            .election_port = address->election_port,
                            .directories_in = options_.directories_in};
  const bool had_writer = has_log_writer(options_.log_directory).value_or(false);
  Result<std::optional<Process>> found = find_server(wanted);
  if (!found) {
    return std::unexpected(std::move(found.error()));
  }
  has_open_log_ = *found && evidence_of(**found, wanted).value_or(Evidence::none) == Evidence::open_log;
  // If the log had a writer before and after the search, but we found no process with the log open, then the real
  // server is invisible to us.
  is_hidden_ = !has_open_log_ && had_writer && has_log_writer(options_.log_directory).value_or(false);
  if (!is_hidden_) {
    process_ = std::move(*found);
  }
  return process_ || is_hidden_;
}

Result<void> ZooKeeperHost::check_absence() {
  const Result<formats::ServerAddress> own = own_address();
  if (!own) {
    return std::unexpected(own.error());
  }
  const std::string host = formats::is_wildcard(own->host) ? "localhost" : own->host;
  if (std::ranges::any_of(net::resolve(host, own->election_port).value_or(std::vector<net::Address>()),
                          accepts_connections)) {
    return failure(ErrorCode::refused,
                   fmt::format("something listens at {}, but no process is known to write the log in {}; make any "
                               "write, check dataDir and dataLogDir in the sealer's --config, and run the sealer as "
                               "ZooKeeper's user or as root",
                               host_and_port(host, own->election_port), options_.log_directory));
  }
  return {};
}

Result<void> ZooKeeperHost::check_stop() const {
  if (!options_.stop_command.empty()) {
    return {};
  }
  if (is_hidden_) {
    return failure(ErrorCode::refused,
                   "the sealer cannot see a process that writes ZooKeeper's log and listens on its election port; "
                   "run it as root on the host, or give it a --stop-command");
  }
  if (process_ && process_->id() == 1) {
    return failure(ErrorCode::refused,
                   fmt::format("ZooKeeper is process 1 of the sealer's container, and cannot be killed from inside; {}",
                               outside_advice));
  }
  return process_ ? process_->signal(0) : Result<void>();
}

Result<void> ZooKeeperHost::check_layout() const {
  if (process_ && process_->shares_process_namespace() &&
      is_main_process(read_process_tree(), process_->id(), ::getpid())) {
    return failure(
        ErrorCode::refused,
        fmt::format("the sealer is in ZooKeeper's container, and would end together with it; {}", outside_advice));
  }
  for (const std::string& directory : {options_.data_directory, options_.log_directory}) {
    if (vanishes_with_container(directory, process_)) {
      return failure(ErrorCode::refused,
                     fmt::format("{} exists only while the container runs; name the volume's own path", directory));
    }
  }
  return {};
}

// Whether dataLogDir needs a seal of its own. If ZooKeeper's process is not visible, we know only that it writes to
// dataLogDir. Our dataDir could be a stale copy, and sealing that would not keep ZooKeeper from starting.
bool ZooKeeperHost::needs_log_seal() const {
  std::error_code error;
  return is_hidden_ && !std::filesystem::equivalent(directory_, log_directory_, error);
}

Result<void> ZooKeeperHost::rehearse() {
  if (auto checked = check_stop(); !checked) {
    return checked;
  }
  if (auto checked = needs_log_seal() ? check_log_directory(log_directory_) : Result<void>(); !checked) {
    return checked;
  }
  if (auto checked = check_layout(); !checked) {
    return checked;
  }
  if (auto exchanged = can_exchange_ ? Result<void>() : try_exchange(directory_); !exchanged) {
    return exchanged;
  }
  can_exchange_ = true;
  return options_.check_more ? options_.check_more() : Result<void>();
}

bool ZooKeeperHost::is_alive() {
  return process_ ? !process_->has_exited() : is_hidden_ && has_log_writer(options_.log_directory).value_or(false);
}

Result<void> ZooKeeperHost::stop() {
  if (const Result<void> is_possible = check_stop(); !is_possible) {
    return is_possible;
  }
  if (options_.stop_command.empty()) {
    const Result<void> killed = process_ ? process_->signal(SIGKILL) : Result<void>();
    if (killed && process_) {
      options_.say(fmt::format("killed ZooKeeper's process {}", process_->id()));
    }
    return killed;
  }
  if (needs_log_seal()) {
    const Result<void> is_separate = check_log_directory(log_directory_);
    if (const Result<void> sealed = is_separate ? seal_log_directory(log_directory_) : is_separate; !sealed) {
      return sealed;
    }
  }
  options_.say("running the stop command");
  const net::Descriptor lock = open_stop_lock(options_.data_directory);
  const bool is_locked = lock.is_open() && ::flock(lock.number(), LOCK_SH | LOCK_NB) == 0;
  const Result<ShellCommand> command = ShellCommand::start(options_.stop_command, is_locked ? lock.number() : -1);
  if (!command) {
    return std::unexpected(command.error());
  }
  stopper_ = *command;
  return {};
}

bool ZooKeeperHost::is_stopping() {
  if (stopper_) {
    return !stopper_->exit_code();
  }
  const net::Descriptor lock = open_stop_lock(options_.data_directory);
  return lock.is_open() && ::flock(lock.number(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

// A successful stop command alone proves nothing, since it may have stopped something else.
Result<bool> ZooKeeperHost::has_ended() {
  const std::optional<int> code = stopper_ ? stopper_->exit_code() : 0;
  const bool has_exited = process_ && process_->has_exited();
  const std::optional<bool> has_writer = process_ && !has_exited ? true : has_log_writer(options_.log_directory);
  // If we did not see the process exit, require both a closed log and a successful stop command. A closed log alone is
  // not enough, because a running server may close its log too.
  if (has_exited ? !has_writer.value_or(false) : code == 0 && !has_writer.value_or(is_hidden_)) {
    return true;
  }
  if (code.value_or(0) != 0) {
    return failure(ErrorCode::refused, fmt::format("the stop command has failed with exit code {}", *code));
  }
  return false;
}

void ZooKeeperHost::await_exit(int wait_ms) const {
  constexpr int look_ms = 5;
  if (process_ && !process_->has_exited()) {
    (void)process_->has_exited(wait_ms);
  } else {
    ::poll(nullptr, 0, std::min(wait_ms, look_ms));
  }
}

// Runs the start command. If it has not exited after two seconds, it is assumed to run ZooKeeper in the foreground.
Result<void> ZooKeeperHost::start() {
  constexpr int failure_wait_ms = 2000;
  // dataLogDir may still be sealed, because unseal() is skipped if a ZooKeeper election has overwritten the seal in
  // dataDir.
  if (const Result<void> unsealed = unseal_log_directory(log_directory_); !unsealed) {
    return unsealed;
  }
  if (options_.start_command.empty()) {
    options_.say("ZooKeeper is not running, and there is no --start-command: start it now, unless a supervisor does");
    return {};
  }
  options_.say("running the start command");
  const Result<ShellCommand> command = ShellCommand::start(options_.start_command);
  if (!command) {
    return std::unexpected(command.error());
  }
  starter_ = *command;
  if (starter_->exit_code(failure_wait_ms).value_or(0) != 0) {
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
  if (auto unsealed = unseal_log_directory(log_directory_); !unsealed) {
    return unsealed;
  }
  if (auto unsealed = unseal_directory(directory_); !unsealed) {
    return unsealed;
  }
  options_.say(fmt::format("removed the seal from {}", directory_));
  return {};
}

Result<void> ZooKeeperHost::forget_seal() {
  const Result<void> unsealed = unseal_log_directory(log_directory_);
  return unsealed ? remove_seal_trace(directory_) : unsealed;
}

Result<LogPosition> ZooKeeperHost::measure_log(std::int64_t zxid) {
  const Result<Epochs> epochs = read_epochs(directory_);
  if (epochs && epochs->current.value_or(0) == 0) {
    return failure(ErrorCode::corrupt, "its currentEpoch is missing or empty");
  }
  Result<LogPosition> position = epochs ? log_.measure_after(zxid) : std::unexpected(epochs.error());
  if (position) {
    position->epoch = *epochs->current;
  }
  return position;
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
