#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <utility>

#include "simulation/sim/zookeeper/replica_server.hpp"
#include "simulation/sim/zookeeper/user_requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::sim {

// A client that opens a session at one server, makes one write and leaves, to show that the server takes writes
// (I-407). It deletes a znode that does not exist. The delete goes through the log like any write, and changes nothing.
class WriteProbe final : public ClientEnd {
 public:
  WriteProbe(ReplicaServer& server, std::function<void()> on_success) {
    if (const ConnectionId connection = server.connect(*this); connection != ConnectionId{}) {
      on_success_ = std::move(on_success);
      server.send(connection, connect_frame(timeout_ms, Credentials{}, Zxid{}) +
                                  request_frame(1, wire::Opcode::remove, delete_body("/absent", -1)) +
                                  request_frame(2, wire::Opcode::close_session));
    }
  }

  void receive(ConnectionId /*connection*/, ByteView bytes) override {
    received_.append(bytes);
    wire::Reader frames(received_);
    frames.read_buffer();  // The reply to the handshake.
    while (frames.remaining() > 0 && frames.ok() && on_success_) {
      wire::Reader reply(frames.read_buffer());
      const std::int32_t xid = reply.read_int();
      reply.read_long();
      if (frames.ok() && xid == 1 && reply.read_int() == std::to_underlying(tree::Status::no_node)) {
        std::exchange(on_success_, nullptr)();
      }
    }
  }
  void hung_up(ConnectionId /*connection*/) override { on_success_ = nullptr; }
  [[nodiscard]] bool is_waiting() const { return on_success_ != nullptr; }

 private:
  static constexpr std::int32_t timeout_ms = 5'000;

  std::function<void()> on_success_;
  std::string received_;
};

// Keeps one WriteProbe at a time at each server. More would pile up behind a cap on new sessions.
class WriteProbes {
 public:
  void try_write(ReplicaServer& server, std::function<void()> on_success) {
    std::list<WriteProbe>& probes = probes_[server.id()];
    if (probes.empty() || !probes.back().is_waiting()) {
      probes.emplace_back(server, std::move(on_success));
    }
  }

 private:
  std::map<NodeId, std::list<WriteProbe>> probes_;  // Finished probes stay, as a server may still refer to them.
};

}  // namespace quorate::sim
