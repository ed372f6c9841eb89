#pragma once

// The commands that log entries carry to the state machine (design chapter 3). The encoding is stable across releases.
// docs/internals/formats/entry.md specifies it.

#include <cstdint>
#include <string>
#include <vector>

#include "replicated_log/formats/entry/command_header.hpp"
#include "replicated_log/formats/entry/content_format.hpp"
#include "replicated_log/formats/feature_level.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::wire {

enum class CommandKind : std::uint8_t {
  abandoned = formats::abandoned_kind,
  client_request = 1,    // `opcode` and `request` are as received from the client.
  create_session = 2,    // `request` is a SessionRequest.
  resume_session = 3,    // `request` is a SessionRequest, and `session` is the session to resume.
  expire_session = 4,    // `request` is the deciding leader's term. The command is ignored in any other term.
  delete_container = 5,  // `request` is the path.
  refuse_change = formats::refuse_change_kind,
  raise_level = formats::raise_level_kind,
  migration = 8,        // `request` is a MigrationStep of a live migration.
  correct_time = 9,     // `request` is a TimeSetting.
  erase_history = 10,   // `request` is the time before which history is erased (encode_erasure_time).
  widen_counters = 11,  // `request` is empty (S-250).
};

// Returns the feature level below which a command of this kind has no effect, or 0. The level of a client's request
// depends on its body (requests.hpp).
[[nodiscard]] constexpr std::uint32_t level_needed_by(CommandKind kind) {
  switch (kind) {
    case CommandKind::migration:
      return formats::migration_level;
    case CommandKind::correct_time:
    case CommandKind::erase_history:
      return formats::corrections_level;
    case CommandKind::widen_counters:
      return formats::wide_counters_level;
    default:
      return 0;
  }
}

struct Command {
  CommandKind kind{};
  formats::StreamId stream;
  std::uint64_t number = 0;  // The sequence number in the stream, from 1 without gaps.
  SessionId session{};
  std::uint32_t generation = 0;  // The session's generation, as known to the client's connection.
  tree::CredentialsView credentials;
  std::int32_t xid = 0;
  Opcode opcode{};
  ByteView request;  // The body that follows the request header, as received.
};

// Returns whether a command is written even when disk space is low. That is true of all commands except new
// sessions, migration steps, and client requests other than closeSession.
[[nodiscard]] constexpr bool is_essential(CommandKind kind, Opcode opcode) {
  return kind != CommandKind::create_session && kind != CommandKind::migration &&
         (kind != CommandKind::client_request || opcode == Opcode::close_session);
}

struct SessionRequest {
  tree::Password password{};
  std::int32_t timeout_ms = 0;
};

// Appends the encoded command. Version and kind share one byte, numbers are varints, and a well-known scheme takes one
// byte. Null views are written as empty. The encoded credentials must fit into limits::credentials_bytes_max, which
// each connection enforces.
void encode_command(std::string& out, const Command& command);
// Views point into `bytes`, credentials into `scratch`. Errors: unsupported for a version, kind or flag that
// this binary does not know; corrupt for bytes that do not decode.
Result<Command> decode_command(ByteView bytes, std::vector<tree::Identity>& scratch);
// Decodes into `command`, which saves a copy. After an error, `command` is unspecified.
Result<void> decode_command(ByteView bytes, std::vector<tree::Identity>& scratch, Command& command);

// Decodes a command that has passed check_command() and whose header is already read.
void decode_checked_command(const formats::CommandHeader& header, ByteView body, std::vector<tree::Identity>& scratch,
                            Command& command);
// Implements formats::ContentFormat::check_command. It fails like decode_command(), and also if the request is
// malformed for the command's kind.
Result<void> check_command(ByteView bytes, formats::EntryFacts& facts);
// Returns the encoded size of these credentials in a command.
[[nodiscard]] std::size_t credentials_bytes(tree::CredentialsView credentials);

void encode_session_request(std::string& out, const SessionRequest& request);
Result<SessionRequest> decode_session_request(ByteView bytes);

// The request of expire_session.
void encode_term(std::string& out, Term term);
Result<Term> decode_term(ByteView bytes);

// The request of correct_time. It holds an absolute time, so repeating it does not shift the clock twice.
struct TimeSetting {
  WallTime time{};   // The cluster time to assign to this command's entry.
  WallTime since{};  // The log time of the first entry whose time was wrong; 0 if that is unknown.
};
void encode_time_setting(std::string& out, const TimeSetting& setting);
Result<TimeSetting> decode_time_setting(ByteView bytes);

// The request of erase_history: milliseconds since 1970, on the clock of the log.
void encode_erasure_time(std::string& out, std::int64_t before_ms);
Result<std::int64_t> decode_erasure_time(ByteView bytes);

// The payload of the no-op that starts a term. Decoding fails as unsupported if its feature level is above this
// binary's.
struct TermStart {
  NodeId leader{};
  std::uint32_t feature_level = formats::first_feature_level;
  tree::Switches switches;
  std::uint64_t hash_secret = 0;  // Only the value in the cluster's very first no-op is used.
};
void encode_term_start(std::string& out, const TermStart& start);
Result<TermStart> decode_term_start(ByteView bytes);

}  // namespace quorate::wire
