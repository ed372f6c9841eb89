#pragma once

// LossWatch runs a member's Succession. It finds the operator's acceptance in the data directory, and records
// there that the member leaves. The member must then restart before it sends anything more, because a vote or an
// acknowledgement after that decision would be lost with its data.

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "formats/server_line.hpp"
#include "host/common/succession.hpp"
#include "host/disk/disk_environment.hpp"
#include "host/disk/loss_files.hpp"
#include "host/disk/storage_options.hpp"
#include "raft/core.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::host {

class LossWatch {
 public:
  LossWatch(const StorageOptions& options, const storage::DataDirectory& directory, const raft::Core& core,
            DiskEnvironment& environment, RepairStats& stats);

  // Sets the server lines. In a cluster, this class does nothing until they are set.
  void set_listed(std::span<const formats::ServerLine> lines);
  void hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now);
  // Call this once a second.
  void tick(MonoTime now);
  [[nodiscard]] std::vector<paxos::FoundingEnvelope> take_outgoing() { return std::exchange(outgoing_, {}); }

  [[nodiscard]] bool must_restart() const { return must_restart_; }
  // See Succession::Step.
  [[nodiscard]] const std::string& wait() const { return wait_; }
  // Why this member's loss cannot be accepted, as a clause.
  [[nodiscard]] std::optional<std::string> refusal() const;

 private:
  [[nodiscard]] std::optional<std::string> split_risk() const;
  void consult_directory();
  void leave(NodeId follows);

  const StorageOptions& options_;
  const storage::DataDirectory& directory_;
  const raft::Core& core_;
  DiskEnvironment& environment_;
  RepairStats& stats_;
  const std::optional<storage::StoredLoss> loss_;
  Succession succession_;
  std::vector<NodeId> others_;  // All listed servers but this one.
  RepairPeers peers_;
  RepairPeers written_peers_;
  std::vector<paxos::FoundingEnvelope> outgoing_;
  std::string wait_;
  bool is_consulting_ = false;
  bool is_accepted_ = false;
  bool must_restart_ = false;
};

}  // namespace quorate::host
