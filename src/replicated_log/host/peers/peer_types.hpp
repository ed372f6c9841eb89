#pragma once

// The plain data types that PeerPort shares with its helper classes and its callers.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/formats/peer/listed_servers.hpp"
#include "replicated_log/formats/peer/peer_hello.hpp"
#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/host/common/host_stats.hpp"
#include "replicated_log/host/common/logger.hpp"
#include "replicated_log/node/members/peer_list.hpp"
#include "replicated_log/node/members/restart_check.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

inline constexpr std::int64_t peer_tick_ms = 250;
inline constexpr std::int64_t peer_handshake_timeout_ms = 3000;  // From the TCP connection to the answered hello.
inline constexpr std::int64_t peer_pings_per_timeout = 4;

// Ends the log lines of both sides when a connection is refused under S-309.
inline constexpr std::string_view unlisted_machine_advice =
    "If that is the right machine, correct its address in every server's list, let the others reach it there, or give "
    "all servers a cluster secret";

using node::Peer;

struct PeerPortConfig {
  formats::PeerIdentity self;
  std::uint32_t feature_level = 0;  // The level in force in the cluster.
  std::uint32_t supported_level = formats::known_feature_level();
  std::uint32_t pinned_level = 0;
  std::int64_t election_ms = 1000;
  // The size limit of each lane's send queue. An empty queue accepts a message of any size.
  std::size_t queue_bytes_max = 32U << 20;
  formats::Origin origin = {};
  // Optional. Returns how much of the log a member is known to have, and whether the cluster has a quorum without it.
  // This helps to tell a restart of that member from a process on a copy of its data directory.
  std::function<node::RestartCheck::Incumbent(NodeId)> incumbent_of = {};
  formats::ListedServers listed = {};  // The servers in our configuration file, which are reported to every peer.
  // Optional. Returns the value of a server's line in our configuration file, or an empty string if there is none.
  std::function<std::string(NodeId)> line_of = {};
  // Optional. Returns every host at which the server is listed, besides or including the one that is dialed (S-309).
  std::function<std::vector<std::string>(NodeId)> hosts_of = {};
  // Optional. Returns false if this server has a leader other than the given one. It then has nothing to learn from a
  // server that is listed nowhere.
  std::function<bool(NodeId)> needs_guest = {};
  Logger logger = {};

  // Returns how long a link may be silent before it is closed (F-110). Lanes other than the control lane get more time,
  // because their pings may be queued behind megabytes of data.
  [[nodiscard]] std::int64_t silence_timeout_ms(formats::Lane lane) const {
    return std::max(peer_pings_per_timeout * peer_tick_ms, election_ms * (lane == formats::Lane::control ? 2 : 10));
  }
};

enum class LinkChange : std::uint8_t {
  connected,    // Both lanes to the member are open: what is sent from now on arrives, unless `lost` follows.
  lost,         // A link ended or a queue was full: some of what was sent may never arrive.
  undelivered,  // A link was closed because TCP could not deliver its data, though the peer may be alive (F-108).
  gone,         // The peer's process is certainly dead: its address refuses connections, or it has restarted.
};
struct LinkEvent {
  NodeId peer{};
  LinkChange change{};

  friend bool operator==(const LinkEvent&, const LinkEvent&) = default;
};

struct ReceivedPeerMessage {
  NodeId from{};
  formats::PeerMessage message;
  std::uint64_t process = 0;  // It differs for each start of each data directory.
  bool is_guest = false;      // The sender is not a member that this server knows.
};

// What the port has received and its user has not taken yet.
struct PeerInbox {
  std::vector<LinkEvent> events;
  std::vector<ReceivedPeerMessage> messages;
  std::vector<std::pair<NodeId, paxos::FoundingMessage>> founding;
  std::vector<std::pair<NodeId, Blob>> status;
};

// What this server has exchanged with one peer since it connected, or since the counts were reset.
struct PeerTraffic {
  WallTime established{};
  std::uint64_t messages_received = 0;
  std::uint64_t messages_sent = 0;
  std::uint64_t requests = 0;  // The number of writes and read index requests that the peer has sent us.
};

// The time of the current loop iteration, and the port's only timer.
struct PeerClock {
  MonoTime now{};
  MonoTime next_tick{};

  // Makes the next tick happen no later than `time`.
  void tick_by(MonoTime time) { next_tick = std::min(next_tick, time); }
};

}  // namespace quorate::host
