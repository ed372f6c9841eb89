#pragma once

// The handshake between two servers. The dialing server sends its identity and the id that it wants to
// reach. The other server answers with its own identity, and accepts or gives a reason for refusing. Every version,
// older or newer, can read both messages. docs/internals/formats/peer.md specifies the format.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "replicated_log/formats/feature_level.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// The purpose of a connection. Members use separate control and bulk lanes, so that large transfers cannot delay
// heartbeats.
enum class Lane : std::uint8_t {
  founding = 1,  // Only paxos::FoundingMessage. The servers need not be in a cluster yet.
  control = 2,   // Votes, heartbeats and other small messages.
  bulk = 3,      // Appends, forwarded writes, parts of snapshots.
};
[[nodiscard]] std::string_view name_of(Lane lane);

// The inclusive range of protocol versions that a server supports. Peers use their highest common version.
struct VersionRange {
  std::uint16_t lowest = 0;
  std::uint16_t highest = 0;

  friend bool operator==(const VersionRange&, const VersionRange&) = default;
};
inline constexpr VersionRange known_versions{.lowest = 11, .highest = 12};
// Returns the highest version in both ranges, or nothing if they do not overlap.
[[nodiscard]] std::optional<std::uint16_t> common_version(VersionRange a, VersionRange b);

// Identifies a server process by its cluster, server id, data directory incarnation and start counter.
struct PeerIdentity {
  paxos::ClusterId cluster = {};  // Zero if the server is not in a cluster yet.
  NodeId server{};
  paxos::Incarnation incarnation = {};
  std::uint64_t start = 0;  // Rises with every start of the process.

  friend bool operator==(const PeerIdentity&, const PeerIdentity&) = default;
};
[[nodiscard]] std::string describe(const PeerIdentity& identity);

// Describes where a server runs, so that peers can tell a restarted server from one that runs on a copy of its data
// directory (F-706).
struct Origin {
  std::uint64_t address = 0;    // address_digest() of the server's own line, or 0 if unknown or a wildcard.
  Index last_index{};           // The last index in the server's log at startup.
  bool is_bound = false;        // The server listens on exactly that address, so no other process does.
  bool is_copy = false;         // The data directory was copied, and the server has had no leader since.
  bool has_had_leader = false;  // The server has had a leader since this process started.
  // When the directory's identity file was created, or 0 if that is unknown. A file copy is younger than its original.
  std::uint64_t birth = 0;

  friend bool operator==(const Origin&, const Origin&) = default;
};
// Identifies a peer address as it is spelled in a server line. Never 0.
[[nodiscard]] std::uint64_t address_digest(std::string_view host, std::uint16_t port);

struct Hello {
  VersionRange versions = known_versions;
  std::uint32_t feature_level = known_feature_level();  // The highest level that the sender can read.
  PeerIdentity sender = {};
  NodeId receiver{};  // The server that the sender wants to reach.
  Lane lane = Lane::control;
  // Increases with every connection that the sending process opens. A later connection replaces an earlier one on the
  // same lane. The number also seeds the frame checksums, so a frame from another connection fails to verify.
  std::uint64_t connection = 0;
  Origin origin = {};
  std::uint32_t pinned_level = 0;  // The sender's maxFeatureLevel, or 0.

  friend bool operator==(const Hello&, const Hello&) = default;
};

enum class Verdict : std::uint8_t {
  welcome = 0,
  version = 1,          // The servers have no protocol version in common.
  feature_level = 2,    // One of the two cannot read what the other's cluster writes.
  wrong_receiver = 3,   // Another server id answers at this address (F-702).
  foreign_cluster = 4,  // They belong to different clusters (F-703, K-06).
  no_cluster = 5,       // One server is not in a cluster yet, so only the bootstrap lane is allowed.
  removed = 6,          // The sender's data directory was removed from the cluster.
  incarnation = 7,      // A member with this id but another data directory is connected (F-702).
  outdated = 8,         // The receiver has seen a later start or connection of the sender.
  busy = 9,             // Too many connections; try again.
  wanted_anew = 10,     // The sender's data directory was removed, and it should rejoin with an empty one.
  contested = 11,       // An earlier process of the sender is connected and may be alive; try again soon.
  copy = 12,            // The sender runs on a copied data directory, and must rejoin as a new incarnation.
  superseded = 13,      // A copy of the sender's data directory has taken its place in the cluster.
};
// Returns a description of the verdict for the logs of both servers.
[[nodiscard]] std::string_view describe(Verdict verdict);
// Tells the operator why `server`, which speaks `versions`, gets Verdict::version, and how to go on.
[[nodiscard]] std::string describe_incompatible(NodeId server, VersionRange versions);

struct HelloAnswer {
  VersionRange versions = known_versions;
  std::uint32_t feature_level = known_feature_level();
  PeerIdentity sender = {};
  Verdict verdict = Verdict::welcome;
  Origin origin = {};
  std::uint32_t pinned_level = 0;  // The sender's maxFeatureLevel, or 0.

  friend bool operator==(const HelloAnswer&, const HelloAnswer&) = default;
};

// The maximum size of a Hello or HelloAnswer.
inline constexpr std::size_t hello_bytes_max = 1024;

void encode_hello(std::string& out, const Hello& hello);
void encode_hello_answer(std::string& out, const HelloAnswer& answer);

template <class T>
struct Greeting {
  T value;
  std::size_t bytes = 0;  // The encoded size.
};

// These decode the message at the start of `bytes`, or return nothing if it is incomplete. They fail with `corrupt` as
// soon as the bytes received show that it is invalid.
Result<std::optional<Greeting<Hello>>> decode_hello(ByteView bytes);
Result<std::optional<Greeting<HelloAnswer>>> decode_hello_answer(ByteView bytes);

}  // namespace quorate::formats
