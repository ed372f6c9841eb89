#pragma once

// The first part of a server's start. It finishes any import, and then opens the data directory with host::open_data().
// That loads the snapshot into a tree, and reaches the other servers through the peer port.

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "programs/server/config/config.hpp"
#include "programs/server/process/exit_codes.hpp"
#include "programs/server/process/signals.hpp"
#include "programs/server/startup/doorkeeper.hpp"
#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/host/member/restart_reason.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/disk.hpp"
#include "replicated_log/storage/log/wal.hpp"
#include "support/base/result.hpp"
#include "support/net/listener.hpp"

namespace quorate::server {

using host::RestartReason;

struct StartFailure {
  ExitCode code = ExitCode::unexpected;
  std::string message;
  RestartReason restart_reason = RestartReason::none;
};

inline std::unexpected<StartFailure> start_failure(ExitCode code, std::string message) {
  return std::unexpected(StartFailure{.code = code, .message = std::move(message)});
}

template <class T>
class [[nodiscard]] Started : public std::expected<T, StartFailure> {
 public:
  using std::expected<T, StartFailure>::expected;
};

// Measurements of a start. A field is empty if its step did not take place. `log_us` includes applying the entries.
struct StartFigures {
  std::optional<std::uint64_t> snapshot_us;
  std::optional<std::uint64_t> log_us;
  std::optional<std::uint64_t> entries;  // The number of log entries after the snapshot.
  std::optional<std::uint64_t> whole_us;
};

struct OpenedData {
  std::unique_ptr<storage::DataDirectory> directory;
  std::unique_ptr<storage::Wal> wal;
  replica::Restored restored;
  paxos::Cluster cluster;  // The cluster that this server belongs to.
  host::StartFindings findings;
  StartFigures figures;  // They do not yet include the time for applying the log.
};

struct StartForecast {
  std::optional<StartFailure> failure;
  bool resyncs = false;      // The server resyncs instead of failing, if the other servers have a leader.
  std::string acceptance{};  // Describes a pending `quorate repair --accept-loss`.
  bool ends_trial = false;   // The directory will count as empty.
};

// Predicts open_data(), without taking a lock or changing anything. With `reads_log` it also reads the snapshot and the
// log, which is reliable only while no server writes them.
[[nodiscard]] StartForecast dry_run(const Config& config, storage::Disk& disk, bool reads_log);
// Reads the data directory for `quorate doctor`. See host::read_report().
[[nodiscard]] formats::ServerReport read_report(const Config& config, storage::Disk& disk);
// Whether a server or a command holds the data directory's lock.
[[nodiscard]] bool is_in_use(const Config& config, storage::Disk& disk);

// Opens the data directory, and loads its state. A server that has server lines but no cluster yet first joins or
// bootstraps one, using `peers`, the listeners of its peer port. `door` answers four-letter words while it waits. If
// `signals` reports a shutdown during a wait or while the data is loaded, the start fails with ExitCode::stopped.
Started<OpenedData> open_data(const Config& config, storage::Disk& disk, std::vector<net::Listener>& peers,
                              Signals* signals = nullptr, Doorkeeper* door = nullptr);

}  // namespace quorate::server
