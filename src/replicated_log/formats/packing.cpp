#include "replicated_log/formats/packing.hpp"

#include <array>
#include <string_view>

namespace quorate::formats {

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

void read_no_extensions(Unpacker& unpacker, const char* what) {
  if (!unpacker.ok() || unpacker.remaining() == 0) {
    return;
  }
  unpacker.read_varint();
  unpacker.read_sized();
  unpacker.fail_unknown(what);
}

std::optional<ByteView> take_extension(Unpacker& unpacker, std::uint64_t tag) {
  if (Unpacker ahead = unpacker; ahead.read_varint() != tag) {
    return std::nullopt;
  }
  unpacker.read_varint();
  return unpacker.read_sized();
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

}  // namespace quorate::formats
