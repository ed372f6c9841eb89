#pragma once

// How two servers meet: whoever connects says who it is and whom it means, and the answer says who is
// there, and welcome or why not. docs/internals/formats/peer.md has the bytes. Both can be read by every version, older
// and newer.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "formats/feature_level.hpp"
#include "paxos/cluster.hpp"

namespace quorate::formats {

// What a connection is for. Members have two, so that no bulk delays a heartbeat.
enum class Lane : std::uint8_t {
  founding = 1,  // Between servers of which one may be in no cluster yet: paxos::FoundingMessage and nothing else.
  control = 2,   // Votes, heartbeats and all that is small.
  bulk = 3,      // Appends, forwarded writes, parts of snapshots.
};
[[nodiscard]] std::string_view name_of(Lane lane);

// Versions of the frames that a server can speak, both included. The highest common one is spoken.
struct VersionRange {
  std::uint16_t lowest = 1;
  std::uint16_t highest = 1;

  friend bool operator==(const VersionRange&, const VersionRange&) = default;
};
inline constexpr VersionRange known_versions{.lowest = 1, .highest = 7};
// nullopt: they have none in common.
[[nodiscard]] std::optional<std::uint16_t> common_version(VersionRange a, VersionRange b);

// Who a server is: its cluster, its id and its data directory's incarnation, and which of its starts this is.
struct PeerIdentity {
  paxos::ClusterId cluster = {};  // 0, 0: in none yet.
  NodeId server{};
  paxos::Incarnation incarnation = {};
  std::uint64_t start = 0;  // Rises with every start of the process.

  friend bool operator==(const PeerIdentity&, const PeerIdentity&) = default;
};
[[nodiscard]] std::string describe(const PeerIdentity& identity);

// What a server says about where it runs, so that others can tell its restart from a copy of its data directory
// (F-706). All zero in the greeting of a version that does not send it.
struct Origin {
  std::uint64_t address = 0;    // address_digest() of its own server line; 0: unknown, or a wildcard.
  Index last_index{};           // Of its log when it started.
  bool is_bound = false;        // It listens on exactly that address, so no other process does.
  bool is_copy = false;         // Its data directory is a file copy, and it has had no leader since.
  bool has_had_leader = false;  // In this start.

  friend bool operator==(const Origin&, const Origin&) = default;
};
// Identifies a peer address as it is spelled in a server line. Never 0.
[[nodiscard]] std::uint64_t address_digest(std::string_view host, std::uint16_t port);

struct Hello {
  VersionRange versions = known_versions;
  std::uint32_t feature_level = known_feature_level();  // The highest that the sender can read.
  PeerIdentity sender = {};
  NodeId receiver{};  // Whom the sender means to reach.
  Lane lane = Lane::control;
  // Rises with every connection that this start of the sender makes: of two with the same lane the later one counts,
  // and it seeds the frames' checksums, so that no frame of another connection verifies.
  std::uint64_t connection = 0;
  Origin origin = {};

  friend bool operator==(const Hello&, const Hello&) = default;
};

enum class Verdict : std::uint8_t {
  welcome = 0,
  version = 1,          // No common version of the frames.
  feature_level = 2,    // One of the two cannot read what the other's cluster writes.
  wrong_receiver = 3,   // Another server id answers at this address (F-702).
  foreign_cluster = 4,  // They belong to different clusters (F-703, K-06).
  no_cluster = 5,       // One of the two is in no cluster yet: only a founding lane makes sense.
  removed = 6,          // Its data directory was removed from the cluster.
  incarnation = 7,      // The member of this id has another data directory, and is connected (F-702).
  outdated = 8,         // A later start, or a later connection, of the sender is known.
  busy = 9,             // Too many connections; try again.
  wanted_anew = 10,     // Its data directory was removed, and the cluster asks for its server again.
  contested = 11,       // An earlier start of the sender is connected, and may be alive; try again soon.
  copy = 12,            // It runs on a copy of a member's data directory, and must rejoin as a new incarnation.
};
// In plain words, for the logs of both: "it belongs to another cluster".
[[nodiscard]] std::string_view describe(Verdict verdict);

struct HelloAnswer {
  VersionRange versions = known_versions;
  std::uint32_t feature_level = known_feature_level();
  PeerIdentity sender = {};
  Verdict verdict = Verdict::welcome;
  Origin origin = {};

  friend bool operator==(const HelloAnswer&, const HelloAnswer&) = default;
};

// Both are as long as their sender's version makes them, and no longer than this.
inline constexpr std::size_t hello_bytes_max = 1024;

void encode_hello(std::string& out, const Hello& hello);
void encode_hello_answer(std::string& out, const HelloAnswer& answer);

template <class T>
struct Greeting {
  T value;
  std::size_t bytes = 0;  // That it took.
};

// What stands at the start of `bytes`; nullopt: more has to come. Errors: corrupt, for what is no hello or cannot be
// one; known as early as its bytes allow.
Result<std::optional<Greeting<Hello>>> decode_hello(ByteView bytes);
Result<std::optional<Greeting<HelloAnswer>>> decode_hello_answer(ByteView bytes);

}  // namespace quorate::formats
