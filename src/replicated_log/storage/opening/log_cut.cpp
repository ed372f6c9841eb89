#include "replicated_log/storage/opening/log_cut.hpp"

#include <algorithm>
#include <vector>

#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/storage/opening/loss_review.hpp"
#include "replicated_log/storage/opening/salvage.hpp"

namespace quorate::storage {

namespace {

constexpr std::uint64_t rewritten_bytes_max = std::uint64_t{2} << 30U;  // The intact entries must fit into one segment.

// Returns the facts that a later start needs to find the old log's exact end. The identity file has space for only one
// unknown end, so if two cuts both have one, neither is kept.
std::optional<UnreadEnd> note_unread(const std::optional<StoredLoss>& earlier, const std::optional<LogMark>& mark,
                                     std::uint64_t newest, raft::LogId ceiling) {
  const bool is_exact = ceiling.index != raft::unknown_index;
  if (!earlier || earlier->ceiling.index != raft::unknown_index) {
    return is_exact || !mark ? UnreadEnd{}
                             : UnreadEnd{.segment = newest,
                                         .mark = {.end = mark->end, .generation = mark->generation, .last = mark->last},
                                         .other_ceiling = earlier ? earlier->ceiling : raft::LogId{}};
  }
  return earlier->unread.transform([&](UnreadEnd unread) {
    unread.other_ceiling = std::max(unread.other_ceiling, ceiling);
    return is_exact ? unread : UnreadEnd{};
  });
}

// Whether the log and the snapshot come from different histories. A conflict does not prove that if the log's end is
// missing, because the missing records may have replaced the conflicting entries.
bool has_two_histories(const Recovery& recovery) {
  const auto first = std::ranges::find_if(recovery.log.damage, &Damage::stops_start);
  return first != recovery.log.damage.end() && first->kind == Damage::Kind::other_history && !recovery.is_incomplete;
}

// Drops the entries with a term above `term`, the server's current one. They were never acknowledged, and the
// Raft core would reject a run that contains them.
std::vector<raft::SalvagedRun> up_to_term(std::vector<raft::SalvagedRun> runs, Term term) {
  for (raft::SalvagedRun& run : runs) {
    const auto* const later = std::ranges::upper_bound(run.entries, term, {}, &raft::Entry::term);
    if (later != run.entries.end()) {
      run.entries = std::vector<raft::Entry>(run.entries.begin(), later);
    }
  }
  std::erase_if(runs, [](const raft::SalvagedRun& run) { return run.entries.empty(); });
  return runs;
}

// Whether the server can be sure of its last term and vote. `knows_end` says whether its last entry is known.
bool knows_vote(const DataDirectory& directory, const LogContents& log, const Salvage& salvage, bool knows_end) {
  if (log.mark) {
    // A lost slot may have held a later vote, which only the end of the log would also show.
    return knows_end || !directory.has_lost_slot();
  }
  if (directory.mark()) {
    return false;  // read_log() has discarded the mark, because the identity file is an outdated copy.
  }
  // Without any mark, the log has to end intact: with a valid record that is followed by a blank block.
  const Salvage::End& end = salvage.end();
  return end.is_whole && end.offset > formats::log_block_bytes && end.remains == Remains::nothing &&
         (knows_end || salvage.hard_state().term != Term{});
}

// Returns the snapshot's last entry if the damaged log must have held it, and otherwise entry 0. A snapshot that is
// being installed, or that has appeared during a repair, may come from a peer and proves nothing about that log.
raft::LogId reached_by_snapshot(const Recovery& recovery) {
  const bool is_own = !recovery.log.position.install && (!recovery.is_incomplete || recovery.is_snapshot_salvaged);
  return is_own ? recovery.log.recovered.snapshot : raft::LogId{};
}

}  // namespace

Result<std::optional<LogCut>> plan_cut(const DataDirectory& directory, const Recovery& recovery) {
  const LogContents& log = recovery.log;
  std::uint64_t bytes = 0;
  for (const raft::Entry& entry : log.recovered.entries) {
    bytes += formats::batch_header_bytes + formats::batch_entry_overhead_max + entry.command.size();
  }
  if (bytes > rewritten_bytes_max || has_two_histories(recovery)) {
    return std::nullopt;
  }
  const Result<std::vector<std::uint64_t>> sequences = list_segments(directory, directory.log_directory());
  if (!sequences) {
    return std::unexpected(sequences.error());
  }
  const std::uint64_t newest = std::max(directory.newest_segment(), sequences->empty() ? 0 : sequences->back());
  Salvage salvage(directory, log.mark, raft::unknown_index);
  for (const std::uint64_t sequence : *sequences) {
    if (sequence >= log.first_segment && sequence < newest) {
      if (const auto read = salvage.read(directory.log_directory(), sequence); !read) {
        return std::unexpected(read.error());
      }
    }
  }
  if (const auto read = salvage.read(directory.log_directory(), newest); !read) {
    return std::unexpected(read.error());
  }
  const std::optional<raft::LogId> apparent = find_last(log.mark, salvage.end(), newest);
  const raft::LogId reached = reached_by_snapshot(recovery);
  // Zeroed records look like unused space. If the snapshot proves that there were more, the true end is lost for good.
  const bool has_exact_mark = log.mark && (log.mark->is_final || log.mark->is_current);
  const bool is_false_end = apparent && !has_exact_mark && apparent->index < reached.index;
  const std::optional<raft::LogId> last = is_false_end ? std::nullopt : apparent;
  if (!knows_vote(directory, log, salvage, last.has_value())) {
    return std::nullopt;
  }
  LogCut cut{.loss = {.first_segment = newest + 1},
             .hard_state = later_of(log.recovered.hard_state, salvage.hard_state()),
             .has_torn_tail = last && log.mark && !log.mark->is_final && salvage.end().remains == Remains::torn_write};
  const Term term = cut.hard_state.term;
  cut.loss.ceiling = last.value_or(term == Term{} ? raft::LogId{} : raft::LogId{term, raft::unknown_index});
  cut.loss.configuration = log.mark && !directory.has_lost_slot() ? log.mark->configuration : cut.loss.ceiling;
  cut.loss.unread = note_unread(directory.loss(), is_false_end ? std::nullopt : log.mark, newest, cut.loss.ceiling);
  if (cut.loss.unread && cut.loss.unread->segment != 0) {
    // review_loss() makes the same check once it can read the old log. The snapshot may have been replaced by then.
    cut.loss.unread->mark.last = std::max(cut.loss.unread->mark.last, reached);
  }
  if (const std::optional<StoredLoss> earlier = directory.loss()) {
    cut.loss.ceiling = std::max(cut.loss.ceiling, earlier->ceiling);
    cut.loss.configuration = std::max(cut.loss.configuration, earlier->configuration);
  }
  return cut;
}

Result<raft::Loss> read_loss(const DataDirectory& directory, const Recovery& recovery) {
  const StoredLoss loss = *directory.loss();
  const auto old = list_old_segments(directory, loss);
  if (!old) {
    return std::unexpected(old.error());
  }
  Salvage salvage(directory, recovery.log.mark, recovery.log.recovered.commit_hint);
  for (const OldSegment& segment : *old) {
    if (const Result<void> read = salvage.read(segment.folder, segment.sequence); !read) {
      return std::unexpected(read.error());
    }
  }
  return raft::Loss{.ceiling = loss.ceiling,
                    .configuration = loss.configuration,
                    .salvage = up_to_term(salvage.take_runs(), recovery.log.recovered.hard_state.term)};
}

bool is_accepted(const DataDirectory& directory, const StoredLoss& loss) {
  return directory.accepted_before().value_or(0) == loss.first_segment;
}

}  // namespace quorate::storage
