#pragma once

// The value that a bootstrap decides: the cluster's id and its initial members, each with the incarnation of its data
// directory.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::paxos {

// The random 128-bit identity of a data directory. A wiped server keeps its id, but gets a new incarnation.
struct Incarnation {
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  friend auto operator<=>(const Incarnation&, const Incarnation&) = default;
};

struct ClusterId {
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  friend auto operator<=>(const ClusterId&, const ClusterId&) = default;
};

// Returns whether the id `told`, which a server has reported, may refer to `cluster`. A server that has lost its
// identity file knows only the first half of the id (DataDirectory::open_nameless).
[[nodiscard]] constexpr bool may_be(const ClusterId& told, const ClusterId& cluster) {
  return told.high == cluster.high && (told.low == 0 || told.low == cluster.low);
}

// A server id together with the incarnation of that server's data directory.
struct Seat {
  NodeId id{};
  Incarnation incarnation;

  friend auto operator<=>(const Seat&, const Seat&) = default;
};

// A set of servers with their incarnations, sorted by id and without duplicates. The set identifies one bootstrap
// attempt. A wiped server has a new incarnation, so it cannot rejoin an attempt whose promises it has forgotten.
using Seats = std::vector<Seat>;

struct Founder {
  Seat seat;
  std::string address;  // The address from the server line. It is not interpreted here, and may be empty.

  friend bool operator==(const Founder&, const Founder&) = default;
};

// The result of a bootstrap. The log's first configuration has these initial members as its voters.
struct Cluster {
  ClusterId id;
  std::vector<Founder> founders;  // Ascending by id.

  friend bool operator==(const Cluster&, const Cluster&) = default;
};

inline constexpr std::size_t founders_max = 254;  // The number of initial members is stored in one byte.
inline constexpr std::size_t founder_address_bytes_max = 1024;

[[nodiscard]] Seats seats_of(const Cluster& cluster);
[[nodiscard]] bool holds(const Seats& seats, const Seat& seat);
[[nodiscard]] const Seat* find_seat(const Seats& seats, NodeId id);

// Encodes the value that Paxos decides: a version, the cluster id, the number of initial members, and each one's id,
// incarnation and address. Integers are big-endian. `cluster` must be within the limits above.
[[nodiscard]] Blob encode_cluster(const Cluster& cluster);
// Fails with ErrorCode::unsupported for an unknown version. Fails with ErrorCode::corrupt if the bytes are malformed,
// the members are not sorted, the cluster id is zero, or a server id is invalid.
[[nodiscard]] Result<Cluster> decode_cluster(ByteView bytes);

[[nodiscard]] std::string describe(Incarnation incarnation);  // 32 hexadecimal digits.
[[nodiscard]] std::string describe(ClusterId id);             // 32 hexadecimal digits.
[[nodiscard]] std::string describe(const Seats& seats);  // "1/3f02 2/9a11": ids and the incarnations' first digits.

}  // namespace quorate::paxos
