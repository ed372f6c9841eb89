#pragma once

// WriteQueue puts ZooKeeper's commands into the node's stream, and remembers for each client's write where the reply
// has to go, until the write is applied.

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/ring.hpp"
#include "node/writes/write_forwarder.hpp"
#include "replica/common/mailbox.hpp"
#include "replica/common/submission.hpp"
#include "wire/entry/command.hpp"

namespace quorate::replica {

// Whom the outcome of a write of the own stream concerns.
struct Origin {
  static constexpr std::uint32_t nobody = UINT32_MAX;  // Expiry and cleaning.

  std::uint32_t front = nobody;
  ConnectionRef connection;
  bool with_read_only_flag = false;
  ReadDialect read_dialect = ReadDialect::zookeeper;
  std::size_t growth = 0;  // Of the tree, at most, where there is a budget.
  std::string reads = {};  // The frames that go with it (CarriedReads).
};

class WriteQueue {
 public:
  explicit WriteQueue(node::WriteForwarder& writes) : writes_(writes) {}

  // Queues a command, and sets its stream and number.
  void enqueue(wire::Command& command, Origin&& origin);
  // Queues a command that this server has decided by itself, and that no client waits for.
  void decide(wire::CommandKind kind, ByteView request, SessionId session = {}, std::uint32_t generation = 0);
  // The connection has closed, so its writes need not be sent again.
  void withdraw(std::uint32_t front, ConnectionRef connection);
  // Forgets this server's write `number`, which has been applied, and returns who waits for it.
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
