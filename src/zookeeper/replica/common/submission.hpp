#pragma once

#include <cstddef>
#include <cstdint>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/replica/common/mailbox.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/entry/command.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::replica {

// Why the replica refused a write. In each case nothing was executed.
enum class Refusal : std::uint8_t {
  busy,     // Temporary: too many writes are in flight, or the server is not serving yet.
  lasting,  // May need an operator: the tree is at its memory limit, the disk is full, or the replicas disagree.
  // The disk is nearly full. Sessions can still be resumed, so the client may move to a server that has space.
  disk_low,
  unsupported,  // A member keeps the feature level below the one that the request needs.
};

// Returns the error code that the client gets. OperationTimeout is used only for temporary refusals, because Curator
// and ClickHouse treat it as a lost connection, and give up their sessions if it persists.
[[nodiscard]] constexpr tree::Status status_of(Refusal refusal) {
  if (refusal == Refusal::unsupported) {
    return tree::Status::unimplemented;
  }
  return refusal == Refusal::busy ? tree::Status::operation_timeout : tree::Status::system_error;
}

// How the reads that are attached to a write are decoded and answered (KE-402).
enum class ReadDialect : std::uint8_t {
  zookeeper,
  keeper_server,  // The server has Keeper's extensions, and the client has not shown that it knows them.
  keeper_client,
};

// A write that a front passes to the replica. If `kind` is `abandoned`, it is instead a request to withdraw the
// connection's pending writes. The views point into the front's buffers (see Front::take_output()).
struct Submission {
  wire::CommandKind kind{};
  ConnectionRef connection{};
  SessionId session{};
  std::uint32_t generation = 0;
  tree::CredentialsView credentials{};
  std::size_t credentials_bytes = 0;  // The encoded size of `credentials` in the log entry.
  std::int32_t xid = 0;
  wire::Opcode opcode{};
  ByteView request;
  ByteView reads = {};  // The frames of the preceding reads that are attached to this write (CarriedReads).
  std::uint32_t read_count = 0;
  ReadDialect read_dialect = ReadDialect::zookeeper;
  bool with_read_only_flag = false;  // For create_session and resume_session: the reply includes the readOnly flag.
  // The write's sequence number among the connection's submitted requests. Front::refused() uses it to find the
  // request.
  std::uint64_t ordinal = 0;
  std::uint32_t level_needed = 0;  // The feature level that the request needs, or 0 if it needs none.
};

}  // namespace quorate::replica
