#include "zookeeper/replica/writes/write_admission.hpp"

#include <algorithm>
#include <cstdint>

#include "zookeeper/replica/writes/growth.hpp"

namespace quorate::replica {
bool WriteAdmission::admit(const Submission& write, bool takes_writes, std::size_t& growth) {
  const node::DiskSpace space = node_.disk().disk_space();
  const bool is_halted = node_.is_halted();
  const bool is_exempt = wire::is_essential(write.kind, write.opcode);
  const bool has_disk = space == node::DiskSpace::enough || (space == node::DiskSpace::low && is_exempt);
  const bool can_queue =
      takes_writes && !is_halted && has_disk && node_.writes().has_room(write.request.size() + write.credentials_bytes);
  // When snapshots keep failing, a standalone server refuses writes, or its log would grow beyond what a restart can
  // load. A cluster member needs no such limit, because it can resync from the leader.
  const bool is_log_full =
      node_.snapshots().is_stuck() && node_.core().configuration().members.size() <= 1 && !is_exempt;
  if (can_queue && !is_log_full && has_memory(write, growth)) {
    return true;
  }
  ++stats_.refused;
  stats_.refused_for_log += is_log_full ? 1U : 0U;
  // Decide whether the cause is long-lasting. If `can_queue` is true, the cause was the tree's or the log's size limit.
  const bool lasts = can_queue || is_log_full || is_halted || space == node::DiskSpace::none;
  last_refusal_ = space == node::DiskSpace::low ? Refusal::disk_low : (lasts ? Refusal::lasting : Refusal::busy);
  return false;
}

// Whether the write fits within the tree's memory limit. A client needs a session to clean up a full tree, so new
// sessions are still admitted while all sessions together use at most an eighth of the limit (S-202).
bool WriteAdmission::has_memory(const Submission& write, std::size_t& growth) {
  // With this much memory left, a write's growth is not estimated. All writes in flight together add far less.
  constexpr std::size_t margin_bytes = 512U << 20;
  constexpr std::size_t bytes_per_session = 256;  // The approximate memory of a session, including its index entries.
  constexpr std::size_t sessions_divisor = 8;
  const std::size_t limit =
      std::min(config_.tree_bytes_max == 0 ? SIZE_MAX : config_.tree_bytes_max, capacity_.bytes_max);
  const bool has_acl_ids = tree_.acls().size() < capacity_.acls_max;
  const std::size_t used = used_budget(tree_, limit) + queue_.pending_growth();
  if (has_acl_ids && used + margin_bytes <= limit) {
    return true;
  }
  growth = growth_of(write, tree_, decode_scratch_, request_);
  const bool is_exempt = write.kind == wire::CommandKind::create_session
                             ? tree_.sessions().size() * bytes_per_session <= limit / sessions_divisor
                             : growth == 0;
  const bool fits = is_exempt || (has_acl_ids && used + growth <= limit);
  stats_.refused_for_memory += fits ? 0U : 1U;
  return fits;
}

}  // namespace quorate::replica
