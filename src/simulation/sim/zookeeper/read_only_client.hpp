#pragma once

// ReadOnlyClient repeatedly connects to one server as a new client that allows read-only mode, and reads once. It
// checks that a server that has lost data never answers from an older state than it had before (I-211). The client
// sends 0 as its last seen zxid, so the server cannot rely on the client to reveal that the server is behind.

#include <cstdint>
#include <string>

#include "simulation/sim/zookeeper/user.hpp"

namespace quorate::sim {

class ReadOnlyClient final : public ClientEnd {
 public:
  ReadOnlyClient(const Society& society, ReplicaServer& server, Prng prng);

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;

  // reads() counts the reads in read-only sessions. reads_after_loss() counts those made after the server had lost
  // data.
  [[nodiscard]] std::uint64_t reads() const { return reads_; }
  [[nodiscard]] std::uint64_t reads_after_loss() const { return reads_after_loss_; }

 private:
  void visit();
  void check_replies();

  const Society& society_;
  ReplicaServer& server_;
  Prng prng_;
  ConnectionId connection_{};
  Zxid floor_{};  // The server's read_floor() when the connection was opened.
  std::string received_;
  std::uint64_t reads_ = 0;
  std::uint64_t reads_after_loss_ = 0;
};

}  // namespace quorate::sim
