#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "replicated_log/formats/peer/peer_hello.hpp"

namespace quorate::sim {

// Remembers the healthy inbound connections that a process has closed in one scheduler step. The process must not
// welcome an older connection of the same peer in their place.
class ClosedConnections {
 public:
  // `is_healthy` is false if the connection had already ended or broken.
  void add(std::uint64_t step, const formats::Hello& hello, bool is_healthy) {
    if (std::exchange(step_, step) != step) {
      hellos_.clear();
    }
    // A connection that had to give way to another incarnation was not replaced by one of its own process.
    std::erase_if(hellos_, [&hello](const formats::Hello& closed) {
      return closed.sender.server == hello.sender.server && closed.sender.incarnation != hello.sender.incarnation;
    });
    if (is_healthy) {
      hellos_.push_back(hello);
    }
  }

  // Returns whether a later connection of the same process and lane was closed in this step.
  [[nodiscard]] bool has_later(std::uint64_t step, const formats::Hello& hello) const {
    return step == step_ && std::ranges::any_of(hellos_, [&hello](const formats::Hello& closed) {
             return closed.sender == hello.sender && closed.lane == hello.lane && closed.connection > hello.connection;
           });
  }

 private:
  std::vector<formats::Hello> hellos_;
  std::uint64_t step_ = 0;
};

}  // namespace quorate::sim
