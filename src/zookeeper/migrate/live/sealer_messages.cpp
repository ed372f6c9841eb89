#include "zookeeper/migrate/live/sealer_messages.hpp"

#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "support/base/limits.hpp"

namespace quorate::migrate {
namespace {

constexpr std::uint8_t order_version = 1;
constexpr std::uint8_t report_version = 2;
constexpr std::size_t forwarded_address_bytes_max = 64;
constexpr std::size_t sealer_text_bytes_max = 1000;

template <class Enum>
Enum read_enum(formats::Unpacker& unpacker, Enum last) {
  return static_cast<Enum>(unpacker.read_varint_up_to(std::to_underlying(last)));
}

// This function and the next encode and decode the fields of SealerReport, starting at `aftermath`.
void write_server_state(formats::Packer& packer, const SealerReport& report) {
  packer.write_byte(std::to_underlying(report.aftermath));
  packer.write_fixed32(report.position.epoch);
  packer.write_zigzag(report.position.zxid);
  packer.write_varint(report.position.transactions_ahead);
  packer.write_varint(report.position.bytes_ahead);
  packer.write_sized(ByteView(report.server_lines).substr(0, wire::migration_text_bytes_max));
  packer.write_byte(report.forwarding ? 1 : 0);
  if (report.forwarding) {
    packer.write_sized(ByteView(report.forwarding->trouble).substr(0, sealer_text_bytes_max));
    packer.write_varint(report.forwarding->connections);
    packer.write_varint(report.forwarding->hosts.size());
    for (const Forwarding::Host& host : report.forwarding->hosts) {
      packer.write_sized(host.address);
      packer.write_varint(host.connections);
    }
  }
}

void read_server_state(formats::Unpacker& unpacker, SealerReport& report) {
  constexpr std::uint64_t ahead_max = UINT32_MAX;
  report.aftermath = read_enum(unpacker, SealerReport::Aftermath::down);
  report.position = {.epoch = unpacker.read_fixed32(),
                     .zxid = unpacker.read_zigzag(),
                     .transactions_ahead = unpacker.read_varint_up_to(ahead_max),
                     .bytes_ahead = unpacker.read_varint_up_to(ahead_max)};
  report.server_lines = unpacker.read_raw(unpacker.read_varint_up_to(wire::migration_text_bytes_max));
  if (unpacker.read_varint_up_to(1) == 1) {
    Forwarding& forwarding = report.forwarding.emplace();
    forwarding.trouble = unpacker.read_raw(unpacker.read_varint_up_to(sealer_text_bytes_max));
    forwarding.connections = unpacker.read_varint();
    for (std::uint64_t left = unpacker.read_varint_up_to(forwarded_hosts_max); left > 0; --left) {
      const ByteView address = unpacker.read_raw(unpacker.read_varint_up_to(forwarded_address_bytes_max));
      forwarding.hosts.push_back({.address = std::string(address), .connections = unpacker.read_varint()});
    }
  }
}

}  // namespace

std::string encode_report(const SealerReport& report) {
  std::string bytes;
  formats::Packer packer(bytes);
  packer.write_byte(report_version);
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
  write_server_state(packer, report);
  return bytes;
}

std::optional<SealerReport> decode_report(ByteView bytes) {
  formats::Unpacker unpacker(bytes);
  const std::uint8_t version = unpacker.read_byte();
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
  read_server_state(unpacker, report);
  return version == report_version && unpacker.finished() ? std::optional(std::move(report)) : std::nullopt;
}

std::string encode_order(const SealerOrder& order) {
  std::string bytes;
  formats::Packer packer(bytes);
  packer.write_byte(order_version);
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
  formats::Unpacker unpacker(bytes);
  const bool is_known = unpacker.read_byte() == order_version;
  SealerOrder order{.cluster_id = std::string(unpacker.read_sized()),
                    .phase = read_enum(unpacker, wire::MigrationPhase::done),
                    .attempt = unpacker.read_varint(),
                    .action = read_enum(unpacker, SealerOrder::Action::stop),
                    .zxid = unpacker.read_zigzag(),
                    .anchor = {.zxid = unpacker.read_zigzag(), .time = unpacker.read_zigzag()},
                    .tail_received = unpacker.read_varint()};
  // The cluster id is written into the seal file as one word, so its characters are restricted.
  const bool has_id = !order.cluster_id.empty() && order.cluster_id.size() <= 64 &&
                      order.cluster_id.find_first_not_of("0123456789abcdef-") == std::string::npos;
  return is_known && has_id && unpacker.finished() ? std::optional(std::move(order)) : std::nullopt;
}

}  // namespace quorate::migrate
