#pragma once

#include <functional>
#include <memory>
#include <span>

#include "programs/server/clients/client_limits.hpp"
#include "programs/server/process/worker.hpp"
#include "zookeeper/replica/front/front.hpp"

namespace quorate::server {

struct SaslConfig;

// Checks the SASL tokens of one client loop on a separate thread, because a mechanism may wait for a keytab or a replay
// cache on a slow disk.
class SaslVerifier {
 public:
  // If `config` is null, the verifier does nothing and has no thread. `to_loop` is called on the verifier's thread, and
  // must post the task to the client loop.
  SaslVerifier(std::shared_ptr<const SaslConfig> config, ClientLimits& limits, replica::Front& front,
               std::function<void(Task)> to_loop);
  ~SaslVerifier();

  // Queues new tokens for checking. Call it once per loop iteration.
  void forward(std::span<replica::SaslToken> tokens);

 private:
  class Checker;
  replica::Front& front_;
  std::unique_ptr<Checker> checker_;
};

}  // namespace quorate::server
