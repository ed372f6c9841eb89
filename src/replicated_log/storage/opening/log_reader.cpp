#include "replicated_log/storage/opening/log_reader.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/storage/opening/log_end.hpp"
#include "replicated_log/storage/opening/log_replay.hpp"
#include "replicated_log/storage/segment/segment_reader.hpp"

namespace quorate::storage {

namespace {

constexpr std::size_t window_bytes = 1U << 20;
// Checking for a stop request may take a system call, so it is done once in this many bytes.
constexpr std::uint64_t stop_check_bytes = 4U << 20;

// LogReader walks through the segments, and passes their records to a LogReplay until it meets the end or damage.
// Parameters such as `start` and `at` are positions in the list of files.
class LogReader {
 public:
  LogReader(DataDirectory& directory, const SegmentList& segments, const SnapshotPoint& snapshot,
            const RecoverOptions& options)
      : directory_(directory),
        segments_(segments),
        files_(segments.files()),
        snapshot_(snapshot),
        options_(options),
        replay_(directory, snapshot) {}

  Result<LogContents> read();

 private:
  Result<void> read_older(std::size_t start);
  Result<void> read_needed(std::size_t start);
  Result<std::size_t> read_run(std::size_t start, std::size_t stop);
  Result<void> read_segment(const SegmentFile& segment, const SegmentFile* following);
  Result<void> read_cut_off();
  [[nodiscard]] bool must_stop(std::uint64_t scanned);

  [[nodiscard]] std::optional<Fault> check_continuation(const SegmentFile& segment) const;
  [[nodiscard]] LogEnd examine_end(const SegmentFile& segment, SegmentReader& reader, bool is_newest) const;
  void note_end(const SegmentFile& segment, const LogEnd& end);
  void note_evidence(const Evidence& evidence);
  void check_length(std::size_t end);
  void note_absent_log();
  Damage& report(Damage::Kind kind, Fault fault, std::string file, std::uint64_t offset = 0);

  void continue_in(std::size_t newest);
  void continue_after_snapshot();
  void conclude();

  DataDirectory& directory_;
  const SegmentList& segments_;
  const std::vector<SegmentFile>& files_;
  const SnapshotPoint snapshot_;
  const RecoverOptions& options_;
  LogReplay replay_;
  LogContents contents_;

  std::uint64_t offset_ = 0;  // The end of the last valid record in the current segment.
  std::uint64_t next_stop_check_ = 0;
  bool has_met_damage_ = false;
  bool has_torn_write_ = false;
  Term term_after_damage_{};  // The highest term in the valid records beyond the damage.
};

Result<LogContents> LogReader::read() {
  contents_.segments = files_.size();
  contents_.has_unreadable = segments_.has_unreadable();
  // A segment of a later start shows that the identity file is an older copy, so its mark is out of date.
  contents_.mark = segments_.starts() <= directory_.identity().starts ? directory_.mark() : std::nullopt;
  if (const std::optional<std::size_t> start = segments_.first_needed(snapshot_)) {
    if (const auto older = options_.everything ? read_older(*start) : Result<void>(); !older) {
      return std::unexpected(older.error());
    }
    if (const auto needed = read_needed(*start); !needed) {
      return std::unexpected(needed.error());
    }
  } else {
    note_absent_log();
    continue_after_snapshot();
  }
  if (const auto rest = read_cut_off(); !rest) {
    return std::unexpected(rest.error());
  }
  conclude();
  return std::move(contents_);
}

// The snapshot covers the segments before `start`, so damage in them loses nothing.
Result<void> LogReader::read_older(std::size_t start) {
  std::size_t older = 0;
  for (; files_[older].fault; ++older) {  // The segment at `start` has a valid header, so this loop ends.
    report(Damage::Kind::bad_header, *files_[older].fault, files_[older].path);
  }
  if (older < start && segments_.end_of_run(older) > start) {
    if (const Result<std::size_t> read = read_run(older, start); !read) {
      return std::unexpected(read.error());
    }
  }
  for (Damage& damage : contents_.damage) {
    damage.stops_start = false;
  }
  has_met_damage_ = false;
  return {};
}

Result<void> LogReader::read_needed(std::size_t start) {
  const std::size_t end = segments_.end_of_run(start);
  contents_.first_segment = files_[start].sequence;
  const Result<std::size_t> newest = read_run(start, end);
  if (!newest) {
    return std::unexpected(newest.error());
  }
  if (!has_met_damage_) {
    check_length(end);
  }
  // A conflict is not damage while a snapshot from the leader is being installed, because that snapshot replaces the
  // log.
  const std::optional<Damage>& conflict = replay_.conflict();
  if (conflict && !(conflict->kind == Damage::Kind::other_history && snapshot_.is_installing)) {
    contents_.damage.push_back(*conflict);
  }
  if (conflict || snapshot_.id.index > replay_.last()) {
    continue_after_snapshot();
  } else {
    continue_in(*newest);
  }
  return {};
}

// Reads the segments in [start, stop) up to the first damage. Returns the last segment whose records it has read.
Result<std::size_t> LogReader::read_run(std::size_t start, std::size_t stop) {
  const std::size_t end = segments_.end_of_run(start);
  replay_.restart(*files_[start].header, segments_.expected_entries(start, stop, snapshot_.id.index));
  for (std::size_t at = start;; ++at) {
    const SegmentFile& segment = files_[at];
    replay_.enter_segment(*segment.header);
    if (const Result<void> read = read_segment(segment, at + 1 < end ? &files_[at + 1] : nullptr); !read) {
      return std::unexpected(read.error());
    }
    if (has_met_damage_ || at + 1 == stop) {
      if (contents_.mark && contents_.mark->generation == segment.header->generation) {
        replay_.prove_before(contents_.mark->end);
      }
      return at;
    }
    if (std::optional<Fault> fault = check_continuation(files_[at + 1])) {
      report(Damage::Kind::bad_header, std::move(*fault), files_[at + 1].path);
      has_met_damage_ = true;
      return at;
    }
  }
}

std::optional<Fault> LogReader::check_continuation(const SegmentFile& segment) const {
  const Index due = next(replay_.last());
  if (segment.header && segment.header->first_index != due) {
    return Fault{.cause = Fault::Cause::skips_entries, .found = raw(segment.header->first_index), .expected = raw(due)};
  }
  if (segment.restarts_log()) {
    return Fault{.cause = Fault::Cause::restarts_after_unusable_snapshot, .found = raw(replay_.last())};
  }
  return segment.fault;
}

// The header of the following segment holds the checksum of this one's last record. Any records after that one were
// cut off or copied by a later start.
Result<void> LogReader::read_segment(const SegmentFile& segment, const SegmentFile* following) {
  auto reader = SegmentReader::open(directory_.disk(), segment.path, window_bytes);
  if (!reader) {
    return std::unexpected(reader.error());
  }
  const std::uint64_t bytes_before = std::exchange(contents_.bytes, contents_.bytes + segment.bytes);
  const bool knows_end = following != nullptr && following->header && !following->restarts_log();
  offset_ = formats::log_block_bytes;
  while (!knows_end || following->header->chain != replay_.chain()) {
    if (must_stop(bytes_before + offset_)) {
      return failure(ErrorCode::refused, "shutdown was requested while reading the log");
    }
    const std::optional<formats::DecodedRecord> record = reader->record(offset_, segment.header->generation);
    if (!record || record->header.chain != replay_.chain()) {
      // If the following segment does not continue this one, check_continuation() reports that instead.
      if (following == nullptr || knows_end) {
        note_end(segment, examine_end(segment, *reader, following == nullptr));
        contents_.has_unreadable = contents_.has_unreadable || !reader->read_error().empty();
      }
      return reader->access();
    }
    const Result<std::optional<Fault>> fault = replay_.add(segment, offset_, *record);
    if (!fault) {
      return failure(fault.error().code,
                     fmt::format("{} at offset {}: {}", segment.path, offset_, fault.error().message));
    }
    if (fault->has_value()) {
      report(Damage::Kind::corrupt_record, **fault, segment.path, offset_);
      has_met_damage_ = true;
      return {};
    }
    offset_ += record->bytes;
    ++contents_.records;
  }
  return {};
}

bool LogReader::must_stop(std::uint64_t scanned) {
  if (!options_.should_stop || scanned < next_stop_check_) {
    return false;
  }
  next_stop_check_ = scanned + stop_check_bytes;
  return options_.should_stop();
}

LogEnd LogReader::examine_end(const SegmentFile& segment, SegmentReader& reader, bool is_newest) const {
  const formats::SegmentHeader& header = *segment.header;
  const ByteView block = reader.view(offset_, formats::log_block_bytes);
  // If the block repeats the previous record's checksum, it was written as the next record.
  const bool was_chained = replay_.chain() != 0 && block.size() >= formats::record_header_bytes &&
                           formats::peek_chain(block) == replay_.chain();
  const auto claim = formats::peek_record(block, header.generation);
  const std::uint64_t written_as = was_chained ? formats::peek_generation(block) : header.generation;
  // A valid next record of another generation shows that the header is stale. The last start's segment is exempt,
  // because earlier releases left the records of an interrupted start in it.
  const bool has_old_header = written_as != header.generation && header.starts < directory_.identity().starts &&
                              reader.record(offset_, written_as).has_value();
  const std::uint64_t generation = has_old_header ? written_as : header.generation;
  // Releases before 0.3.0 write no mark, and leave stale records in recycled segments without a table of old sectors.
  // In their logs, a block counts as written only if it looks like the next record.
  Remains remains = was_chained || (claim && claim->position == offset_) ? Remains::torn_write : Remains::nothing;
  if (contents_.mark) {
    remains = examine(reader, offset_, generation);
  }
  return {.position = log_position(segment.sequence, offset_),
          .is_newest_segment = is_newest,
          .last = replay_.last(),
          .commit_hint = replay_.commit_hint(),
          .snapshot = snapshot_.is_installing ? Index{} : snapshot_.id.index,
          .mark = contents_.mark,
          .remains = remains,
          .has_old_header = has_old_header,
          .read_error = reader.read_error(),
          .later = search(reader, offset_ + formats::log_block_bytes, generation)};
}

void LogReader::note_end(const SegmentFile& segment, const LogEnd& end) {
  note_evidence(end.later);
  if (const std::optional<Fault> damage = find_damage(end)) {
    report(Damage::Kind::corrupt_record, *damage, segment.path, offset_);
    has_met_damage_ = true;
  } else if (const std::optional<Fault> torn = find_torn_tail(end)) {
    report(Damage::Kind::torn_tail, *torn, segment.path, offset_).stops_start = false;
    has_torn_write_ = torn->cause == Fault::Cause::torn_write;
  }
}

void LogReader::note_evidence(const Evidence& evidence) {
  contents_.last_seen = std::max(contents_.last_seen, evidence.last_index);
  contents_.had_peers = contents_.had_peers || evidence.has_peers;
  term_after_damage_ = std::max(term_after_damage_, evidence.term);
}

// The segments before `end` are valid. This looks for evidence that the log once went further.
void LogReader::check_length(std::size_t end) {
  using enum Damage::Kind;
  using enum Fault::Cause;
  const SegmentFile& newest = files_[end - 1];
  const std::optional<LogMark>& mark = contents_.mark;
  const Index last = replay_.last();
  const std::string next_path = segment_path(directory_, newest.sequence + 1);
  if (end < files_.size()) {
    report(missing_segment, {.cause = inner_segment_missing, .detail = files_[end].path}, next_path);
  } else if (newest.sequence < directory_.newest_segment()) {
    report(missing_segment, {.cause = newest_segment_missing}, next_path);
  } else if (newest.bytes < newest.header->file_bytes) {
    report(cut_segment, {.cause = segment_truncated, .found = newest.bytes, .expected = newest.header->file_bytes},
           newest.path, newest.bytes);
  } else if (mark && segment_of(mark->end) == newest.sequence && mark->generation != newest.header->generation &&
             newest.header->starts < directory_.identity().starts) {
    report(bad_header, {.cause = header_outdated}, newest.path);
  } else if (replay_.commit_hint() > last) {
    report(beyond_log, {.cause = ends_before_commit, .found = raw(last), .expected = raw(replay_.commit_hint())},
           newest.path, offset_);
  } else if (snapshot_.id.index > last && !snapshot_.is_installing) {
    report(gap, {.cause = ends_before_snapshot, .found = raw(last), .expected = raw(snapshot_.id.index)}, newest.path,
           offset_);
  }
}

// No segment continues the snapshot. That is damage, unless this directory has never had a log.
void LogReader::note_absent_log() {
  const Index due = next(snapshot_.id.index);
  if (!files_.empty()) {
    const Fault fault = files_.front().fault.value_or(Fault{.cause = Fault::Cause::begins_after_snapshot});
    report(Damage::Kind::gap, fault, files_.front().path).index = due;
  } else if (directory_.newest_segment() != 0) {
    const std::string path = segment_path(directory_, directory_.newest_segment());
    report(Damage::Kind::missing_segment, {.cause = Fault::Cause::all_segments_missing}, path).index = due;
  }
}

Damage& LogReader::report(Damage::Kind kind, Fault fault, std::string file, std::uint64_t offset) {
  return contents_.damage.emplace_back(Damage{.kind = kind,
                                              .fault = std::move(fault),
                                              .file = std::move(file),
                                              .offset = offset,
                                              .index = next(replay_.last())});
}

// Fills in the result for a log whose usable part ends in `files_[newest]`.
void LogReader::continue_in(std::size_t newest) {
  contents_.feature_level = replay_.feature_level();
  contents_.recovered.entries = replay_.take_entries();
  contents_.position = replay_.position(offset_);
  LogPosition& position = contents_.position;
  position.sequence = files_[newest].sequence;
  position.replace_newest = position.keep_bytes <= formats::log_block_bytes;
  for (std::size_t i = 0; i <= newest; ++i) {
    if (files_[i].restarts_log()) {
      position.voided.insert(position.voided.end(), position.segments.begin(), position.segments.end());
      position.segments.clear();
    }
    // A segment without a valid header takes the first index of the next one that has one. It gets the size 0, which
    // keeps its file from being recycled.
    std::size_t known = i;
    while (!files_[known].header) {
      ++known;
    }
    if (i < newest || !position.replace_newest) {
      position.segments.push_back({.sequence = files_[i].sequence,
                                   .first_index = files_[known].header->first_index,
                                   .file_bytes = known == i ? files_[i].bytes : 0});
    }
  }
  for (std::size_t i = newest + 1; i < files_.size(); ++i) {
    contents_.cut_off.push_back(files_[i].sequence);
  }
}

// No entry of the log is usable, so it has to restart after the snapshot.
void LogReader::continue_after_snapshot() {
  LogPosition& position = contents_.position;
  position.sequence = directory_.newest_segment();
  for (const SegmentFile& file : files_) {
    contents_.cut_off.push_back(file.sequence);
    position.sequence = std::max(position.sequence, file.sequence);
    if (snapshot_.is_installing) {
      position.voided.push_back({.sequence = file.sequence, .file_bytes = file.bytes});
    }
  }
  position.map.begin_anew(snapshot_.id.index, snapshot_.id.term);
  position.first_index = next(snapshot_.id.index);
  position.last_index = snapshot_.id.index;
}

// The segments beyond the damage show which terms must not be used again, and how far the log went.
Result<void> LogReader::read_cut_off() {
  for (const SegmentFile& segment : files_) {
    if (!segment.header || !std::ranges::binary_search(contents_.cut_off, segment.sequence)) {
      continue;
    }
    auto reader = SegmentReader::open(directory_.disk(), segment.path, window_bytes);
    if (!reader) {
      return std::unexpected(reader.error());
    }
    note_evidence(search(*reader, formats::log_block_bytes, segment.header->generation));
    if (!reader->access()) {
      return reader->access();
    }
  }
  return {};
}

// Combines the records, the headers, the snapshot and the mark into the state that the Raft core starts from.
void LogReader::conclude() {
  raft::HardState hard_state = replay_.hard_state();
  for (const SegmentFile& segment : files_) {
    if (segment.header && segment.header->hard_state.term > hard_state.term) {
      hard_state = segment.header->hard_state;
    }
  }
  const bool is_damaged = std::ranges::any_of(contents_.damage, &Damage::stops_start);
  const Term newest_term =
      std::max({replay_.highest_term(), snapshot_.id.term, is_damaged ? term_after_damage_ : Term{}});
  if (hard_state.term < newest_term) {
    hard_state = {.term = newest_term, .vote = NodeId{}};
  }
  raft::Recovered& recovered = contents_.recovered;
  LogPosition& position = contents_.position;
  // The mark wins if it has another vote than the log in the same term, because a vote is sent only once it is in the
  // mark. The two can differ if the log's volume was unmounted for a while.
  recovered.hard_state = contents_.mark ? later_of(contents_.mark->hard_state, hard_state) : hard_state;
  recovered.snapshot = snapshot_.id;
  recovered.commit_hint = std::clamp(replay_.commit_hint(), snapshot_.id.index, position.last_index);
  position.hard_state = recovered.hard_state;
  position.commit_hint = recovered.commit_hint;
  position.last_term = recovered.entries.empty() ? snapshot_.id.term : recovered.entries.back().term;
  position.configuration = contents_.mark ? contents_.mark->configuration : position.last();
  contents_.starts = std::max(segments_.starts(), replay_.starts());
  contents_.last_seen = std::max(contents_.last_seen, replay_.highest_index());
  // If an earlier start has cut off a torn write, only the identity file still records that.
  contents_.set_doubt(has_torn_write_ || directory_.is_in_doubt());
}

}  // namespace

Result<LogContents> read_log(DataDirectory& directory, const SnapshotPoint& snapshot, const RecoverOptions& options) {
  const Result<SegmentList> segments = SegmentList::read(directory);
  if (!segments) {
    return std::unexpected(segments.error());
  }
  return LogReader(directory, *segments, snapshot, options).read();
}

}  // namespace quorate::storage
