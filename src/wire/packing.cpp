#include "wire/packing.hpp"

#include <array>
#include <string_view>

namespace quorate::wire {

void Packer::write_fixed32(std::uint32_t value) {
  append_filled(out_, sizeof value, [value](char* at) { put_little(at, value); });
}

void Packer::write_fixed64(std::uint64_t value) {
  append_filled(out_, sizeof value, [value](char* at) { put_little(at, value); });
}

void Packer::write_varint(std::uint64_t value) {
  std::array<char, varint_bytes_max> bytes;
  const char* const end = put_varint(bytes.data(), value);
  out_.append(bytes.data(), static_cast<std::size_t>(end - bytes.data()));
}

[[gnu::flatten]] void Packer::write_sized(ByteView bytes) {
  append_filled(out_, varint_bytes(bytes.size()) + bytes.size(),
                [bytes](char* at) { put_bytes(put_varint(at, bytes.size()), bytes); });
}

void Packer::write_nullable(ByteView bytes) {
  if (is_null(bytes)) {
    write_varint(0);
    return;
  }
  write_varint(std::uint64_t{bytes.size()} + 1);
  out_.append(bytes);
}

std::uint32_t Unpacker::read_fixed32() {
  const ByteView part = read_raw(sizeof(std::uint32_t));
  return ok_ ? get_little<std::uint32_t>(part.data()) : 0;
}

ByteView Unpacker::read_nullable() {
  const std::uint64_t length = read_varint_up_to(std::uint64_t{remaining()} + 1);
  if (!ok_ || length == 0) {
    return null_bytes;
  }
  return read_raw(length - 1);
}

void pack_scheme(Packer& packer, std::string_view scheme) {
  const std::uint8_t code = scheme_code(scheme);
  packer.write_byte(code);
  if (code == 0) {
    packer.write_sized(scheme);
  }
}

void read_no_extensions(Unpacker& unpacker, const char* what) {
  if (!unpacker.ok() || unpacker.remaining() == 0) {
    return;
  }
  unpacker.read_varint();
  unpacker.read_sized();
  unpacker.fail_unknown(what);
}

std::unexpected<Error> newer_than_known(std::string_view format, std::string_view what) {
  return failure(ErrorCode::unsupported, std::string(format) + ": " + std::string(what) +
                                             " is not known to this version of quorate; a newer one wrote it");
}

std::unexpected<Error> undecodable(const Unpacker& unpacker, std::string_view format, std::string_view what) {
  if (unpacker.unknown() != nullptr) {
    return newer_than_known(format, unpacker.unknown());
  }
  return failure(ErrorCode::corrupt, std::string(format) + ": " + std::string(what) + " does not decode");
}

void pack_switches(Packer& packer, const tree::Switches& switches) {
  packer.write_varint((switches.skip_acl ? 1U : 0U) | (switches.enforce_quota ? 2U : 0U) |
                      (switches.extended_types ? 4U : 0U) | (switches.reconfig_enabled ? 8U : 0U) |
                      (switches.leases ? 16U : 0U) | (switches.has_ff_sessions ? 32U : 0U));
}

tree::Switches unpack_switches(Unpacker& unpacker) {
  constexpr std::uint64_t known_bits = 63;
  const std::uint64_t bits = unpacker.read_varint();
  if ((bits & ~known_bits) != 0) {
    unpacker.fail_unknown("a switch");
    return {};
  }
  return {.skip_acl = (bits & 1) != 0,
          .enforce_quota = (bits & 2) != 0,
          .extended_types = (bits & 4) != 0,
          .reconfig_enabled = (bits & 8) != 0,
          .leases = (bits & 16) != 0,
          .has_ff_sessions = (bits & 32) != 0};
}

}  // namespace quorate::wire
