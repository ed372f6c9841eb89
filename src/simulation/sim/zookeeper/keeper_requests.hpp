#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "simulation/sim/zookeeper/chronicle.hpp"
#include "simulation/sim/zookeeper/keeper_model.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::sim {

// A request to send, together with the details that are needed to check its reply.
struct KeeperRequest {
  wire::Opcode opcode{};
  std::string path = {};
  std::string body = {};
  std::vector<KeeperRead> reads = {};  // Empty for writes.
  std::int32_t mode = 0;               // The mode of an addWatch.
};

// Generates random requests with ClickHouse Keeper's extensions for one client. The requests work on a small tree under
// /k, and on the znodes of the ordinary workload. The generator has its own Prng, so that using it does not change the
// client's other random choices.
class KeeperRequests {
 public:
  KeeperRequests(const Chronicle& chronicle, Prng prng) : chronicle_(chronicle), prng_(prng) {}

  // Must be called whenever the client has a new connection.
  void connected() { has_read_flags_ = false; }

  // Returns a batch of requests to pipeline. As in ClickHouse, the first batch on a connection reads the feature flags.
  // Conditional requests take their expected versions and stats from the tree as of the zxid `seen`.
  [[nodiscard]] std::vector<KeeperRequest> draw(Zxid seen);

 private:
  [[nodiscard]] std::string draw_path();
  [[nodiscard]] std::int32_t draw_version(const std::string& path);
  [[nodiscard]] tree::Stat draw_stat_pattern(const std::string& path);
  [[nodiscard]] KeeperRead draw_check();
  [[nodiscard]] KeeperRead draw_read(bool is_in_multi);
  [[nodiscard]] KeeperRequest draw_write();
  [[nodiscard]] KeeperRequest draw_multi();
  [[nodiscard]] KeeperRequest draw_multi_read();
  [[nodiscard]] KeeperRequest draw_branch();
  [[nodiscard]] KeeperRequest create_if_absent(const std::string& path);

  const Chronicle& chronicle_;
  Prng prng_;
  Zxid seen_{};
  bool has_read_flags_ = false;
};

}  // namespace quorate::sim
