#include "replica/writes/write_admission.hpp"

#include <algorithm>

#include "replica/writes/growth.hpp"

namespace quorate::replica {
bool WriteAdmission::admit(const Submission& write, bool takes_writes, std::size_t& growth) {
  const node::DiskSpace space = node_.disk().disk_space();
  const bool is_halted = node_.is_halted();
  const bool is_exempt = wire::is_essential(write.kind, write.opcode);
  const bool has_disk = space == node::DiskSpace::enough || (space == node::DiskSpace::low && is_exempt);
  const bool can_queue =
      takes_writes && !is_halted && has_disk && node_.writes().has_room(write.request.size() + write.credentials_bytes);
  // A standalone server must not let its log grow beyond what a restart can load. A cluster member could resync from
  // the leader instead.
  const bool is_log_full =
      node_.snapshots().is_stuck() && node_.core().configuration().members.size() <= 1 && !is_exempt;
  if (can_queue && !is_log_full && has_memory(write, growth)) {
    return true;
  }
  ++stats_.refused;
  stats_.refused_for_log += is_log_full ? 1U : 0U;
  // If `can_queue` is true, the write was refused because of a memory limit.
  const bool lasts = can_queue || is_log_full || is_halted || space == node::DiskSpace::none;
  last_refusal_ = space == node::DiskSpace::low ? Refusal::disk_low : (lasts ? Refusal::lasting : Refusal::busy);
  return false;
}

// A client needs a session to clean up a full tree, so new sessions have their own share of the limit (S-202).
bool WriteAdmission::has_memory(const Submission& write, std::size_t& growth) {
  constexpr std::size_t margin_bytes = 512U << 20;  // Far more than the writes in flight can add.
  constexpr std::size_t bytes_per_session = 256;    // Roughly, with its index entries.
  constexpr std::size_t sessions_divisor = 8;
  const std::size_t limit = config_.tree_bytes_max;
  if (limit == 0) {
    return true;
  }
  const std::size_t used = used_budget(tree_, limit) + queue_.pending_growth();
  if (used + margin_bytes <= limit) {
    return true;
  }
  growth = growth_of(write, tree_, decode_scratch_, request_);
  const bool is_exempt = write.kind == wire::CommandKind::create_session
                             ? tree_.sessions().size() * bytes_per_session <= limit / sessions_divisor
                             : growth == 0;
  const bool fits = is_exempt || used + growth <= limit;
  stats_.refused_for_memory += fits ? 0U : 1U;
  return fits;
}

}  // namespace quorate::replica
