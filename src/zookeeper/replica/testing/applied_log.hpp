#pragma once

// A StateMachine for tests, which hand it entries directly.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "zookeeper/replica/state/state_machine.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica::testing {

inline constexpr formats::StreamId first_stream{.server = NodeId{1}, .incarnation = 9, .start = 1};

// The servers 1 to `count` as voters.
inline raft::Configuration voters(std::uint64_t count) {
  raft::Configuration configuration;
  configuration.members.reserve(count);
  for (std::uint64_t id = 1; id <= count; ++id) {
    std::string address = "host" + std::to_string(id);
    address += ":2888:3888:participant";
    configuration.members.push_back({.id = NodeId{id}, .incarnation_high = 9, .address = std::move(address)});
  }
  return configuration;
}

inline std::string term_start_bytes() {
  std::string bytes;
  wire::encode_term_start(bytes, {.leader = NodeId{1}, .switches = {.skip_acl = true, .reconfig_enabled = true}});
  return bytes;
}

inline std::string session_request_bytes() {
  std::string bytes;
  wire::encode_session_request(bytes, {.timeout_ms = 4000});
  return bytes;
}

inline std::string create_request_bytes(std::string_view path, bool is_ephemeral = false) {
  std::string bytes;
  wire::Writer writer(bytes);
  writer.write_string(path);
  writer.write_buffer("data");
  writer.write_int(1);
  writer.write_int(31);
  writer.write_string("world");
  writer.write_string("anyone");
  writer.write_int(is_ephemeral ? 1 : 0);
  return bytes;
}

inline std::string reconfig_request_bytes(ByteView joining, ByteView leaving) {
  std::string bytes;
  wire::Writer writer(bytes);
  writer.write_buffer(joining);
  writer.write_buffer(leaving);
  writer.write_buffer(null_bytes);
  writer.write_long(-1);
  return bytes;
}

// Builds a command for the first generation of `session`.
inline wire::Command command_of(wire::CommandKind kind, ByteView request, SessionId session = {},
                                wire::Opcode opcode = {}) {
  return {.kind = kind,
          .stream = first_stream,
          .session = session,
          .generation = 1,
          .credentials = {},
          .xid = 7,
          .opcode = opcode,
          .request = request};
}

inline formats::SnapshotHeader bootstrap_header(std::uint64_t servers) {
  return {.point = {}, .configuration = voters(servers), .streams = {}};
}

// A state machine that has already applied the no-op of term 1 and the creation of one session.
struct AppliedLog {
  explicit AppliedLog(std::uint64_t servers = 1)
      : state(wire::content_format, bootstrap_header(servers)), machine(state, {}, tree::Tree(0), stats) {
    append(raft::EntryKind::noop, term_start_bytes());
    session = run(command_of(wire::CommandKind::create_session, session_request_bytes())).session->id;
  }

  const Outcome& append(raft::EntryKind kind, std::string bytes) {
    last = {.term = Term{1}, .index = next(state.applied()), .kind = kind, .command = Blob::adopt(std::move(bytes))};
    node::Committed committed;
    state.advance(last, committed);
    return machine.apply(committed);
  }
  const Outcome& run(wire::Command command) {
    command.number = state.streams().next(command.stream);
    std::string bytes;
    wire::encode_command(bytes, command);
    return append(raft::EntryKind::command, std::move(bytes));
  }
  const Outcome& request(wire::Opcode opcode, ByteView body) {
    return run(command_of(wire::CommandKind::client_request, body, session, opcode));
  }

  ReplicaStats stats;
  node::AppliedState state;
  StateMachine machine;
  SessionId session{};
  raft::Entry last;
};

}  // namespace quorate::replica::testing
