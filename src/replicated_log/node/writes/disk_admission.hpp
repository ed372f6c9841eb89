#pragma once

// DiskAdmission decides which of the leader's entries this server writes, and how a leader reacts to a full disk.
//
// The cluster must stay able to recover. With the disk nearly full, essential commands are still written, space
// is reserved for votes, and a leader tries to transfer its leadership to a server that has space.

#include <cstddef>
#include <cstdint>
#include <span>

#include "replicated_log/formats/entry/content_format.hpp"
#include "replicated_log/node/common/node_types.hpp"
#include "replicated_log/raft/core.hpp"

namespace quorate::node {

class DiskAdmission {
 public:
  DiskAdmission(raft::Core& core, const formats::ContentFormat& format) : core_(core), format_(format) {}

  // `free_bytes` is the space left for the log. It is ignored if `space` is DiskSpace::enough.
  void set_disk_space(DiskSpace space, std::uint64_t free_bytes = 0) {
    disk_space_ = space;
    free_bytes_ = free_bytes;
    last_transfer_target_ = space == DiskSpace::enough ? NodeId{} : last_transfer_target_;
  }
  [[nodiscard]] DiskSpace disk_space() const { return disk_space_; }

  // Fails if the append has an entry that this binary could not apply, and so must not acknowledge (S-301, R-316).
  Result<void> validate(const raft::AppendRequest& append) const;
  // Cuts the leader's entries off at the first one that the disk has no space for. Returns whether any were cut.
  [[nodiscard]] bool trim(raft::AppendRequest& append);

  // If this server leads and lacks disk space, offers its leadership to the next member in rotation. Call it after
  // refusing a write.
  void transfer_if_full(MonoTime now);
  // Like the above, but offers the leadership to the follower that forwarded `commands`. A follower forwards
  // non-essential commands only if it has disk space, so nothing happens if all are essential. If another voter has a
  // higher priority than the follower, the rotation is used instead.
  void transfer_if_full(MonoTime now, NodeId follower, std::span<const Blob> commands);

 private:
  [[nodiscard]] bool is_essential(const Blob& command) const;
  [[nodiscard]] bool reserve_disk(std::size_t bytes);

  raft::Core& core_;
  const formats::ContentFormat& format_;
  DiskSpace disk_space_ = DiskSpace::enough;
  std::uint64_t free_bytes_ = 0;
  MonoTime next_transfer_{};
  NodeId last_transfer_target_{};
};

}  // namespace quorate::node
