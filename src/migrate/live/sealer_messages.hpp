#pragma once

// The messages between a sealer and Quorate's leader (docs/internals/formats/migration.md). The sealer sends a report,
// and the leader answers with an order. Each carries the full state, so it may safely be lost or repeated.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "wire/migration/state.hpp"
#include "wire/migration/transaction.hpp"

namespace quorate::migrate {

inline constexpr std::size_t tail_bytes_max = 64U << 20;       // The limit of one server's Remains::tail.
inline constexpr std::size_t tail_piece_bytes_max = 2U << 20;  // Per report.
inline constexpr std::size_t forwarded_hosts_max = 100;        // Per report.

// How far the log of a running ZooKeeper server has got (M-312).
struct LogPosition {
  // If a log is further ahead of the copy than this, no switch begins and no server is stopped. The margin to
  // tail_bytes_max allows for the writes that arrive before the stop.
  static constexpr std::uint64_t bytes_ahead_max = tail_bytes_max / 4;

  std::uint32_t epoch = 0;  // The server's currentEpoch.
  std::int64_t zxid = 0;
  std::uint64_t transactions_ahead = 0;  // The transactions logged after the last order's zxid.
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
  std::string tail = {};           // The logged transactions that the copy lacks, each with a length prefix.
};

struct SealerReport {
  enum class Stage : std::uint8_t {
    unready,  // `trouble` says why.
    ready,
    sealed,   // The server was sealed and still ran afterwards. This and later stages refer to `attempt`.
    stopped,  // The process has exited, and the seal was still there.
    failed,   // The sealer has left the attempt, for the reason in `trouble`.
    broken,   // The seal has gone, so there has been an election.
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
  std::vector<std::uint64_t> voters = {};  // According to that server's own configuration.
  bool needs_all_voters = false;
  Stage stage = Stage::unready;
  std::uint64_t attempt = 0;
  std::string trouble = {};
  bool is_urgent = false;  // The sealer has had no order yet, so the leader should answer at once.
  // These three are set in Stage::stopped. `remains.tail` holds only the piece at `tail_offset`.
  Remains remains = {};
  std::uint64_t tail_offset = 0;
  std::uint64_t tail_bytes = 0;

  bool is_outdated = false;  // The sealer is of release 0.2.0, and sends none of the following.
  Aftermath aftermath = Aftermath::seal;
  LogPosition position = {};                  // Set in the stages `ready` and `sealed`.
  std::string server_lines = {};              // From that server's own configuration.
  std::optional<Forwarding> forwarding = {};  // Set if the sealer runs with --forward.
};

// The leader's answer to a report. It is based only on committed state.
struct SealerOrder {
  enum class Action : std::uint8_t { none, seal, stop };

  std::string cluster_id = {};
  wire::MigrationPhase phase{};
  std::uint64_t attempt = 0;  // The latest attempt. It is still open if the phase is `switching`.
  Action action = Action::none;
  std::int64_t zxid = 0;  // The copy's last zxid.
  wire::Stamp anchor = {};
  std::uint64_t tail_received = 0;
};

[[nodiscard]] std::string encode_report(const SealerReport& report);
[[nodiscard]] std::optional<SealerReport> decode_report(ByteView bytes);
[[nodiscard]] std::string encode_order(const SealerOrder& order);
[[nodiscard]] std::optional<SealerOrder> decode_order(ByteView bytes);

}  // namespace quorate::migrate
