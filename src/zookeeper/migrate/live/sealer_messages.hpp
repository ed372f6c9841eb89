#pragma once

// The messages between a sealer and Quorate's leader (docs/internals/formats/migration.md). The sealer sends a report,
// and the leader answers with an order. Each carries the full state, so it may safely be lost or repeated.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/base/bytes.hpp"
#include "zookeeper/wire/migration/state.hpp"
#include "zookeeper/wire/migration/transaction.hpp"

namespace quorate::migrate {

inline constexpr std::size_t tail_bytes_max = 64U << 20;  // The most log data that one stopped server may hand over.
inline constexpr std::size_t tail_piece_bytes_max = 2U << 20;  // The most log data in one report.
inline constexpr std::size_t forwarded_hosts_max = 100;        // The most client hosts that one report lists.

// How far the log of a running ZooKeeper server has got (M-312).
struct LogPosition {
  // A switch does not begin, and stops no server, while a ZooKeeper log is more than this far ahead of Quorate. The
  // limit is well below tail_bytes_max, to leave room for the writes that arrive before the server stops.
  static constexpr std::uint64_t bytes_ahead_max = tail_bytes_max / 4;

  std::uint32_t epoch = 0;  // The server's currentEpoch.
  std::int64_t zxid = 0;
  std::uint64_t transactions_ahead = 0;  // How many logged transactions Quorate had not copied as of its last order.
  std::uint64_t bytes_ahead = 0;
};

// The client connections that a sealer forwards to Quorate after the take-over (M-405).
struct Forwarding {
  struct Host {
    std::string address;
    std::uint64_t connections = 0;
  };
  std::string trouble = {};  // Why a port is not forwarded.
  std::uint64_t connections = 0;
  std::vector<Host> hosts = {};  // The client hosts with the most connections.
};

// What a stopped ZooKeeper server has on its disk (M-304).
struct Remains {
  std::uint32_t current_epoch = 0;
  std::uint32_t accepted_epoch = 0;
  std::int64_t snapshot_zxid = 0;  // The zxid in the name of the newest snapshot.
  std::string tail = {};           // The logged transactions that Quorate lacks, each with a length prefix.
};

struct SealerReport {
  enum class Stage : std::uint8_t {
    unready,  // The sealer cannot take part in a switch, for the reason in `trouble`.
    ready,
    sealed,   // The server is sealed and still running. From this stage on, `attempt` identifies the switch attempt.
    stopped,  // The process has exited, and the seal was still there.
    failed,   // The sealer has left the attempt, for the reason in `trouble`.
    broken,   // A ZooKeeper election has overwritten the seal.
  };

  // The state in which the last attempt has left the server.
  enum class Aftermath : std::uint8_t {
    none,
    seal,      // The server is sealed, or the sealer has not checked yet.
    starting,  // The seal is removed, and ZooKeeper is not running yet.
    down,      // The seal is removed, but ZooKeeper has failed to start in time.
  };

  std::uint64_t server = 0;
  std::uint64_t instance = 0;              // A random id of the sealer process.
  std::vector<std::uint64_t> voters = {};  // The voters in this ZooKeeper server's configuration file.
  bool needs_all_voters = false;
  Stage stage = Stage::unready;
  std::uint64_t attempt = 0;
  std::string trouble = {};
  bool is_urgent = false;  // The sealer has had no order yet, so the leader should answer at once.
  // In Stage::stopped, the server's epochs and last transactions. The transactions take `tail_bytes` in total and are
  // sent in pieces, so `remains.tail` holds only the piece that starts at `tail_offset`.
  Remains remains = {};
  std::uint64_t tail_offset = 0;
  std::uint64_t tail_bytes = 0;

  Aftermath aftermath = Aftermath::seal;
  LogPosition position = {};                  // The end of the server's log, in the stages `ready` and `sealed`.
  std::string server_lines = {};              // The `server.N` lines of this ZooKeeper server's configuration.
  std::optional<Forwarding> forwarding = {};  // Set if the sealer runs with --forward.
};

// The leader's answer to a report. It is based only on committed state.
struct SealerOrder {
  enum class Action : std::uint8_t { none, seal, stop };

  std::string cluster_id = {};
  wire::MigrationPhase phase{};
  // The number of the latest switch attempt, which is in progress if `phase` is `switching`.
  std::uint64_t attempt = 0;
  Action action = Action::none;
  std::int64_t zxid = 0;  // The last ZooKeeper zxid that Quorate has copied.
  wire::Stamp anchor = {};
  std::uint64_t tail_received = 0;
};

[[nodiscard]] std::string encode_report(const SealerReport& report);
[[nodiscard]] std::optional<SealerReport> decode_report(ByteView bytes);
[[nodiscard]] std::string encode_order(const SealerOrder& order);
[[nodiscard]] std::optional<SealerOrder> decode_order(ByteView bytes);

}  // namespace quorate::migrate
