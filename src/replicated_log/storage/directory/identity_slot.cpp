#include "replicated_log/storage/directory/identity_slot.hpp"

#include <fmt/format.h>
#include <string_view>

#include "replicated_log/formats/packing.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"

namespace quorate::storage {

namespace {

constexpr std::string_view slot_magic = "QUORATID";
constexpr std::uint32_t slot_version = 1;
// The version for an extended server id, which is stored after the other fields.
constexpr std::uint32_t extended_slot_version = 2;
constexpr std::size_t slot_content_bytes = 8 + 4 + 8 + 8 + 8 + 4 + 8 + 8 + 8 + 8;

// Returns the value that follows a slot's checksum if the server is in doubt. Older releases write zeros there
// and ignore the field, so it needed no new format version.
std::uint64_t doubt_mark(std::uint64_t slot_checksum) {
  return ~slot_checksum;
}

constexpr std::size_t mark_at = 112;
constexpr std::size_t slot_mark_bytes = 15 * sizeof(std::uint64_t);
constexpr std::uint64_t flag_final = 1;
constexpr std::uint64_t flag_loss = 2;
// The server is in doubt. doubt_mark() cannot show that alone, because it is also written for a loss, so that earlier
// releases see it.
constexpr std::uint64_t flag_doubt = 4;
constexpr std::uint64_t flag_current = 8;
constexpr std::uint64_t flag_unread = 16;
constexpr std::size_t unread_at = mark_at + slot_mark_bytes;

// The creation time has a checksum of its own, because older releases would reject a slot whose first checksum covered
// it. Those releases write zeros here.
constexpr std::size_t birth_at = 88;
constexpr std::size_t birth_checksum_at = unread_at + 8 * sizeof(std::uint64_t);

std::uint64_t birth_checksum(ByteView slot, std::uint64_t slot_checksum) {
  return checksum(slot.substr(birth_at, sizeof(std::uint64_t)), slot_checksum);
}

void encode_unread(std::string& out, const UnreadEnd& unread, std::uint64_t slot_checksum) {
  formats::Packer packer{out};
  for (const std::uint64_t number : {unread.segment, unread.mark.end, unread.mark.generation}) {
    packer.write_fixed64(number);
  }
  for (const raft::LogId id : {unread.mark.last, unread.other_ceiling}) {
    packer.write_fixed64(raw(id.term));
    packer.write_fixed64(raw(id.index));
  }
  packer.write_fixed64(checksum(ByteView(out).substr(unread_at), slot_checksum));
}

bool decode_unread(ByteView bytes, std::uint64_t slot_checksum, UnreadEnd& unread) {
  formats::Unpacker unpacker{bytes};
  for (std::uint64_t* const number : {&unread.segment, &unread.mark.end, &unread.mark.generation}) {
    *number = unpacker.read_fixed64();
  }
  for (raft::LogId* const id : {&unread.mark.last, &unread.other_ceiling}) {
    id->term = Term{unpacker.read_fixed64()};
    id->index = Index{unpacker.read_fixed64()};
  }
  const ByteView covered = bytes.substr(0, unpacker.position());
  return unpacker.read_fixed64() == checksum(covered, slot_checksum);
}

void encode_mark(std::string& out, const IdentitySlot& slot, std::uint64_t slot_checksum) {
  const LogMark& mark = *slot.mark;
  const StoredLoss loss = slot.loss.value_or(StoredLoss{});
  formats::Packer packer{out};
  packer.write_fixed64((mark.is_final ? flag_final : 0) | (slot.loss ? flag_loss : 0) |
                       (slot.is_in_doubt ? flag_doubt : 0) | (mark.is_current ? flag_current : 0) |
                       (loss.unread ? flag_unread : 0));
  packer.write_fixed64(raw(mark.hard_state.term));
  packer.write_fixed64(encoded(mark.hard_state.vote));
  for (const std::uint64_t number : {mark.end, mark.generation, loss.first_segment}) {
    packer.write_fixed64(number);
  }
  for (const raft::LogId id : {mark.last, mark.configuration, loss.ceiling, loss.configuration}) {
    packer.write_fixed64(raw(id.term));
    packer.write_fixed64(raw(id.index));
  }
  packer.write_fixed64(checksum(ByteView(out).substr(mark_at), slot_checksum));
  ensure(out.size() == mark_at + slot_mark_bytes, "the mark's fields have fixed widths");
  if (loss.unread) {
    encode_unread(out, *loss.unread, slot_checksum);
  }
}

// Returns false if the mark is damaged. Releases before 0.3.0 write zeros instead of a mark, which is valid.
bool decode_mark(ByteView bytes, std::uint64_t slot_checksum, IdentitySlot& slot) {
  if (bytes.substr(0, slot_mark_bytes).find_first_not_of('\0') == ByteView::npos) {
    return true;
  }
  formats::Unpacker unpacker{bytes};
  LogMark mark;
  StoredLoss loss;
  const std::uint64_t flags = unpacker.read_fixed64();
  mark.hard_state.term = Term{unpacker.read_fixed64()};
  mark.hard_state.vote = NodeId{unpacker.read_fixed64()};
  for (std::uint64_t* const number : {&mark.end, &mark.generation, &loss.first_segment}) {
    *number = unpacker.read_fixed64();
  }
  for (raft::LogId* const id : {&mark.last, &mark.configuration, &loss.ceiling, &loss.configuration}) {
    id->term = Term{unpacker.read_fixed64()};
    id->index = Index{unpacker.read_fixed64()};
  }
  mark.is_final = (flags & flag_final) != 0;
  mark.is_current = (flags & flag_current) != 0;
  if ((flags & flag_unread) != 0 &&
      !decode_unread(bytes.substr(slot_mark_bytes), slot_checksum, loss.unread.emplace())) {
    return false;
  }
  slot.mark = mark;
  slot.loss = (flags & flag_loss) != 0 ? std::optional(loss) : std::nullopt;
  slot.is_in_doubt = (flags & flag_doubt) != 0;
  const ByteView covered = bytes.substr(0, unpacker.position());
  return unpacker.read_fixed64() == checksum(covered, slot_checksum);
}

}  // namespace

std::string encode_slot(const IdentitySlot& slot) {
  std::string out;
  formats::Packer packer{out};
  packer.write_raw(slot_magic);
  packer.write_fixed32(is_extended(slot.identity.node) ? extended_slot_version : slot_version);
  packer.write_fixed64(slot.number);
  packer.write_fixed64(slot.identity.cluster_high);
  packer.write_fixed64(slot.identity.cluster_low);
  packer.write_fixed32(static_cast<std::uint32_t>(encoded(slot.identity.node)));
  packer.write_fixed64(slot.identity.incarnation_high);
  packer.write_fixed64(slot.identity.incarnation_low);
  packer.write_fixed64(slot.identity.starts);
  packer.write_fixed64(slot.newest_segment);
  ensure(out.size() == slot_content_bytes, "the slot's fields have fixed widths");
  const std::uint64_t check = checksum(out);
  packer.write_fixed64(check);
  packer.write_fixed64(slot.is_in_doubt || slot.loss ? doubt_mark(check) : 0);
  packer.write_fixed64(slot.birth);
  if (is_extended(slot.identity.node)) {
    packer.write_fixed64(encoded(slot.identity.node));
    packer.write_fixed64(checksum(ByteView(out).substr(out.size() - 8), check));
  }
  if (slot.mark) {
    out.resize(mark_at);
    encode_mark(out, slot, check);
  }
  out.resize(birth_checksum_at);
  packer.write_fixed64(birth_checksum(out, check));
  out.resize(slot_bytes);
  return out;
}

Result<std::optional<IdentitySlot>> decode_slot(ByteView bytes, const std::string& path) {
  if (bytes.size() < slot_bytes) {
    return std::optional<IdentitySlot>{};
  }
  formats::Unpacker unpacker{bytes};
  const ByteView magic = unpacker.read_raw(slot_magic.size());
  const std::uint32_t version = unpacker.read_fixed32();
  IdentitySlot slot;
  slot.number = unpacker.read_fixed64();
  slot.identity.cluster_high = unpacker.read_fixed64();
  slot.identity.cluster_low = unpacker.read_fixed64();
  slot.identity.node = NodeId{unpacker.read_fixed32()};
  slot.identity.incarnation_high = unpacker.read_fixed64();
  slot.identity.incarnation_low = unpacker.read_fixed64();
  slot.identity.starts = unpacker.read_fixed64();
  slot.newest_segment = unpacker.read_fixed64();
  const std::uint64_t stored = unpacker.read_fixed64();
  const std::uint64_t mark = unpacker.read_fixed64();
  slot.is_in_doubt = mark != 0;
  slot.birth = unpacker.read_fixed64();
  // A damaged creation time would make the directory pass for a copy, which waits for all other voters.
  const std::uint64_t birth_check = formats::Unpacker(bytes.substr(birth_checksum_at)).read_fixed64();
  const bool is_birth_whole = birth_check == 0 || birth_check == birth_checksum(bytes, stored);
  const bool is_whole = stored == checksum(bytes.substr(0, slot_content_bytes)) &&
                        (mark == 0 || mark == doubt_mark(stored)) && is_birth_whole;
  if (magic != slot_magic || !is_whole) {
    return std::optional<IdentitySlot>{};
  }
  if (version == extended_slot_version) {
    const ByteView id = unpacker.read_raw(8);
    if (unpacker.read_fixed64() != checksum(id, stored) || !unpacker.ok()) {
      return std::optional<IdentitySlot>{};
    }
    slot.identity.node = NodeId{formats::Unpacker(id).read_fixed64()};
  }
  if (version > extended_slot_version) {
    return failure(ErrorCode::unsupported,
                   fmt::format("{} has format version {}, but this release supports up to {}: use a newer quorate",
                               path, version, extended_slot_version));
  }
  return decode_mark(bytes.substr(mark_at), stored, slot) ? std::optional(slot) : std::nullopt;
}

raft::HardState later_of(const raft::HardState& a, const raft::HardState& b) {
  return b.term > a.term || (b.term == a.term && a.vote == NodeId{}) ? b : a;
}

}  // namespace quorate::storage
