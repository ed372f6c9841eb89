#pragma once

// A client that opens a session, reads once and closes the session, to check that a server answers (I-402).

#include <cstddef>
#include <cstdint>
#include <fmt/format.h>
#include <memory>
#include <string>
#include <vector>

#include "simulation/sim/zookeeper/replica_server.hpp"
#include "simulation/sim/zookeeper/user_requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::sim {

class Visitor final : public ClientEnd {
 public:
  Visitor(Scheduler& scheduler, ReplicaServer& server) : scheduler_(scheduler), server_(server) { come(); }

  void receive(ConnectionId /*connection*/, ByteView bytes) override { received_.append(bytes); }
  // Reconnects. A disconnect is legitimate here: a server that was paused drops clients until it has caught up.
  void hung_up(ConnectionId /*connection*/) override {
    if (!is_answered()) {
      received_.clear();
      scheduler_.after(pause_us, [this] { come(); });
    }
  }

  // Returns whether all three replies have arrived: to the handshake, the read and closeSession.
  [[nodiscard]] bool is_answered() const {
    std::size_t frames = 0;
    wire::Reader reader(received_);
    while (reader.remaining() > 0 && reader.ok()) {
      reader.read_buffer();
      frames += reader.ok() ? 1U : 0U;
    }
    return frames == 3;
  }
  [[nodiscard]] std::string name() const { return fmt::format("a session at server {}", raw(server_.id())); }

 private:
  static constexpr std::int32_t timeout_ms = 5'000;
  static constexpr std::int64_t pause_us = 10'000;

  void come() {
    server_.send(server_.connect(*this), connect_frame(timeout_ms, Credentials{}, Zxid{}) +
                                             request_frame(1, wire::Opcode::get_data, read_body("/", false)) +
                                             request_frame(2, wire::Opcode::close_session));
  }

  Scheduler& scheduler_;
  ReplicaServer& server_;
  std::string received_;
};

// Returns the names of the visitors that still wait for a reply.
[[nodiscard]] inline std::vector<std::string> unanswered_of(const std::vector<std::unique_ptr<Visitor>>& visitors) {
  std::vector<std::string> names;
  for (const auto& visitor : visitors) {
    if (!visitor->is_answered()) {
      names.push_back(visitor->name());
    }
  }
  return names;
}

}  // namespace quorate::sim
