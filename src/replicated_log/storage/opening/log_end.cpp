#include "replicated_log/storage/opening/log_end.hpp"

#include <algorithm>

namespace quorate::storage {

namespace {

bool ends_cleanly(const LogEnd& end) {
  return end.remains == Remains::nothing && end.later.records == 0;
}

std::optional<Fault> find_proof(const LogEnd& end) {
  using enum Fault::Cause;
  if (!end.is_newest_segment) {
    return Fault{.cause = later_segment};
  }
  if (end.has_old_header) {
    return Fault{.cause = newer_than_header};
  }
  if (!end.later.judged) {
    return Fault{.cause = garbage_follows};
  }
  if (end.later.synced_through >= end.position) {
    return Fault{.cause = later_record};
  }
  if (end.mark && end.mark->end > end.position) {
    return Fault{.cause = end.remains == Remains::nothing ? ends_before_mark : covered_by_mark,
                 .expected = raw(end.mark->last.index)};
  }
  if (ends_cleanly(end)) {
    return std::nullopt;  // The caller still checks whether the log is long enough.
  }
  if (const Index commit = std::max(end.commit_hint, end.later.commit_hint); commit > end.last) {
    return Fault{.cause = covered_by_commit, .expected = raw(commit)};
  }
  if (end.snapshot > end.last) {
    return Fault{.cause = covered_by_snapshot, .expected = raw(end.snapshot)};
  }
  if (end.remains == Remains::damage && end.mark && !end.mark->is_final) {
    return Fault{.cause = no_unwritten_sector};
  }
  return std::nullopt;
}

}  // namespace

// If the identity file has no mark, any unreadable block counts as damage, because it may have been part of the log.
std::optional<Fault> find_damage(const LogEnd& end) {
  std::optional<Fault> proof = find_proof(end);
  if (!end.read_error.empty() && (proof || !end.mark)) {
    return Fault{.cause = Fault::Cause::unreadable_block, .detail = end.read_error};
  }
  return proof;
}

std::optional<Fault> find_torn_tail(const LogEnd& end) {
  if (ends_cleanly(end)) {
    return std::nullopt;
  }
  // No entry can be missing after a clean stop, or if the record held none.
  const bool is_harmless =
      (end.mark && end.mark->is_final) || (end.remains == Remains::empty_record && end.later.records == 0);
  return Fault{.cause = is_harmless ? Fault::Cause::harmless_remains : Fault::Cause::torn_write};
}

}  // namespace quorate::storage
