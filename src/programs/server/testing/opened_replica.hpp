#pragma once

// The data directory and the replica of a new standalone server. There is no event loop, so the test drives the
// replica.

#include <array>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "programs/server/config/loop_config.hpp"
#include "programs/server/startup/start.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server::testing {

struct OpenedReplica {
  OpenedReplica() = default;
  OpenedReplica(const OpenedReplica&) = delete;
  OpenedReplica& operator=(const OpenedReplica&) = delete;
  ~OpenedReplica() { std::filesystem::remove_all(config.data_directory); }

  static Config temporary_config() {
    std::array<char, 64> name{"/tmp/quorate-server-test-XXXXXX"};
    Config made;
    made.data_directory = made.log_directory = ::mkdtemp(name.data());
    made.segment_bytes = 1U << 20;
    return for_this_machine(made);
  }

  const node::Output& take_output() {
    replica.node().tick(net::monotonic_now(), net::wall_now());
    replica.node().take_output(output);
    return output;
  }

  Config config = temporary_config();
  storage::PosixDisk disk;
  std::vector<net::Listener> no_peers;
  OpenedData data = open_data(config, disk, no_peers).value();
  replica::Replica replica{replica_config(config, data.directory->identity()), std::move(data.restored), Prng(1)};
  node::Output output;
};

}  // namespace quorate::server::testing
