#pragma once

// The VoterHost for a real machine, through which a sealer controls ZooKeeper's process and files.
//
// If ZooKeeper's process is visible in /proc, it is tracked directly. Otherwise the server is called hidden. The sealer
// then knows only that some process writes the log, and needs a --stop-command to stop it (M-310).

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "zookeeper/migrate/io/log_cursor.hpp"
#include "zookeeper/migrate/io/server_search.hpp"
#include "zookeeper/migrate/io/shell_command.hpp"
#include "zookeeper/migrate/live/sealer.hpp"

namespace quorate::migrate {

class ZooKeeperHost final : public VoterHost {
 public:
  struct Options {
    std::uint64_t server = 0;
    std::string data_directory;  // dataDir and dataLogDir.
    std::string log_directory;
    std::string start_command;      // Run with sh -c. If empty, an operator or supervisor starts ZooKeeper.
    std::string stop_command = {};  // Run with sh -c. If empty, the process gets SIGKILL.
    std::function<Result<Ensemble>()> read_ensemble;
    std::function<void(const std::string&)> say;  // Prints each action, such as sealing or killing, for the operator.
    // Reads dataDir and dataLogDir from a ZooKeeper configuration file.
    std::function<ServerDirectories(const std::string& path)> directories_in = {};
    std::function<Result<void>()> check_more = {};  // An extra check for rehearse().
  };

  explicit ZooKeeperHost(Options options);

  [[nodiscard]] MonoTime now() override;
  Result<Ensemble> read_ensemble() override { return options_.read_ensemble(); }
  Result<bool> find_process() override;
  Result<void> check_absence() override;
  Result<void> rehearse() override;
  [[nodiscard]] bool is_alive() override;
  Result<void> stop() override;
  [[nodiscard]] bool is_stopping() override;
  Result<bool> has_ended() override;
  Result<void> start() override;
  Result<SealState> read_seal() override;
  Result<void> seal(const Seal& seal) override;
  Result<void> unseal() override;
  Result<void> forget_seal() override;
  Result<LogMatch> follow_log(wire::Stamp anchor) override { return log_.follow(anchor); }
  Result<LogPosition> measure_log(std::int64_t zxid) override;
  Result<Remains> read_remains(std::int64_t zxid) override;

  // Checks in advance that stop() has a way to stop the server that find_process() found.
  [[nodiscard]] Result<void> check_stop() const;
  // Waits up to `wait_ms` for the server to exit. Call it when the sealer returns Next::wait.
  void await_exit(int wait_ms) const;

 private:
  [[nodiscard]] Result<formats::ServerAddress> own_address() const;
  [[nodiscard]] Result<void> check_layout() const;
  [[nodiscard]] bool needs_log_seal() const;

  const Options options_;
  const std::string directory_;      // dataDir/version-2
  const std::string log_directory_;  // dataLogDir/version-2
  LogCursor log_;
  std::optional<Process> process_;
  bool has_open_log_ = false;  // `process_` was seen with the log open, so it is certainly the right server.
  bool is_hidden_ = false;     // The log has a writer, but its process is not visible.
  bool can_exchange_ = false;  // try_exchange() has shown that the file system can swap files atomically.
  std::optional<ShellCommand> stopper_;
  std::optional<ShellCommand> starter_;
};

}  // namespace quorate::migrate
