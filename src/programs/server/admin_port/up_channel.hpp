#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>

#include "programs/server/admin_port/http/loop_link.hpp"
#include "programs/server/process/fault_switches.hpp"

namespace quorate::server {

// The server's end of the control channel of `quorate up`, through which tests cause faults. The channel is inherited
// from the parent process, so no port or setting can open it in any other server (W-401).
class UpChannel {
 public:
  // Does nothing unless `quorate up` has started this process. Otherwise it connects `config` and the peer connections
  // to the switches, and answers questions on a thread.
  UpChannel(Config& config, LoopLink& loop);
  ~UpChannel();

 private:
  void answer_questions(LoopLink& loop) const;
  [[nodiscard]] bool is_confirmed(LoopLink& loop, std::int64_t asked_at) const;

  const std::size_t listed_servers_;
  // The value of the latest question `serves_since` whose read barrier has passed. The main loop sets it.
  const std::shared_ptr<std::atomic<std::int64_t>> confirmed_ = std::make_shared<std::atomic<std::int64_t>>(0);
  std::shared_ptr<net::Descriptor> socket_;
  std::thread thread_;
};

}  // namespace quorate::server
