#pragma once

// Strongly typed ids and times. Scoped enums can be hashed and compared, but cannot be mixed up or used in arithmetic.

#include <bit>
#include <compare>
#include <cstdint>
#include <utility>

namespace quorate {

enum class Term : std::uint64_t {};
enum class Index : std::uint64_t {};     // A position in the replicated log, counted from 1. 0 means none.
enum class Zxid : std::int64_t {};       // The zxid that clients see: a base plus the Index (design chapter 5).
enum class SessionId : std::int64_t {};  // 0 means none.
enum class NodeId : std::uint64_t {};    // A server; NodeId{} means none. See node_id().
enum class WallTime : std::int64_t {};   // Milliseconds since 1970, from a leader's clock; stamped into entries.
enum class MonoTime : std::int64_t {};   // Microseconds of a monotonic clock, valid only on this server.

constexpr Index next(Index index) {
  return Index{std::to_underlying(index) + 1};
}
constexpr Index previous(Index index) {
  return Index{std::to_underlying(index) - 1};
}
constexpr Term next(Term term) {
  return Term{std::to_underlying(term) + 1};
}
constexpr std::uint64_t raw(Term term) {
  return std::to_underlying(term);
}
constexpr std::uint64_t raw(Index index) {
  return std::to_underlying(index);
}
constexpr std::int64_t raw(Zxid zxid) {
  return std::to_underlying(zxid);
}
constexpr std::int64_t raw(SessionId id) {
  return std::to_underlying(id);
}
constexpr std::int64_t raw(WallTime time) {
  return std::to_underlying(time);
}
constexpr std::int64_t raw(MonoTime time) {
  return std::to_underlying(time);
}

// A server id ("myid") is 0 to 2^63 - 1, as in ZooKeeper. Memory and all formats use 0 for "no server", so server 0 is
// encoded as 2^63, and every other id as itself.
inline constexpr std::uint64_t server_id_max = INT64_MAX;

// The server that has this id, which is at most server_id_max.
constexpr NodeId node_id(std::uint64_t server_id) {
  return NodeId{server_id == 0 ? server_id_max + 1 : server_id};
}
// The id as operators write and read it. It is 0 for server 0 and for none: to test for none, compare with NodeId{}.
constexpr std::uint64_t raw(NodeId id) {
  return std::to_underlying(id) & server_id_max;
}
// The value that files and peer messages hold; NodeId{value} reads it back.
constexpr std::uint64_t encoded(NodeId id) {
  return std::to_underlying(id);
}
constexpr bool is_server(NodeId id) {
  return id != NodeId{} && encoded(id) <= server_id_max + 1;
}

// Servers are ordered by their ids, as server lines are: none, 0, 1, 2, ... Compilers prefer the built-in comparisons
// of an enum to ones derived from <=>, so each is declared.
constexpr std::strong_ordering operator<=>(NodeId a, NodeId b) {
  return std::rotl(encoded(a), 1) <=> std::rotl(encoded(b), 1);
}
constexpr bool operator<(NodeId a, NodeId b) {
  return std::rotl(encoded(a), 1) < std::rotl(encoded(b), 1);
}
constexpr bool operator>(NodeId a, NodeId b) {
  return b < a;
}
constexpr bool operator<=(NodeId a, NodeId b) {
  return !(b < a);
}
constexpr bool operator>=(NodeId a, NodeId b) {
  return !(a < b);
}

// Ids 1 to 254 fit into one byte, and every version reads them. The others are "extended": they have longer encodings
// in files and messages (docs/internals/formats/server-ids.md).
inline constexpr std::uint64_t short_id_max = 254;
constexpr bool is_extended(NodeId id) {
  return encoded(id) > short_id_max;
}

// Returns the microseconds from `earlier` to `later`.
constexpr std::int64_t elapsed_us(MonoTime earlier, MonoTime later) {
  return raw(later) - raw(earlier);
}
constexpr MonoTime after_us(MonoTime start, std::int64_t microseconds) {
  return MonoTime{raw(start) + microseconds};
}
constexpr MonoTime after_ms(MonoTime start, std::int64_t milliseconds) {
  return after_us(start, milliseconds * 1000);
}

}  // namespace quorate
