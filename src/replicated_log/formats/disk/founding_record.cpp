#include "replicated_log/formats/disk/founding_record.hpp"

#include <optional>
#include <string_view>
#include <utility>

#include "replicated_log/formats/peer/founding_payload.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"

namespace quorate::formats {
namespace {

constexpr std::string_view founding_magic = "QUORATFD";
constexpr std::uint32_t first_version = 1;
// This version is written only during a restore, so that older releases can still read a member's directory.
constexpr std::uint32_t restore_version = 2;
constexpr std::size_t seat_bytes_min = 1 + 8 + 8;

void pack_ballot(Packer& packer, const paxos::Ballot& ballot) {
  packer.write_varint(ballot.counter);
  packer.write_varint(encoded(ballot.proposer));
}

paxos::Ballot unpack_ballot(Unpacker& unpacker) {
  paxos::Ballot ballot;
  ballot.counter = unpacker.read_varint();
  ballot.proposer = NodeId{unpacker.read_varint()};
  return ballot;
}

// A Paxos value is never empty, so an empty string can encode a missing value.
void pack_value(Packer& packer, const std::optional<Blob>& value) {
  ensure(!value || value->size() > 0, "a Paxos value is not empty");
  packer.write_sized(value ? value->view() : ByteView{});
}

std::optional<Blob> unpack_value(Unpacker& unpacker) {
  const ByteView bytes = unpacker.read_sized();
  return bytes.empty() ? std::nullopt : std::optional(Blob::copy(bytes));
}

Result<paxos::FoundingState> decode_content(ByteView content, std::uint32_t version) {
  Unpacker unpacker(content);
  paxos::FoundingState state;
  const std::size_t seats = unpacker.read_count(seat_bytes_min);
  for (std::size_t position = 0; position < seats && unpacker.ok(); ++position) {
    paxos::Seat seat;
    seat.id = NodeId{unpacker.read_varint()};
    seat.incarnation.high = unpacker.read_fixed64();
    seat.incarnation.low = unpacker.read_fixed64();
    state.enrolled.push_back(seat);
  }
  paxos::Ballot accepted;
  state.decree = unpack_decree(unpacker, accepted);
  const ByteView cluster = unpacker.read_sized();
  const std::optional<paxos::RestoreState> restore =
      version == restore_version ? decode_restore_state(unpacker.read_sized()) : paxos::RestoreState{};
  if (!unpacker.finished() || !restore) {
    return failure(ErrorCode::corrupt, "the bootstrap record does not decode");
  }
  state.restore = *restore;
  if (!cluster.empty()) {
    Result<paxos::Cluster> decoded = paxos::decode_cluster(cluster);
    if (!decoded) {
      return std::unexpected(decoded.error());
    }
    state.cluster = std::move(*decoded);
  }
  return state;
}

}  // namespace

void pack_decree(Packer& packer, const paxos::Durable& decree) {
  packer.write_varint(decree.counter);
  pack_ballot(packer, decree.promised);
  pack_ballot(packer, decree.accepted ? decree.accepted->ballot : paxos::Ballot{});
  pack_value(packer, decree.accepted ? std::optional(decree.accepted->value) : std::nullopt);
  pack_value(packer, decree.chosen);
}

paxos::Durable unpack_decree(Unpacker& unpacker, paxos::Ballot& accepted) {
  paxos::Durable decree;
  decree.counter = unpacker.read_varint();
  decree.promised = unpack_ballot(unpacker);
  accepted = unpack_ballot(unpacker);
  if (std::optional<Blob> value = unpack_value(unpacker)) {
    decree.accepted = paxos::Proposal{.ballot = accepted, .value = std::move(*value)};
  }
  decree.chosen = unpack_value(unpacker);
  return decree;
}

void encode_founding_record(std::string& out, const paxos::FoundingState& state) {
  std::string content;
  Packer packer(content);
  packer.write_varint(state.enrolled.size());
  for (const paxos::Seat& seat : state.enrolled) {
    packer.write_varint(encoded(seat.id));
    packer.write_fixed64(seat.incarnation.high);
    packer.write_fixed64(seat.incarnation.low);
  }
  pack_decree(packer, state.decree);
  packer.write_sized(state.cluster ? paxos::encode_cluster(*state.cluster).view() : ByteView{});
  const bool is_restoring = state.restore != paxos::RestoreState{};
  if (is_restoring) {
    std::string restore;
    encode_restore_state(restore, state.restore);
    packer.write_sized(restore);
  }
  const std::size_t start = out.size();
  Packer record(out);
  record.write_raw(founding_magic);
  record.write_fixed32(is_restoring ? restore_version : first_version);
  record.write_fixed32(static_cast<std::uint32_t>(content.size()));
  record.write_raw(content);
  record.write_fixed64(checksum(ByteView(out).substr(start)));
  ensure(out.size() - start <= founding_record_bytes_max, "the bootstrap record is within its size limit");
}

Result<paxos::FoundingState> decode_founding_record(ByteView bytes) {
  Unpacker unpacker(bytes);
  const ByteView mark = unpacker.read_raw(founding_magic.size());
  const std::uint32_t written = unpacker.read_fixed32();
  const ByteView content = unpacker.read_raw(unpacker.read_fixed32());
  const std::size_t covered = unpacker.position();
  if (unpacker.read_fixed64() != checksum(bytes.substr(0, covered)) || !unpacker.finished() || mark != founding_magic) {
    return failure(ErrorCode::corrupt, "the bootstrap record is damaged");
  }
  // The version is checked after the checksum, because damage could look like a newer version. Every version has the
  // checksum in the same place.
  if (written > restore_version) {
    return newer_than_known("founding", "version " + std::to_string(written));
  }
  return decode_content(content, written);
}

}  // namespace quorate::formats
