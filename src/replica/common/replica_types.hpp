#pragma once

// What a Replica is given at its start. Its parts share these records.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "formats/disk/snapshot_format.hpp"
#include "node/common/node_types.hpp"
#include "raft/common/types.hpp"
#include "replica/common/audit.hpp"
#include "replica/common/replica_stats.hpp"
#include "tree/tree.hpp"
#include "wire/entry/command.hpp"

namespace quorate::replica {

struct ReplicaConfig : node::NodeConfig {
  wire::TermStart term_start;   // Stamped into each term that this server leads.
  std::int32_t tick_ms = 2000;  // tickTime: granularity of session expiry (protocol 8.2).
  std::int64_t container_check_ms = 60000;
  std::int64_t container_never_used_ms = 0;
  std::size_t containers_per_minute_max = 10000;
  std::size_t tree_bytes_max =
      0;  // treeMemoryLimitInMb: what would take Tree::live_bytes() over it is refused; 0: off.
  std::vector<std::string> acl_schemes = {};  // Which of sasl and x509 this server's clients may name in ACLs.
  // Gets the writes of this start's own clients as they are applied, and the expiries that it decided. May be empty.
  AuditSink audit = {};
  std::size_t ephemerals_a_slice = 1024;  // The end of a session with more is worked off in slices (S-213).
};

// The state as storage restored it.
struct Restored {
  raft::Recovered log;
  tree::Tree tree;
  // Of the snapshot that the tree came from, or only the cluster's id. The point and the configuration are the log's.
  formats::SnapshotHeader header = {};
  bool is_forming = false;  // See node::Node::is_forming().
};

// Figures that admin shows (operations 2.4, 2.9).
}  // namespace quorate::replica
