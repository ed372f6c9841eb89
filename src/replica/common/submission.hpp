#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "replica/common/mailbox.hpp"
#include "tree/tree.hpp"
#include "wire/entry/command.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::replica {

// Why the replica refused a write. In each case nothing was executed.
enum class Refusal : std::uint8_t {
  busy,         // It passes by itself: too much is under way, or the server is not serving yet.
  lasting,      // It may need an operator: the tree's memory limit, no disk space at all, or replicas that disagree.
  disk_low,     // Lasting too, but sessions can still be resumed, so the client may move to a server that has space.
  unsupported,  // A member lacks the feature level that the request needs.
};

// The error code that the client gets. Curator and ClickHouse take OperationTimeout for a lost connection and give up
// their sessions if it persists, so it is only for refusals that pass.
[[nodiscard]] constexpr tree::Status status_of(Refusal refusal) {
  if (refusal == Refusal::unsupported) {
    return tree::Status::unimplemented;
  }
  return refusal == Refusal::busy ? tree::Status::operation_timeout : tree::Status::system_error;
}

// How the reads that go with a write are decoded and answered (KE-402).
enum class ReadDialect : std::uint8_t {
  zookeeper,
  keeper_server,  // The server has Keeper's extensions, and the client has not shown that it knows them.
  keeper_client,
};

// A write on its way to the replica; or, of the kind abandoned, the news that nobody waits for those of this connection
// any more. Front::take_output() says how long its views are valid.
struct Submission {
  wire::CommandKind kind{};
  ConnectionRef connection{};
  SessionId session{};
  std::uint32_t generation = 0;
  tree::CredentialsView credentials{};
  std::size_t credentials_bytes = 0;  // In the entry (wire::credentials_bytes).
  std::int32_t xid = 0;
  wire::Opcode opcode{};
  ByteView request;
  ByteView reads = {};  // The frames of the reads before it, which go with it (CarriedReads).
  std::uint32_t read_count = 0;
  ReadDialect read_dialect = ReadDialect::zookeeper;
  bool with_read_only_flag = false;  // create_session, resume_session: the reply's form.
  std::uint64_t ordinal = 0;         // How many writes of the connection came before it; for refused().
  std::uint32_t level_needed = 0;    // See wire::level_needed_by().
};

}  // namespace quorate::replica
