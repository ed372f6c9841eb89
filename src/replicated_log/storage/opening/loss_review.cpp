#include "replicated_log/storage/opening/loss_review.hpp"

#include <algorithm>
#include <vector>

#include "replicated_log/storage/opening/unmarked_loss.hpp"
#include "replicated_log/storage/segment/segment.hpp"

namespace quorate::storage {

namespace {

// Lists the old segments whose entries may still be recovered. The list is empty once the loss has been accepted.
Result<std::vector<OldSegment>> list_revivable_segments(const DataDirectory& directory, const StoredLoss& loss) {
  const Result<std::uint64_t> accepted = directory.accepted_before();
  if (!accepted) {
    return std::unexpected(accepted.error());
  }
  return *accepted == loss.first_segment ? std::vector<OldSegment>{} : list_old_segments(directory, loss);
}

// Whether the run goes beyond `last`, and is known to follow it.
bool continues_log(const raft::SalvagedRun& run, raft::LogId last) {
  const raft::Entry& first = run.entries.front();
  if (first.index > next(last.index) || run.entries.back().index <= last.index) {
    return false;
  }
  return first.index <= last.index ? run.entries[raw(last.index) - raw(first.index)].term == last.term
                                   : raw(last.index) == 0 || run.previous_term == last.term || first.term == last.term;
}

}  // namespace

// An up-to-date mark has the last entry. Otherwise the newest segment has to show it, so that segment must end cleanly
// or with a torn write.
std::optional<raft::LogId> find_last(const std::optional<LogMark>& mark, const Salvage::End& end,
                                     std::uint64_t sequence) {
  if (mark && (mark->is_final || mark->is_current)) {
    return mark->last;
  }
  if (!end.is_whole || end.has_zeroed_mark || (mark && end.remains == Remains::damage)) {
    return std::nullopt;
  }
  return mark && mark->end >= log_position(sequence, end.offset) ? mark->last : end.last;
}

Result<std::optional<FoundEnd>> review_loss(const DataDirectory& directory, const StoredLoss& loss,
                                            const Recovery& recovery) {
  if (loss.ceiling.index != raft::unknown_index) {
    return std::nullopt;
  }
  Result<std::vector<OldSegment>> segments = list_revivable_segments(directory, loss);
  if (!segments) {
    return std::unexpected(segments.error());
  }
  if (!loss.unread) {
    return review_unmarked_loss(directory, *segments, recovery);
  }
  const UnreadEnd& unread = *loss.unread;
  std::erase_if(*segments, [&unread](const OldSegment& each) { return each.sequence > unread.segment; });
  if (segments->empty() || segments->back().sequence != unread.segment) {
    return std::nullopt;
  }
  Salvage salvage(directory, unread.mark, raft::unknown_index);
  for (const OldSegment& segment : *segments) {
    if (const Result<void> read = salvage.read(segment.folder, segment.sequence); !read) {
      return std::unexpected(read.error());
    }
  }
  const std::optional<raft::LogId> last = find_last(unread.mark, salvage.end(), unread.segment);
  // plan_cut() has raised the stored mark's last entry to that of the snapshot. If the records go up to the mark but
  // not up to that entry, later ones were zeroed.
  const Salvage::End& end = salvage.end();
  const bool reaches_mark = unread.mark.end <= log_position(unread.segment, end.offset);
  if (!last || (reaches_mark && end.last && *end.last < unread.mark.last)) {
    return std::nullopt;
  }
  return FoundEnd{.ceiling = std::max(*last, unread.other_ceiling),
                  .may_lack_last = salvage.end().remains == Remains::torn_write};
}

Result<void> add_salvaged_entries(const DataDirectory& directory, Recovery& recovery) {
  const std::optional<StoredLoss> loss = directory.loss();
  const auto segments = loss ? list_revivable_segments(directory, *loss) : std::vector<OldSegment>{};
  if (!segments) {
    return std::unexpected(segments.error());
  }
  raft::Recovered& log = recovery.log.recovered;
  Salvage salvage(directory, recovery.log.mark, log.commit_hint);
  for (const OldSegment& segment : *segments) {
    if (Result<void> read = salvage.read(segment.folder, segment.sequence); !read) {
      return read;
    }
  }
  Wal::Position& position = recovery.log.position;
  for (const raft::SalvagedRun& run : salvage.take_runs()) {
    recovery.log.last_seen = std::max(recovery.log.last_seen, run.entries.back().index);
    if (continues_log(run, {.term = position.last_term, .index = position.last_index})) {
      const raft::Entries rest = run.entries.from(raw(position.last_index) + 1 - raw(run.entries.front().index));
      log.entries.insert(log.entries.end(), rest.begin(), rest.end());
      position.last_term = rest.back().term;
      position.last_index = rest.back().index;
      log.commit_hint = std::clamp(run.commit, log.commit_hint, position.last_index);
    }
  }
  return {};
}

Result<bool> would_find_more(const DataDirectory& directory, Recovery recovery, raft::LogId last) {
  const std::optional<StoredLoss> loss = directory.loss();
  const auto found_end = loss ? review_loss(directory, *loss, recovery) : std::optional<FoundEnd>();
  const Result<void> added = found_end ? add_salvaged_entries(directory, recovery) : std::unexpected(found_end.error());
  if (!added) {
    return std::unexpected(added.error());
  }
  const raft::LogId now{.term = recovery.log.position.last_term, .index = recovery.log.position.last_index};
  // Entries of a later term than the mark's were never acknowledged.
  const Term term = directory.mark().value_or(LogMark{}).hard_state.term;
  return *found_end || recovery.is_snapshot_salvaged || (now > last && now.term <= term);
}

}  // namespace quorate::storage
