#include "migrate/live/sealer_messages.hpp"

#include <utility>

#include "base/limits.hpp"
#include "wire/packing.hpp"

namespace quorate::migrate {
namespace {

constexpr std::uint8_t sealer_protocol_version = 1;
constexpr std::size_t sealer_text_bytes_max = 1000;

template <class Enum>
Enum read_enum(wire::Unpacker& unpacker, Enum last) {
  return static_cast<Enum>(unpacker.read_varint_up_to(std::to_underlying(last)));
}

}  // namespace

std::string encode_report(const SealerReport& report) {
  std::string bytes;
  wire::Packer packer(bytes);
  packer.write_byte(sealer_protocol_version);
  packer.write_varint(report.server);
  packer.write_fixed64(report.instance);
  packer.write_varint(report.voters.size());
  for (const std::uint64_t voter : report.voters) {
    packer.write_varint(voter);
  }
  packer.write_byte(report.needs_all_voters ? 1 : 0);
  packer.write_byte(std::to_underlying(report.stage));
  packer.write_varint(report.attempt);
  packer.write_sized(ByteView(report.trouble).substr(0, sealer_text_bytes_max));
  packer.write_byte(report.is_urgent ? 1 : 0);
  packer.write_fixed32(report.remains.current_epoch);
  packer.write_fixed32(report.remains.accepted_epoch);
  packer.write_zigzag(report.remains.snapshot_zxid);
  packer.write_varint(report.tail_offset);
  packer.write_varint(report.tail_bytes);
  packer.write_sized(report.remains.tail);
  return bytes;
}

std::optional<SealerReport> decode_report(ByteView bytes) {
  wire::Unpacker unpacker(bytes);
  const bool is_known = unpacker.read_byte() == sealer_protocol_version;
  SealerReport report{.server = unpacker.read_varint(), .instance = unpacker.read_fixed64()};
  for (std::uint64_t left = unpacker.read_varint_up_to(limits::servers_max); left > 0; --left) {
    report.voters.push_back(unpacker.read_varint());
  }
  report.needs_all_voters = unpacker.read_varint_up_to(1) == 1;
  report.stage = read_enum(unpacker, SealerReport::Stage::broken);
  report.attempt = unpacker.read_varint();
  report.trouble = unpacker.read_raw(unpacker.read_varint_up_to(sealer_text_bytes_max));
  report.is_urgent = unpacker.read_varint_up_to(1) == 1;
  report.remains.current_epoch = unpacker.read_fixed32();
  report.remains.accepted_epoch = unpacker.read_fixed32();
  report.remains.snapshot_zxid = unpacker.read_zigzag();
  report.tail_offset = unpacker.read_varint();
  report.tail_bytes = unpacker.read_varint_up_to(tail_bytes_max);
  report.remains.tail = unpacker.read_raw(unpacker.read_varint_up_to(tail_piece_bytes_max));
  return is_known && unpacker.finished() ? std::optional(std::move(report)) : std::nullopt;
}

std::string encode_order(const SealerOrder& order) {
  std::string bytes;
  wire::Packer packer(bytes);
  packer.write_byte(sealer_protocol_version);
  packer.write_sized(order.cluster_id);
  packer.write_byte(std::to_underlying(order.phase));
  packer.write_varint(order.attempt);
  packer.write_byte(std::to_underlying(order.action));
  packer.write_zigzag(order.zxid);
  packer.write_zigzag(order.anchor.zxid);
  packer.write_zigzag(order.anchor.time);
  packer.write_varint(order.tail_received);
  return bytes;
}

std::optional<SealerOrder> decode_order(ByteView bytes) {
  wire::Unpacker unpacker(bytes);
  const bool is_known = unpacker.read_byte() == sealer_protocol_version;
  SealerOrder order{.cluster_id = std::string(unpacker.read_sized()),
                    .phase = read_enum(unpacker, wire::MigrationPhase::done),
                    .attempt = unpacker.read_varint(),
                    .action = read_enum(unpacker, SealerOrder::Action::stop),
                    .zxid = unpacker.read_zigzag(),
                    .anchor = {.zxid = unpacker.read_zigzag(), .time = unpacker.read_zigzag()},
                    .tail_received = unpacker.read_varint()};
  // The id goes into the seal, which is one line of words.
  const bool has_id = !order.cluster_id.empty() && order.cluster_id.size() <= 64 &&
                      order.cluster_id.find_first_not_of("0123456789abcdef-") == std::string::npos;
  return is_known && has_id && unpacker.finished() ? std::optional(std::move(order)) : std::nullopt;
}

}  // namespace quorate::migrate
