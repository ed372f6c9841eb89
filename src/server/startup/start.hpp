#pragma once

// What a start does before there is a server: finishes an import, and has the host open the data directory
// (host/startup/open_data.hpp), with the tree as its state and the peer port as its way to the other servers.

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "host/disk/storage_options.hpp"
#include "host/member/sequel.hpp"
#include "net/listener.hpp"
#include "paxos/cluster.hpp"
#include "replica/replica.hpp"
#include "server/config/config.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/signals.hpp"
#include "server/startup/doorkeeper.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/disk.hpp"
#include "storage/log/wal.hpp"

namespace quorate::server {

using host::Sequel;

struct StartFailure {
  ExitCode code = ExitCode::unexpected;
  std::string message;
  Sequel sequel = Sequel::none;
};

inline std::unexpected<StartFailure> start_failure(ExitCode code, std::string message) {
  return std::unexpected(StartFailure{.code = code, .message = std::move(message)});
}

template <class T>
class [[nodiscard]] Started : public std::expected<T, StartFailure> {
 public:
  using std::expected<T, StartFailure>::expected;
};

// What the start cost; nothing where it did not take place. The log's part includes carrying its entries out.
struct StartFigures {
  std::optional<std::uint64_t> snapshot_us;
  std::optional<std::uint64_t> log_us;
  std::optional<std::uint64_t> entries;  // Of the log.
  std::optional<std::uint64_t> whole_us;
};

struct OpenedData {
  std::unique_ptr<storage::DataDirectory> directory;
  std::unique_ptr<storage::Wal> wal;
  replica::Restored restored;
  paxos::Cluster cluster;  // That this server belongs to.
  host::StartFindings findings;
  StartFigures figures;  // Until the log was read.
};

struct StartForecast {
  std::optional<StartFailure> failure;
  bool resyncs = false;  // The start gets past the failure if the other servers have a leader.
};

// Predicts open_data(), without taking a lock or changing anything. With `reads_log` it also reads the snapshot and the
// log, which is reliable only while no server writes them.
[[nodiscard]] StartForecast dry_run(const Config& config, storage::Disk& disk, bool reads_log);

// A server that is to be one of several, and belongs to no cluster yet, finds one first, over `peers`, where the others
// connect. With `signals`, a stop that is asked for meanwhile, or while snapshot or log are read, ends it: a failure
// with ExitCode::stopped. `door` is kept while others are waited for.
Started<OpenedData> open_data(const Config& config, storage::Disk& disk, std::vector<net::Listener>& peers,
                              Signals* signals = nullptr, Doorkeeper* door = nullptr);

}  // namespace quorate::server
