#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.hpp"
#include "formats/feature_level.hpp"
#include "host/common/cluster_options.hpp"
#include "host/common/logger.hpp"
#include "paxos/founding.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::host {

class LinkSecurity;

// What an application says in the bootstrap protocol if it can start a cluster from imported data.
struct ImportDecision {
  bool has_imported = false;  // The cluster starts from an import, so this server must not help to found another.
  // The paxos::ImportNote that answers `message`, if any. `has_cluster`: this server belongs to one.
  std::function<std::optional<Blob>(const paxos::FoundingMessage& message, bool has_cluster)> answer = nullptr;
};

// How a server deals with the others.
struct PeerOptions {
  NodeId node{};
  ClusterOptions cluster = {};
  std::shared_ptr<const LinkSecurity> security = {};  // Null: plaintext, without authentication.
  bool reconfig_enabled = false;                      // These three are those of node::MembershipSettings.
  bool has_acl_schemes = false;
  bool has_keeper_extensions = false;
  std::uint32_t supported_level = formats::known_feature_level();  // The simulator lowers it to run an older release.
  std::function<std::uint64_t()> random = nullptr;                 // Different in every process. It must be set.
  std::function<ImportDecision(const storage::DataDirectory&)> read_import = nullptr;
  Logger logger = {};
};

// What a start goes on doing while it waits for other servers.
struct WaitHooks {
  int stop_descriptor = -1;  // It becomes readable when should_stop() is worth asking; -1: there is none.
  std::function<bool()> should_stop = [] { return false; };
  std::function<void()> on_waiting = [] {};                    // From here on the start depends on the others.
  std::function<void(MonoTime now)> attend = [](MonoTime) {};  // Several times a second.
};

}  // namespace quorate::host
