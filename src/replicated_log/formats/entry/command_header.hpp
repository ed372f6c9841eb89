#pragma once

// The beginning of every command in the log: its kind, and its place in a server's stream of writes. The rest belongs
// to the application, except in the three kinds that the log writes itself. docs/internals/formats/entry.md has the
// bytes.

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>

#include "replicated_log/formats/packing.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/limits.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// Identifies the stream of writes that one server process submits. `incarnation` is the first 64 bits of the
// data directory's incarnation, which changes when the server is wiped. `start` counts the server's starts.
struct StreamId {
  NodeId server{};
  std::uint64_t incarnation = 0;
  std::uint64_t start = 0;
  friend auto operator<=>(const StreamId&, const StreamId&) = default;
};

inline constexpr std::uint8_t command_version = 1;  // In the high half of the first byte; the kind is in the low half.

// The command kinds that the replicated log writes itself. They have no flags.
inline constexpr std::uint8_t abandoned_kind = 0;      // A no-op that only uses up its number in the stream.
inline constexpr std::uint8_t refuse_change_kind = 6;  // The body is a ChangeRefusal.
inline constexpr std::uint8_t raise_level_kind = 7;    // The body is a feature level.
// The kind for applications that need only one kind. ZooKeeper uses the remaining values.
inline constexpr std::uint8_t opaque_kind = 15;
inline constexpr std::size_t command_kinds = 16;

struct CommandHeader {
  std::uint8_t kind = abandoned_kind;
  std::uint8_t flags = 0;  // Application-defined.
  StreamId stream;
  std::uint64_t number = 0;  // The sequence number in the stream, from 1 without gaps.
};

inline constexpr std::size_t command_header_bytes_max = 2 + 3 * varint_bytes_max + sizeof(std::uint64_t);

// Writes the header at `at`, and returns a pointer past it.
inline char* put_command_header(char* at, const CommandHeader& header) {
  *at++ = static_cast<char>((command_version << 4) | header.kind);
  *at++ = static_cast<char>(header.flags);
  at = put_varint(at, encoded(header.stream.server));
  at = put_little(at, header.stream.incarnation);
  at = put_varint(at, header.stream.start);
  return put_varint(at, header.number);
}

// Reads a header of the current version. The caller must check unpacker.ok() afterwards.
inline void read_command_header(Unpacker& unpacker, CommandHeader& header) {
  header.kind = unpacker.read_byte() & 0xFU;
  header.flags = unpacker.read_byte();
  header.stream.server = NodeId{unpacker.read_varint()};
  header.stream.incarnation = unpacker.read_fixed64();
  header.stream.start = unpacker.read_varint();
  header.number = unpacker.read_varint();
}

// Appends a whole command.
void encode_command(std::string& out, const CommandHeader& header, ByteView body);
// Returns the body, as a view into `bytes`. Errors: corrupt; unsupported for another version.
Result<ByteView> decode_command(ByteView bytes, CommandHeader& header);

// A membership change that a client has requested and that is still pending (design chapter 10).
struct PendingChange {
  Index asked{};        // The index of the request's entry. It identifies the change.
  std::string servers;  // The server lines of the new members, separated by newlines.

  friend bool operator==(const PendingChange&, const PendingChange&) = default;
};

// A leader's decision to give up a pending change. It counts only in the term `decided`, because a later leader does
// not know of the decision.
struct ChangeRefusal {
  Term decided{};
  Index asked{};
};
void encode_change_refusal(std::string& out, const ChangeRefusal& refusal);
Result<ChangeRefusal> decode_change_refusal(ByteView bytes);

// The body of a raise_level_kind command. Decoding fails as unsupported for a level above this binary's.
void encode_feature_level(std::string& out, std::uint32_t level);
Result<std::uint32_t> decode_feature_level(ByteView bytes);

}  // namespace quorate::formats
