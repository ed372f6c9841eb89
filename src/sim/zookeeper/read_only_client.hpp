#pragma once

// ReadOnlyClient repeatedly connects to one server as a new client that accepts a read-only session, and reads once. It
// checks that no reply comes from a tree that was rolled back (I-211). It sends no last seen zxid, so the server must
// ensure that by itself.

#include <cstdint>
#include <string>

#include "sim/zookeeper/user.hpp"

namespace quorate::sim {

class ReadOnlyClient final : public ClientEnd {
 public:
  ReadOnlyClient(const Society& society, ReplicaServer& server, Prng prng);

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;

  // The number of reads in read-only sessions: in total, and at a server that had lost data before.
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
