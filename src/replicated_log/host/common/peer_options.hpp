#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "replicated_log/formats/feature_level.hpp"
#include "replicated_log/formats/peer/peer_hello.hpp"
#include "replicated_log/host/common/cluster_options.hpp"
#include "replicated_log/host/common/logger.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/bytes.hpp"

namespace quorate::host {

class LinkSecurity;

// The application's input to the bootstrap protocol, if it can start a cluster from imported data.
struct ImportDecision {
  // The cluster starts from an import, so this server must not help to bootstrap another cluster.
  bool has_imported = false;
  // Returns the paxos::ImportNote that answers `message`, if any. `has_cluster` says whether this server already
  // belongs to a cluster.
  std::function<std::optional<Blob>(const paxos::FoundingMessage& message, bool has_cluster)> answer = nullptr;
};

// Settings for a server's communication with its peers.
struct PeerOptions {
  NodeId node{};
  ClusterOptions cluster = {};
  std::shared_ptr<const LinkSecurity> security = {};  // If null, links are plaintext and unauthenticated.
  bool reconfig_enabled = false;                      // The setting reconfigEnabled.
  // The highest feature level that this server supports. The simulator lowers it to imitate an older release.
  std::uint32_t supported_level = formats::known_feature_level();
  // The source of random numbers. It must be set, and must return different numbers in every process.
  std::function<std::uint64_t()> random = nullptr;
  std::function<ImportDecision(const storage::DataDirectory&)> read_import = nullptr;
  Logger logger = {};
  // On a link with a shorter round trip, the additional messages of would cost more than the trip that
  // they save. The simulator varies it.
  std::int64_t slow_round_trip_us = 1000;
};

// Callbacks that run while a starting server waits for other servers.
struct WaitHooks {
  int stop_descriptor = -1;  // Becomes readable when should_stop() should be called. -1 means no descriptor.
  std::function<bool()> should_stop = [] { return false; };
  std::function<void()> on_waiting = [] {};                    // Called when the wait for other servers begins.
  std::function<void(MonoTime now)> attend = [](MonoTime) {};  // Called several times a second.
};

}  // namespace quorate::host
