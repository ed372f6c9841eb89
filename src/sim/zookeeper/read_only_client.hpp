#pragma once

// ReadOnlyClient keeps coming to one server as a new client that accepts a read-only session, and reads once. It has
// seen no zxid, so only the server can protect it from a tree that was set back. It checks each reply for that (I-211).

#include <cstdint>
#include <string>

#include "sim/zookeeper/user.hpp"

namespace quorate::sim {

class ReadOnlyClient final : public ClientEnd {
 public:
  ReadOnlyClient(const Society& society, ReplicaServer& server, Prng prng);

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;

  // The reads that were answered in a read-only session, and those of them at a server that had lost data before.
  [[nodiscard]] std::uint64_t reads() const { return reads_; }
  [[nodiscard]] std::uint64_t reads_after_loss() const { return reads_after_loss_; }

 private:
  void visit();
  void check_replies();

  const Society& society_;
  ReplicaServer& server_;
  Prng prng_;
  ConnectionId connection_{};
  Zxid floor_{};  // Of the process that has the connection.
  std::string received_;
  std::uint64_t reads_ = 0;
  std::uint64_t reads_after_loss_ = 0;
};

}  // namespace quorate::sim
