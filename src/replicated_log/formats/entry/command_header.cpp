#include "replicated_log/formats/entry/command_header.hpp"

#include <limits>

#include "replicated_log/formats/feature_level.hpp"

namespace quorate::formats {

namespace {

std::unexpected<Error> malformed_entry(const char* what) {
  return failure(ErrorCode::corrupt, std::string("log entry: ") + what + " does not decode");
}

}  // namespace

void encode_command(std::string& out, const CommandHeader& header, ByteView body) {
  append_at_most(out, command_header_bytes_max + body.size(),
                 [&](char* at) { return put_bytes(put_command_header(at, header), body); });
}

Result<ByteView> decode_command(ByteView bytes, CommandHeader& header) {
  const unsigned version = bytes.empty() ? command_version : static_cast<std::uint8_t>(bytes.front()) >> 4U;
  if (version != command_version) {
    return newer_than_known("log entry", "command version " + std::to_string(version));
  }
  Unpacker unpacker(bytes);
  read_command_header(unpacker, header);
  if (!unpacker.ok() || bytes.size() > limits::entry_bytes_max) {
    return malformed_entry("a command");
  }
  return bytes.substr(unpacker.position());
}

void encode_change_refusal(std::string& out, const ChangeRefusal& refusal) {
  Packer packer(out);
  packer.write_varint(raw(refusal.decided));
  packer.write_varint(raw(refusal.asked));
}

Result<ChangeRefusal> decode_change_refusal(ByteView bytes) {
  Unpacker unpacker(bytes);
  ChangeRefusal refusal;
  refusal.decided = Term{unpacker.read_varint()};
  refusal.asked = Index{unpacker.read_varint()};
  if (!unpacker.finished()) {
    return malformed_entry("a refused membership change");
  }
  return refusal;
}

void encode_feature_level(std::string& out, std::uint32_t level) {
  Packer(out).write_varint(level);
}

Result<std::uint32_t> decode_feature_level(ByteView bytes) {
  Unpacker unpacker(bytes);
  const auto level = static_cast<std::uint32_t>(unpacker.read_varint_up_to(std::numeric_limits<std::uint32_t>::max()));
  if (!unpacker.finished()) {
    return malformed_entry("a feature level");
  }
  if (level > known_feature_level()) {
    return newer_than_known("log entry", "feature level " + std::to_string(level));
  }
  return level;
}

}  // namespace quorate::formats
