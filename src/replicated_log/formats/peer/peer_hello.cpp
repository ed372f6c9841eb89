#include "replicated_log/formats/peer/peer_hello.hpp"

#include <algorithm>

#include "replicated_log/formats/packing.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"

namespace quorate::formats {

namespace {

// The mark, checksum and length have the same offsets in every version. New fields are only added at the end.
constexpr std::string_view hello_mark = "QUORPEER";
constexpr std::string_view answer_mark = "QUORHERE";
constexpr std::size_t hello_checksum_at = 8;
constexpr std::size_t hello_checked_from = 16;
constexpr std::size_t length_end = 20;
constexpr std::size_t identity_bytes = 52;  // The fields that both messages share. They start at length_end.
constexpr std::size_t hello_bytes = length_end + identity_bytes + 13;
constexpr std::size_t answer_bytes = length_end + identity_bytes + 1;
constexpr std::size_t origin_bytes = 17;  // An optional trailer of either message.
constexpr std::size_t pin_bytes = 4;      // It may follow the origin.
constexpr std::size_t birth_bytes = 8;    // It may follow the pin.
constexpr unsigned origin_is_bound = 1;
constexpr unsigned origin_is_copy = 2;
constexpr unsigned origin_has_had_leader = 4;

// A handshake with an extended id (0 or above 254) carries this unused version range and placeholder ids. The real
// versions and ids follow the fixed fields.
constexpr VersionRange extended_mark{.lowest = UINT16_MAX, .highest = UINT16_MAX};
constexpr std::size_t extension_bytes = 4 + 8 + 8;

void write_versions(Packer& packer, VersionRange versions) {
  packer.write_fixed32(versions.lowest | (std::uint32_t{versions.highest} << 16));
}

// Returns `id` unless it is extended. In that case, returns a placeholder id that differs from `other`.
std::uint32_t short_form(NodeId id, NodeId other) {
  const std::uint64_t stand_in = other == NodeId{short_id_max} ? short_id_max - 1 : short_id_max;
  return static_cast<std::uint32_t>(is_extended(id) ? stand_in : encoded(id));
}

void write_extension(Packer& packer, VersionRange versions, NodeId sender, NodeId receiver) {
  write_versions(packer, versions);
  packer.write_fixed64(encoded(sender));
  packer.write_fixed64(encoded(receiver));
}

void write_identity(Packer& packer, VersionRange versions, std::uint32_t feature_level, const PeerIdentity& identity,
                    NodeId receiver) {
  write_versions(packer, is_extended(identity.server) || is_extended(receiver) ? extended_mark : versions);
  packer.write_fixed32(feature_level);
  packer.write_fixed64(identity.cluster.high);
  packer.write_fixed64(identity.cluster.low);
  packer.write_fixed32(short_form(identity.server, receiver));
  packer.write_fixed64(identity.incarnation.high);
  packer.write_fixed64(identity.incarnation.low);
  packer.write_fixed64(identity.start);
}

// Returns the number of bytes written.
std::size_t write_trailer(Packer& packer, const Origin& origin, std::uint32_t pinned_level) {
  if (origin == Origin{} && pinned_level == 0) {
    return 0;
  }
  packer.write_fixed64(origin.address);
  packer.write_fixed64(raw(origin.last_index));
  packer.write_byte(static_cast<std::uint8_t>((origin.is_bound ? origin_is_bound : 0U) |
                                              (origin.is_copy ? origin_is_copy : 0U) |
                                              (origin.has_had_leader ? origin_has_had_leader : 0U)));
  if (pinned_level == 0 && origin.birth == 0) {
    return origin_bytes;
  }
  packer.write_fixed32(pinned_level);
  if (origin.birth == 0) {
    return origin_bytes + pin_bytes;
  }
  packer.write_fixed64(origin.birth);
  return origin_bytes + pin_bytes + birth_bytes;
}

Origin read_origin(Unpacker& unpacker, std::size_t bytes_left) {
  if (bytes_left < origin_bytes) {
    return {};
  }
  const std::uint64_t address = unpacker.read_fixed64();
  const Index last_index{unpacker.read_fixed64()};
  const unsigned flags = unpacker.read_byte();
  return {.address = address,
          .last_index = last_index,
          .is_bound = (flags & origin_is_bound) != 0,
          .is_copy = (flags & origin_is_copy) != 0,
          .has_had_leader = (flags & origin_has_had_leader) != 0};
}

void read_trailer(Unpacker& unpacker, Origin& origin, std::uint32_t& pinned_level) {
  const std::size_t bytes = unpacker.remaining();
  origin = read_origin(unpacker, bytes);
  pinned_level = bytes >= origin_bytes + pin_bytes ? unpacker.read_fixed32() : 0;
  origin.birth = bytes >= origin_bytes + pin_bytes + birth_bytes ? unpacker.read_fixed64() : 0;
}

VersionRange read_versions(Unpacker& unpacker) {
  const std::uint32_t both = unpacker.read_fixed32();
  return {.lowest = static_cast<std::uint16_t>(both), .highest = static_cast<std::uint16_t>(both >> 16)};
}

PeerIdentity read_identity(Unpacker& unpacker) {
  PeerIdentity identity;
  identity.cluster.high = unpacker.read_fixed64();
  identity.cluster.low = unpacker.read_fixed64();
  identity.server = NodeId{unpacker.read_fixed32()};
  identity.incarnation.high = unpacker.read_fixed64();
  identity.incarnation.low = unpacker.read_fixed64();
  identity.start = unpacker.read_fixed64();
  return identity;
}

// Returns false if the extension is truncated, or if an extended id appears without the extension.
bool read_extension(Unpacker& unpacker, VersionRange& versions, NodeId& sender, NodeId& receiver) {
  if (versions != extended_mark) {
    return !is_extended(sender) && !is_extended(receiver);
  }
  versions = read_versions(unpacker);
  sender = NodeId{unpacker.read_fixed64()};
  receiver = NodeId{unpacker.read_fixed64()};
  return unpacker.ok();
}

bool is_possible_hello(VersionRange versions, const PeerIdentity& identity) {
  return versions.lowest >= 1 && versions.lowest <= versions.highest && is_server(identity.server) &&
         identity.incarnation != paxos::Incarnation{} && identity.start >= 1;
}

bool is_possible_hello(const Hello& hello) {
  const bool has_lane = hello.lane >= Lane::founding && hello.lane <= Lane::bulk;
  // Only the bootstrap lane is open to a server without a cluster.
  const bool fits = hello.lane == Lane::founding || hello.sender.cluster != paxos::ClusterId{};
  return is_possible_hello(hello.versions, hello.sender) && is_server(hello.receiver) &&
         hello.receiver != hello.sender.server && has_lane && fits && hello.connection >= 1;
}

void finish(std::string& out, std::size_t start) {
  const std::size_t bytes = out.size() - start;
  put_little(out.data() + start + hello_checked_from, static_cast<std::uint32_t>(bytes));
  put_little(out.data() + start + hello_checksum_at, checksum(ByteView(out).substr(start + hello_checked_from)));
}

std::unexpected<Error> corrupt_hello(const char* what) {
  return failure(ErrorCode::corrupt, std::string("peer connection: ") + what);
}

// Verifies the handshake message at the start of `bytes` and returns its length, or nothing if it is incomplete.
Result<std::optional<std::size_t>> whole_bytes(ByteView bytes, std::string_view mark, std::size_t bytes_min) {
  const std::size_t marked = std::min(bytes.size(), mark.size());
  if (bytes.substr(0, marked) != mark.substr(0, marked)) {
    return corrupt_hello("the remote side is not a Quorate server");
  }
  if (bytes.size() < length_end) {
    return std::nullopt;
  }
  const std::size_t length = get_little<std::uint32_t>(bytes.data() + hello_checked_from);
  if (length < bytes_min || length > hello_bytes_max) {
    return corrupt_hello("invalid handshake length");
  }
  if (bytes.size() < length) {
    return std::nullopt;
  }
  if (checksum(bytes.substr(hello_checked_from, length - hello_checked_from)) !=
      get_little<std::uint64_t>(bytes.data() + hello_checksum_at)) {
    return corrupt_hello("the handshake's checksum does not match");
  }
  return length;
}

}  // namespace

std::string_view name_of(Lane lane) {
  switch (lane) {
    case Lane::founding:
      return "founding";
    case Lane::control:
      return "control";
    case Lane::bulk:
      return "bulk";
  }
  fail("a lane is one of the three");
}

std::string_view describe(Verdict verdict) {
  switch (verdict) {
    case Verdict::welcome:
      return "accepted";
    case Verdict::version:
      return "the servers have no peer protocol version in common: upgrade one release at a time";
    case Verdict::feature_level:
      return "one server is too old to read the data of the other's cluster: upgrade it";
    case Verdict::wrong_receiver:
      return "another server id answers at this address: compare the server lines and the myid files";
    case Verdict::foreign_cluster:
      return "the servers belong to different clusters";
    case Verdict::no_cluster:
      return "one of the servers has not joined a cluster yet";
    case Verdict::removed:
      return "the cluster has removed this data directory: check that the right volume is mounted";
    case Verdict::incarnation:
      return "another data directory is connected under the same server id: compare the myid files";
    case Verdict::outdated:
      return "a newer start or connection of this server has been seen";
    case Verdict::busy:
      return "too many connections are open";
    case Verdict::contested:
      return "an earlier start of this server is still connected";
    case Verdict::copy:
      return "it runs on a copy of a member's data directory, and can join only as a new incarnation";
    case Verdict::superseded:
      return "this data directory was moved, and the member has run on the new one since: check dataDir and its mount";
    case Verdict::wanted_anew:
      return "the cluster has removed this data directory and expects the server to set it aside and rejoin";
  }
  return "unknown reason from a newer version";
}

std::string describe_incompatible(NodeId server, VersionRange versions) {
  return "server " + std::to_string(raw(server)) +
         (versions.highest < known_versions.lowest
              ? " runs Quorate 0.6.0 or earlier, which cannot run beside this release. Either stop all servers and "
                "start them all on this release, or upgrade one server at a time to 0.7.0 first"
              : " runs a later release that cannot run beside this one. Follow the upgrade steps of that release");
}

std::uint64_t address_digest(std::string_view host, std::uint16_t port) {
  return std::max<std::uint64_t>(checksum(std::string(host) + ":" + std::to_string(port)), 1);
}

std::optional<std::uint16_t> common_version(VersionRange a, VersionRange b) {
  const std::uint16_t version = std::min(a.highest, b.highest);
  return version >= std::max(a.lowest, b.lowest) ? std::optional(version) : std::nullopt;
}

std::string describe(const PeerIdentity& identity) {
  return "server " + std::to_string(raw(identity.server)) + " (cluster " +
         (identity.cluster == paxos::ClusterId{} ? "none" : paxos::describe(identity.cluster)) + ", data directory " +
         paxos::describe(identity.incarnation) + ", start " + std::to_string(identity.start) + ")";
}

void encode_hello(std::string& out, const Hello& hello) {
  ensure(is_possible_hello(hello), "only a valid hello is encoded");
  const std::size_t start = out.size();
  out.append(hello_mark);
  Packer packer(out);
  packer.write_fixed64(0);
  packer.write_fixed32(0);
  write_identity(packer, hello.versions, hello.feature_level, hello.sender, hello.receiver);
  packer.write_fixed32(short_form(hello.receiver, NodeId{short_form(hello.sender.server, hello.receiver)}));
  packer.write_byte(static_cast<std::uint8_t>(hello.lane));
  packer.write_fixed64(hello.connection);
  const bool has_extension = is_extended(hello.sender.server) || is_extended(hello.receiver);
  if (has_extension) {
    write_extension(packer, hello.versions, hello.sender.server, hello.receiver);
  }
  const std::size_t optional_bytes = write_trailer(packer, hello.origin, hello.pinned_level);
  finish(out, start);
  ensure(out.size() - start == hello_bytes + (has_extension ? extension_bytes : 0) + optional_bytes,
         "a hello has the expected length");
}

void encode_hello_answer(std::string& out, const HelloAnswer& answer) {
  ensure(is_possible_hello(answer.versions, answer.sender), "only a valid answer is encoded");
  const std::size_t start = out.size();
  out.append(answer_mark);
  Packer packer(out);
  packer.write_fixed64(0);
  packer.write_fixed32(0);
  write_identity(packer, answer.versions, answer.feature_level, answer.sender, NodeId{});
  packer.write_byte(static_cast<std::uint8_t>(answer.verdict));
  const bool has_extension = is_extended(answer.sender.server);
  if (has_extension) {
    write_extension(packer, answer.versions, answer.sender.server, NodeId{});
  }
  const std::size_t optional_bytes = write_trailer(packer, answer.origin, answer.pinned_level);
  finish(out, start);
  ensure(out.size() - start == answer_bytes + (has_extension ? extension_bytes : 0) + optional_bytes,
         "an answer has the expected length");
}

Result<std::optional<Greeting<Hello>>> decode_hello(ByteView bytes) {
  const Result<std::optional<std::size_t>> length = whole_bytes(bytes, hello_mark, hello_bytes);
  if (!length || !*length) {
    return length ? Result<std::optional<Greeting<Hello>>>(std::nullopt) : std::unexpected(length.error());
  }
  Unpacker unpacker(bytes.substr(length_end, **length - length_end));
  Hello hello;
  hello.versions = read_versions(unpacker);
  hello.feature_level = unpacker.read_fixed32();
  hello.sender = read_identity(unpacker);
  hello.receiver = NodeId{unpacker.read_fixed32()};
  hello.lane = static_cast<Lane>(unpacker.read_byte());
  hello.connection = unpacker.read_fixed64();
  const bool has_ids = read_extension(unpacker, hello.versions, hello.sender.server, hello.receiver);
  read_trailer(unpacker, hello.origin, hello.pinned_level);
  if (!has_ids || !is_possible_hello(hello)) {
    return corrupt_hello("inconsistent handshake request");
  }
  return Greeting<Hello>{.value = hello, .bytes = **length};
}

Result<std::optional<Greeting<HelloAnswer>>> decode_hello_answer(ByteView bytes) {
  const Result<std::optional<std::size_t>> length = whole_bytes(bytes, answer_mark, answer_bytes);
  if (!length || !*length) {
    return length ? Result<std::optional<Greeting<HelloAnswer>>>(std::nullopt) : std::unexpected(length.error());
  }
  Unpacker unpacker(bytes.substr(length_end, **length - length_end));
  HelloAnswer answer;
  answer.versions = read_versions(unpacker);
  answer.feature_level = unpacker.read_fixed32();
  answer.sender = read_identity(unpacker);
  answer.verdict = static_cast<Verdict>(unpacker.read_byte());
  NodeId no_receiver{};
  const bool has_ids = read_extension(unpacker, answer.versions, answer.sender.server, no_receiver);
  read_trailer(unpacker, answer.origin, answer.pinned_level);
  if (!has_ids || !is_possible_hello(answer.versions, answer.sender)) {
    return corrupt_hello("inconsistent handshake response");
  }
  return Greeting<HelloAnswer>{.value = answer, .bytes = **length};
}

}  // namespace quorate::formats
