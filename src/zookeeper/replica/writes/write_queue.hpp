#pragma once

// WriteQueue passes ZooKeeper's commands to the node's WriteForwarder. Until a client's write is applied, it remembers
// where the reply has to go.

#include <cstddef>
#include <cstdint>
#include <string>

#include "replicated_log/node/writes/write_forwarder.hpp"
#include "support/base/ring.hpp"
#include "zookeeper/replica/common/mailbox.hpp"
#include "zookeeper/replica/common/submission.hpp"
#include "zookeeper/wire/entry/command.hpp"

namespace quorate::replica {

// The client connection that gets the reply to a write submitted on this server.
struct Origin {
  // The value of `front` if no client waits for a reply, as for session expiry and container cleanup.
  static constexpr std::uint32_t nobody = UINT32_MAX;

  std::uint32_t front = nobody;
  ConnectionRef connection;
  bool with_read_only_flag = false;
  ReadDialect read_dialect = ReadDialect::zookeeper;
  std::size_t growth = 0;  // The most bytes that the write adds to the tree. Set only near the tree's memory limit.
  std::string reads = {};  // The frames of the attached reads (CarriedReads).
};

class WriteQueue {
 public:
  explicit WriteQueue(node::WriteForwarder& writes) : writes_(writes) {}

  // Queues a command, and sets its stream and number.
  void enqueue(wire::Command& command, Origin&& origin);
  // Queues a command that this server issues by itself, and that no client waits for.
  void decide(wire::CommandKind kind, ByteView request, SessionId session = {}, std::uint32_t generation = 0);
  // The connection has closed, so its writes need not be sent again.
  void withdraw(std::uint32_t front, ConnectionRef connection);
  // Call when this server's write with sequence number `number` is applied. Removes and returns the write's origin.
  [[nodiscard]] Origin resolve(std::uint64_t number);
  // Forgets the writes that an installed snapshot includes.
  void on_installed();
  // How many bytes the writes that are not applied yet may add to the tree.
  [[nodiscard]] std::size_t pending_growth() const { return pending_growth_; }

 private:
  struct Waiting {
    std::uint64_t number = 0;
    Origin origin;
  };

  node::WriteForwarder& writes_;
  Ring<Waiting> waiting_;  // Ascending by number.
  std::size_t pending_growth_ = 0;
};

}  // namespace quorate::replica
