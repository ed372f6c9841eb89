#pragma once

// LossWatch moves a member to a new cluster after the operator has accepted a data loss. It looks for the
// operator's acceptance in the data directory, asks Succession when to leave the old cluster, and writes that decision
// to disk. The member must then restart without sending anything more, because it would forget any further vote or
// acknowledgement when it leaves.

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/server_line.hpp"
#include "replicated_log/host/common/succession.hpp"
#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/raft/core.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

class LossWatch {
 public:
  LossWatch(const StorageOptions& options, const storage::DataDirectory& directory, const raft::Core& core,
            DiskEnvironment& environment, RepairStats& stats);

  // Sets the servers that the configuration file lists. Except on a standalone server, this class does nothing before
  // the first call.
  void set_listed(std::span<const formats::ServerLine> lines, const QuorumGroups& groups);
  void hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now);
  // Call this once a second.
  void tick(MonoTime now);
  [[nodiscard]] std::vector<paxos::FoundingEnvelope> take_outgoing() { return std::exchange(outgoing_, {}); }

  // Leaves the cluster, to start it anew from this member's log.
  void start_anew() { leave(NodeId{}, WallTime{}); }
  [[nodiscard]] bool is_accepted() const { return is_accepted_; }
  [[nodiscard]] bool must_restart() const { return must_restart_; }
  // Returns a phrase that tells the operator why the accepted loss has had no effect yet, or an empty string.
  [[nodiscard]] const std::string& wait() const { return wait_; }
  // Returns a phrase that tells the operator why accepting this member's data loss is unsafe, or nothing if it is safe.
  [[nodiscard]] std::optional<std::string> refusal() const;

 private:
  [[nodiscard]] std::optional<std::string> split_risk() const;
  void consult_directory();
  void leave(NodeId follows, WallTime time);

  const StorageOptions& options_;
  const storage::DataDirectory& directory_;
  const raft::Core& core_;
  DiskEnvironment& environment_;
  RepairStats& stats_;
  const std::optional<storage::StoredLoss> loss_;
  Succession succession_;
  std::vector<NodeId> others_;  // All listed servers but this one.
  QuorumGroups groups_;
  RepairPeers peers_;
  RepairPeers written_peers_;
  std::vector<paxos::FoundingEnvelope> outgoing_;
  std::string wait_;
  bool is_consulting_ = false;
  bool is_accepted_ = false;
  bool must_restart_ = false;
};

}  // namespace quorate::host
