#pragma once

// WriteAdmission decides which writes this server refuses for lack of queue space, memory or disk space. A client's
// write is refused before it has a number in the stream, so a refused write is never executed.
//
// The server must stay able to recover. With the tree at its memory limit, writes that do not grow it are admitted
// (S-206). With the disk nearly full, sessions can still be resumed, closed and expired, space is reserved for votes,
// and a leader tries to transfer its leadership to a server that has space.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "replica/common/submission.hpp"
#include "replica/state/snapshot_policy.hpp"
#include "replica/writes/write_forwarder.hpp"

namespace quorate::replica {

class WriteAdmission {
 public:
  WriteAdmission(const ReplicaConfig& config, raft::Core& core, const tree::Tree& tree, const WriteForwarder& forwarder,
                 const SnapshotPolicy& snapshots, ReplicaStats& stats)
      : config_(config), core_(core), tree_(tree), forwarder_(forwarder), snapshots_(snapshots), stats_(stats) {}

  // `free_bytes` is what the log can still take. It matters only if `space` is not enough.
  void set_disk_space(DiskSpace space, std::uint64_t free_bytes) {
    disk_space_ = space;
    free_bytes_ = free_bytes;
    last_transfer_target_ = space == DiskSpace::enough ? NodeId{} : last_transfer_target_;
  }
  [[nodiscard]] DiskSpace disk_space() const { return disk_space_; }

  // Whether a client's write may be queued. Sets `growth` to the bytes that it may add to a tree that is near its
  // limit. `is_halted` says that the replicas' states have diverged.
  [[nodiscard]] bool admit(const Submission& write, bool is_serving, bool is_halted, std::size_t& growth);
  // Why admit() last returned false.
  // Counts a write that was admitted, and that another part has refused.
  void refuse(Refusal refusal) {
    ++stats_.refused;
    last_refusal_ = refusal;
  }
  [[nodiscard]] Refusal last_refusal() const { return last_refusal_; }
  // Fails if the leader sends an entry that this binary could not apply. It must not be acknowledged (S-301, R-316).
  Result<void> validate(const raft::AppendRequest& append);
  // Cuts the leader's entries off at the first one that the disk has no space for. Returns whether any were cut.
  [[nodiscard]] bool trim(raft::AppendRequest& append);

  // A leader that lacks disk space offers its leadership to the next member in turn. Call it after a refusal.
  void transfer_if_full(MonoTime now);
  // It offers it to a follower that has forwarded `commands`, if these show that the follower has space. If
  // another voter has a higher priority, the members get their turns instead.
  void transfer_if_full(MonoTime now, NodeId follower, std::span<const Blob> commands);

 private:
  [[nodiscard]] bool has_memory(const Submission& write, std::size_t& growth);
  [[nodiscard]] bool is_essential(const Blob& command);
  [[nodiscard]] bool reserve_disk(std::size_t bytes);

  const ReplicaConfig& config_;
  raft::Core& core_;
  const tree::Tree& tree_;
  const WriteForwarder& forwarder_;
  const SnapshotPolicy& snapshots_;
  ReplicaStats& stats_;
  Refusal last_refusal_ = Refusal::busy;
  DiskSpace disk_space_ = DiskSpace::enough;
  std::uint64_t free_bytes_ = 0;
  MonoTime next_transfer_{};
  NodeId last_transfer_target_{};
  wire::DecodeScratch decode_scratch_;  // This and the following are kept to reuse their memory.
  wire::Request request_;
  std::vector<tree::Identity> identities_;
};

}  // namespace quorate::replica
