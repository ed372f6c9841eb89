#include "storage/recovery/log_cut.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.hpp"
#include "formats/entry/batch.hpp"
#include "storage/recovery/loss_review.hpp"
#include "storage/recovery/salvage.hpp"
#include "storage/snapshot/install.hpp"
#include "storage/whole_file.hpp"

namespace quorate::storage {

namespace {

constexpr std::uint64_t rewritten_bytes_max = std::uint64_t{2} << 30U;  // They go into one segment.

// Release 0.3.0 looks for the number without leading zeros. It must not find it, because it would keep the sessions.
std::string acceptance_name(const StoredLoss& loss) {
  return fmt::format("accept-loss-{:020}", loss.first_segment);
}

// What a later start needs to make the ceiling exact. It has room for one unknown end.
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

// The snapshot may contradict a log that lacks its end, because the missing records may have replaced those entries.
bool has_two_histories(const Recovery& recovery) {
  const auto first = std::ranges::find_if(recovery.log.damage, &Damage::stops_start);
  return first != recovery.log.damage.end() && first->kind == Damage::Kind::other_history && !recovery.is_incomplete;
}

// The core takes no run that ends in a later term than its own. Such entries were never acknowledged.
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

std::vector<std::string> encode_records(std::span<const raft::Entry> entries) {
  std::vector<std::string> payloads;
  while (!entries.empty()) {
    if (payloads.empty() || payloads.back().size() >= limits::batch_bytes_soft) {
      payloads.emplace_back();
    }
    const std::size_t length = formats::batch_length(entries);
    formats::encode_batch(payloads.back(), entries.first(length));
    entries = entries.subspan(length);
  }
  return payloads;
}

// What an earlier repair has kept makes room, so that a failing disk does not fill up with copies.
Result<void> empty_folder(const DataDirectory& directory, const std::string& folder) {
  Disk& disk = directory.disk();
  Result<void> done = disk.make_directory(folder);
  const Result<std::vector<std::string>> names = done ? disk.list(folder) : std::unexpected(done.error());
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    const bool is_own = name.ends_with(".log") || name.ends_with(".snapshot") || name.ends_with(".install") ||
                        name.starts_with("accept-loss-");
    done = done && is_own ? disk.remove(fmt::format("{}/{}", folder, name)) : done;
  }
  return done ? disk.sync_directory(folder) : done;
}

// The paths lie in one directory.
Result<void> move_into(Disk& disk, const std::vector<std::string>& paths, const std::string& folder) {
  if (paths.empty()) {
    return {};
  }
  Result<void> done = disk.make_directory(folder);
  for (const std::string& path : paths) {
    done = done ? move_file(disk, path, folder + path.substr(path.rfind('/'))) : done;
  }
  done = done ? disk.sync_directory(folder) : done;
  return done ? disk.sync_directory(paths.front().substr(0, paths.front().rfind('/'))) : done;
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
  Result<void> read;
  for (const std::uint64_t sequence : *sequences) {
    if (read && sequence >= log.first_segment && sequence < newest) {
      read = salvage.read(directory.log_directory(), sequence);
    }
  }
  if (read = read ? salvage.read(directory.log_directory(), newest) : read; !read) {
    return std::unexpected(read.error());
  }
  const std::optional<raft::LogId> last = find_last(log.mark, salvage.end(), newest);
  // Without a mark of this release, only a valid record that a blank block follows shows where the log ended.
  const bool knows_vote = log.mark ? last || !directory.has_lost_slot()
                                   : salvage.end().is_whole && salvage.end().offset > formats::log_block_bytes &&
                                         salvage.end().remains == Remains::nothing &&
                                         (last || salvage.hard_state().term != Term{});
  // A segment's header that is newer than the identity file shows that this is an older copy of that file.
  if (!knows_vote || (directory.mark() && !log.mark)) {
    return std::nullopt;
  }
  LogCut cut{.loss = {.first_segment = newest + 1},
             .hard_state = later_of(log.recovered.hard_state, salvage.hard_state()),
             .has_torn_tail = last && log.mark && !log.mark->is_final && salvage.end().remains == Remains::torn_write};
  const Term term = cut.hard_state.term;
  cut.loss.ceiling = last.value_or(term == Term{} ? raft::LogId{} : raft::LogId{term, raft::unknown_index});
  cut.loss.configuration = log.mark && !directory.has_lost_slot() ? log.mark->configuration : cut.loss.ceiling;
  cut.loss.unread = note_unread(directory.loss(), log.mark, newest, cut.loss.ceiling);
  if (const std::optional<StoredLoss> earlier = directory.loss()) {
    cut.loss.ceiling = std::max(cut.loss.ceiling, earlier->ceiling);
    cut.loss.configuration = std::max(cut.loss.configuration, earlier->configuration);
  }
  return cut;
}

Result<void> return_snapshot(DataDirectory& directory, Recovery& recovery) {
  Disk& disk = directory.disk();
  const std::string path = snapshot_path(directory, recovery.snapshot->index);
  Result<void> done = move_file(disk, std::exchange(recovery.snapshot->path, path), path);
  done = done ? disk.sync_directory(directory.snapshot_directory()) : done;
  std::erase_if(recovery.damage, [&path](const Damage& damage) { return damage.file == path; });
  return done ? disk.sync_directory(directory.salvaged_snapshot_directory()) : done;
}

Result<bool> revise_loss(DataDirectory& directory, std::optional<LogCut>& cut, Recovery& recovery) {
  StoredLoss loss = cut ? cut->loss : *directory.loss();
  const Result<std::optional<FoundEnd>> found = review_loss(directory, loss, recovery);
  if (!found || !*found) {
    return found ? Result<bool>(false) : std::unexpected(found.error());
  }
  Wal::Position& position = recovery.log.position;
  // The new log may be ahead of its mark, and record_loss() needs a ceiling that covers both.
  loss.ceiling = std::max((*found)->ceiling, raft::LogId{.term = position.last_term, .index = position.last_index});
  loss.configuration = std::min(loss.configuration, loss.ceiling);
  loss.unread = UnreadEnd{};
  // A crash may have come between the last flush and the mark of its term.
  position.hard_state = later_of(position.hard_state, {.term = loss.ceiling.term, .vote = NodeId{}});
  recovery.log.recovered.hard_state = position.hard_state;
  Result<void> done;
  if ((*found)->may_lack_last) {
    recovery.log.recovered.may_lack_last = position.may_lack_last = true;
    done = directory.record_doubt(true);
  }
  if (cut) {
    cut->loss = loss;
    cut->hard_state = later_of(cut->hard_state, position.hard_state);
  } else if (done) {
    done = directory.record_loss(loss, position.hard_state);
  }
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

Result<void> begin_cut(DataDirectory& directory, const LogCut& cut, Recovery& recovery) {
  Result<void> done;
  if (!directory.loss()) {
    done = empty_folder(directory, directory.salvaged_snapshot_directory());
    done = done ? empty_folder(directory, directory.salvage_directory()) : done;
  }
  done = done && cut.has_torn_tail ? directory.record_doubt(true) : done;
  done = done ? directory.record_loss(cut.loss, cut.hard_state) : done;
  raft::Recovered& recovered = recovery.log.recovered;
  recovered.hard_state = cut.hard_state;
  recovered.may_lack_last = recovered.may_lack_last || cut.has_torn_tail;
  const Wal::Position& before = recovery.log.position;
  Wal::Position position;
  position.sequence = cut.loss.first_segment - 1;
  position.first_index = next(recovered.snapshot.index);
  position.tail = encode_records(recovered.entries);
  position.tail_first = recovered.entries.empty() ? Index{} : position.first_index;
  position.last_index = Index{raw(recovered.snapshot.index) + recovered.entries.size()};
  position.last_term = before.last_term;
  position.hard_state = cut.hard_state;
  position.configuration = cut.loss.configuration;
  position.commit_hint = recovered.commit_hint;
  position.map.begin_anew(recovered.snapshot.index, recovered.snapshot.term);
  position.install = before.install;
  position.may_lack_last = recovered.may_lack_last;
  recovery.log.position = std::move(position);
  recovery.log.first_segment = cut.loss.first_segment;
  return done;
}

void resume_cut(const DataDirectory& directory, Recovery& recovery) {
  const std::uint64_t first = directory.loss()->first_segment;
  if (recovery.log.first_segment >= first) {
    const auto is_old = [first](const Segment& segment) { return segment.sequence < first; };
    std::erase_if(recovery.log.position.segments, is_old);
    std::erase_if(recovery.log.position.voided, is_old);
  }
}

Result<raft::Loss> finish_cut(DataDirectory& directory, const Recovery& recovery) {
  const StoredLoss loss = *directory.loss();
  Result<std::vector<std::uint64_t>> sequences = list_segments(directory, directory.log_directory());
  if (!sequences) {
    return std::unexpected(sequences.error());
  }
  std::vector<std::string> segments;
  for (const std::uint64_t sequence : *sequences) {
    // A read error may have passed before the cut came about. The old log is then the log.
    if (sequence < loss.first_segment && recovery.log.first_segment >= loss.first_segment) {
      segments.push_back(segment_path(directory, sequence));
    }
  }
  std::vector<std::string> snapshots;
  for (const Damage& damage : recovery.damage) {
    if (damage.kind == Damage::Kind::bad_snapshot) {
      snapshots.push_back(damage.file);
    }
  }
  Result<void> moved = move_into(directory.disk(), segments, directory.salvage_directory());
  moved = moved ? move_into(directory.disk(), snapshots, directory.salvaged_snapshot_directory()) : moved;
  return moved ? read_loss(directory, recovery) : std::unexpected(moved.error());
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

Result<void> write_acceptance(const DataDirectory& directory, const StoredLoss& loss) {
  Disk& disk = directory.disk();
  if (auto made = disk.make_directory(directory.salvage_directory()); !made) {
    return made;
  }
  const auto written = write_whole_file(disk, directory.salvage_directory(), acceptance_name(loss), "accepted\n");
  return written ? Result<void>{} : std::unexpected(written.error());
}

bool is_accepted(const DataDirectory& directory, const StoredLoss& loss) {
  return directory.accepted_before().value_or(0) == loss.first_segment;
}

}  // namespace quorate::storage
