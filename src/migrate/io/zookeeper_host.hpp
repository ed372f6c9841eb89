#pragma once

// ZooKeeperHost is the real machine of a sealer: ZooKeeper's process, its seal and its logs.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "migrate/io/log_cursor.hpp"
#include "migrate/io/port_owner.hpp"
#include "migrate/live/sealer.hpp"

namespace quorate::migrate {

class ZooKeeperHost final : public VoterHost {
 public:
  struct Options {
    std::uint64_t server = 0;
    std::string data_directory;  // dataDir and dataLogDir.
    std::string log_directory;
    std::string start_command;  // For sh -c. Empty: somebody else starts ZooKeeper.
    std::function<Result<Ensemble>()> read_ensemble;
    std::function<void(const std::string&)> say;  // Gets a line for each change to the machine.
    // The dataDir that a configuration file names; empty if it is no such file.
    std::function<std::string(const std::string& path)> data_directory_in = {};
  };

  explicit ZooKeeperHost(Options options);

  Result<Ensemble> read_ensemble() override { return options_.read_ensemble(); }
  // It and kill() refuse a process that uses other directories than these, because the seal would not stop that one.
  Result<bool> find_process() override;
  [[nodiscard]] bool is_alive() override { return process_ && !process_->has_exited(); }
  Result<void> kill() override;
  Result<void> start() override;
  Result<SealState> read_seal() override;
  Result<void> seal(const Seal& seal) override;
  Result<void> unseal() override;
  Result<void> forget_seal() override;
  Result<LogMatch> follow_log(wire::Stamp anchor) override { return log_.follow(anchor); }
  Result<Remains> read_remains(std::int64_t zxid) override;

  // For Sealer::Next::wait.
  void await_exit(int wait_ms) const;

 private:
  Result<void> check_directories();

  const Options options_;
  const std::string directory_;  // The version-2 in dataDir.
  LogCursor log_;
  std::optional<PortOwner> process_;
  bool has_checked_directories_ = false;  // Of that process. It opens a log only with its first write.
};

}  // namespace quorate::migrate
