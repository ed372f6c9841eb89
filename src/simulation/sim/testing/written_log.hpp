#pragma once

// A log written by hand, for tests of those who read it: sessions and writes of one server's stream.

#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "replicated_log/raft/common/entry.hpp"
#include "simulation/sim/zookeeper/chronicle.hpp"
#include "zookeeper/wire/entry/command.hpp"

namespace quorate::sim::testing {

class WrittenLog {
 public:
  explicit WrittenLog(Judges& judges) : chronicle(judges) { append(raft::EntryKind::noop, noop()); }

  const Written& append(const wire::Command& command) {
    std::string bytes;
    wire::encode_command(bytes, command);
    return append(raft::EntryKind::command, std::move(bytes));
  }

  // Each takes the next number of the stream.
  SessionId create_session() {
    std::string request;
    wire::encode_session_request(request, {.password = {}, .timeout_ms = 5000});
    wire::Command command = next(wire::CommandKind::create_session);
    command.request = request;
    return append(command).session;
  }
  const Written& write(SessionId session, std::int32_t xid, wire::Opcode opcode, const std::string& body) {
    wire::Command command = next(wire::CommandKind::client_request);
    command.session = session;
    command.generation = 1;
    command.xid = xid;
    command.opcode = opcode;
    command.credentials = credentials;
    command.request = body;
    return append(command);
  }
  wire::Command next(wire::CommandKind kind) {
    return wire::Command{.kind = kind, .stream = stream, .number = ++number, .credentials = {}, .request = {}};
  }

  Chronicle chronicle;
  formats::StreamId stream{.server = NodeId{1}, .incarnation = 1, .start = 1};
  std::uint64_t number = 0;

 private:
  static constexpr std::array<tree::Identity, 1> credentials{{{.scheme = "digest", .id = "user:hash"}}};

  static std::string noop() {
    std::string bytes;
    wire::encode_term_start(bytes, wire::TermStart{.leader = NodeId{1}, .switches = {}});
    return bytes;
  }
  const Written& append(raft::EntryKind kind, std::string bytes) {
    const Index index{static_cast<std::uint64_t>(raw(chronicle.last())) + 1};
    return chronicle.committed(raft::Entry{.term = Term{1},
                                           .index = index,
                                           .time = WallTime{1000},
                                           .kind = kind,
                                           .command = Blob::adopt(std::move(bytes))});
  }
};

}  // namespace quorate::sim::testing
