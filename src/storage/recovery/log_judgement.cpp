// What the log reader makes of what it finds: a torn tail or damage, and where the log continues.

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "storage/recovery/log_reading.hpp"

namespace quorate::storage {

void LogReader::report(Damage damage) {
  damage.stops_start = damage.stops_start && stops_start_;
  if (damage.stops_start) {
    damage.explanation += fmt::format("; {}", log_advice);
  }
  contents_.damage.push_back(std::move(damage));
}

void LogReader::report_header(const SegmentFile& segment, const std::string& fault) {
  report(Damage{.kind = Damage::Kind::bad_header,
                .stops_start = true,
                .file = segment.path,
                .offset = 0,
                .index = next(last_),
                .explanation = fmt::format("the segment cannot be read: {}", fault)});
}

// What shows that the bad record in the newest segment is no torn write; empty if nothing does.
std::string LogReader::proof_of_damage(const SegmentFile& file, const Evidence& evidence, Remains remains) const {
  const std::uint64_t position = log_position(file.sequence, offset_);
  const std::optional<LogMark>& mark = contents_.mark;
  const Index hint = std::max(hint_, evidence.commit_hint);
  if (!evidence.judged) {
    return "the data after the last valid record is neither empty nor a record";
  }
  if (evidence.synced_through >= position) {
    return "a record fails its checksum although a later record proves that it was flushed";
  }
  if (mark && mark->end > position) {
    return fmt::format("{} although entries up to {} were flushed",
                       remains == Remains::nothing ? "the log ends here" : "a record fails its checksum",
                       raw(mark->last.index));
  }
  if (remains == Remains::nothing && evidence.records == 0) {
    return {};  // Whether the log may end here is for judge_end().
  }
  if (hint > last_) {
    return fmt::format("a record fails its checksum although entries up to {} were committed", raw(hint));
  }
  if (snapshot_.index > last_ && !is_installing_) {
    return fmt::format("a record fails its checksum although a snapshot holds entries up to {}", raw(snapshot_.index));
  }
  const bool is_damage = remains == Remains::damage && mark && !mark->is_final;
  return is_damage ? "the last record fails its checksum, and an interrupted write does not explain that" : "";
}

// No valid record stands at offset_: the log's end, a torn write, or damage?
void LogReader::judge(const SegmentFile& file, SegmentReader& reader, bool newest) {
  const std::uint64_t offset = offset_;
  const ByteView bad = reader.view(offset, formats::log_block_bytes);
  // What named the record before it was its successor, even if no mark of a record is left.
  const bool was_chained =
      chain_ != 0 && bad.size() >= formats::record_header_bytes && formats::peek_chain(bad) == chain_;
  const auto claim = formats::peek_record(bad, file.header->generation);
  const std::uint64_t written_as = was_chained ? formats::peek_generation(bad) : file.header->generation;
  // Behind the newest start's own header it is a leftover of one that was cut short: earlier versions did not clear it.
  const bool has_old_header = written_as != file.header->generation &&
                              file.header->starts < directory_.identity().starts &&
                              reader.record(offset, written_as).has_value();
  const std::uint64_t generation = has_old_header ? written_as : file.header->generation;
  // Earlier releases, which keep no mark, leave stale records in the segments that they recycle.
  const bool is_own = was_chained || (claim && claim->position == offset);
  const Remains remains = contents_.mark ? examine(reader, offset, generation)
                          : is_own       ? Remains::torn_write
                                         : Remains::nothing;
  const bool is_readable = reader.read_error().empty();
  const Evidence evidence = search(reader, offset + formats::log_block_bytes, generation);
  contents_.last_seen = std::max(contents_.last_seen, evidence.last_index);
  contents_.had_peers = contents_.had_peers || evidence.has_peers;
  term_behind_ = std::max(term_behind_, evidence.term);
  Damage damage{.kind = Damage::Kind::corrupt_record, .file = file.path, .offset = offset, .index = next(last_)};
  if (!newest) {
    damage.explanation = "a record in the middle of the log fails its checksum, and later segments follow it";
  } else if (has_old_header) {
    damage.explanation = "the log continues in this segment, but its header is older than its records";
  } else {
    damage.explanation = proof_of_damage(file, evidence, remains);
  }
  if (!is_readable && (!damage.explanation.empty() || !contents_.mark)) {
    damage.explanation = reader.read_error() +
                         ". To repair a standalone server, first copy the directory to a healthy disk with a tool that "
                         "replaces unreadable blocks with zeros (ddrescue)";
  }
  if (!damage.explanation.empty()) {
    stopped_ = true;
    report(std::move(damage));
  } else if (remains != Remains::nothing || evidence.records > 0) {
    // After a clean stop, or where the record was empty, no entry can be missing.
    const bool is_harmless =
        (contents_.mark && contents_.mark->is_final) || (remains == Remains::empty_record && evidence.records == 0);
    contents_.recovered.may_lack_last = !is_harmless;
    damage.kind = Damage::Kind::torn_tail;
    damage.stops_start = false;
    damage.explanation = is_harmless
                             ? "the data after the last entry fails its checksum and is ignored; nothing is lost"
                             : "the last write fails its checksum and is ignored; most likely a crash "
                               "interrupted it before it was acknowledged";
    contents_.damage.push_back(std::move(damage));
  }
}

// The log goes on behind what was read, in a segment after `newest`.
void LogReader::continue_here(std::size_t newest) {
  Wal::Position& position = contents_.position;
  position = Wal::Position{};
  position.sequence = files_[newest].sequence;
  position.chain = chain_;
  position.synced_through = synced_through_;
  position.first_index = next(last_);
  position.keep_bytes = offset_;
  if (!unproven_.empty()) {
    const Unproven& oldest = unproven_.front();
    position.chain = oldest.chain_before;
    position.first_index = next(oldest.last_before);
    position.keep_bytes = oldest.offset;
    for (const Unproven& record : unproven_) {
      if (raw(record.first) != 0 && (raw(position.tail_first) == 0 || record.first < position.tail_first)) {
        position.tail_first = record.first;
      }
      if (record.payload.size() > 0) {
        position.tail.emplace_back(record.payload.view());
      }
    }
  }
  position.map = map_;
  position.replace_newest = position.keep_bytes <= formats::log_block_bytes;
  position.last_index = last_;
  for (std::size_t i = 0; i <= newest; ++i) {
    if (files_[i].header && begins_anew(*files_[i].header)) {
      position.voided.insert(position.voided.end(), position.segments.begin(), position.segments.end());
      position.segments.clear();
    }
    // One whose header is lost is needed no longer than the next that has one; `newest` has.
    std::size_t known = i;
    while (!files_[known].header) {
      ++known;
    }
    if (!(position.replace_newest && i == newest)) {
      // And never used again: its disk may be bad there.
      const std::uint64_t bytes = files_[i].header ? files_[i].bytes : 0;
      position.segments.push_back(Segment{files_[i].sequence, files_[known].header->first_index, bytes});
    }
  }
}

// Nothing of the log can be used: it begins anew behind the snapshot. Where that is not because a snapshot is being
// installed, only repair acts on it.
void LogReader::continue_after_snapshot() {
  contents_.recovered.entries.clear();
  levels_.clear();
  contents_.cut_off.clear();
  cut_off_from(0);
  Wal::Position position;
  position.sequence = directory_.newest_segment();
  for (const SegmentFile& file : files_) {
    position.sequence = std::max(position.sequence, file.sequence);
    if (is_installing_) {
      position.voided.push_back(Segment{.sequence = file.sequence, .file_bytes = file.bytes});
    }
  }
  position.map.begin_anew(snapshot_.index, snapshot_.term);
  position.first_index = next(snapshot_.index);
  position.last_index = snapshot_.index;
  contents_.position = std::move(position);
  last_ = snapshot_.index;
}

void LogReader::judge_end(std::size_t end) {
  const SegmentFile& newest = files_[end - 1];
  if (end < files_.size()) {
    report(Damage{.kind = Damage::Kind::missing_segment,
                  .stops_start = true,
                  .file = segment_path(directory_, newest.sequence + 1),
                  .offset = 0,
                  .index = next(last_),
                  .explanation = fmt::format("the file is missing, although {} exists", files_[end].path)});
  } else if (newest.sequence < directory_.newest_segment()) {
    report(Damage{.kind = Damage::Kind::missing_segment,
                  .stops_start = true,
                  .file = segment_path(directory_, newest.sequence + 1),
                  .offset = 0,
                  .index = next(last_),
                  .explanation = "the file is missing although it had been flushed; the end of the log is lost"});
  } else if (newest.bytes < newest.header->file_bytes) {
    report(Damage{
        .kind = Damage::Kind::cut_segment,
        .stops_start = true,
        .file = newest.path,
        .offset = newest.bytes,
        .index = next(last_),
        .explanation = fmt::format(
            "the file has {} bytes but was created with {}: it was truncated, and any records past its end are lost",
            newest.bytes, newest.header->file_bytes)});
  } else if (const auto& mark = contents_.mark; mark && segment_of(mark->end) == newest.sequence &&
                                                mark->generation != newest.header->generation &&
                                                newest.header->starts < directory_.identity().starts) {
    report_header(newest, "it is an older file of the same name");
  } else if (hint_ > last_) {
    report(Damage{
        .kind = Damage::Kind::beyond_log,
        .stops_start = true,
        .file = newest.path,
        .offset = offset_,
        .index = next(last_),
        .explanation = fmt::format("entries up to {} were committed, but the log ends at {}", raw(hint_), raw(last_))});
  } else if (snapshot_.index > last_ && !is_installing_) {
    report(Damage{.kind = Damage::Kind::gap,
                  .stops_start = true,
                  .file = newest.path,
                  .offset = offset_,
                  .index = next(last_),
                  .explanation = fmt::format("the log ends at entry {}, before the snapshot's {}", raw(last_),
                                             raw(snapshot_.index))});
  }
}

// Two histories: which of them is this server's cannot be told from here. The snapshot checks as a whole, so it is what
// a repair would keep.
void LogReader::judge_stranger() {
  report(Damage{
      .kind = Damage::Kind::other_history,
      .stops_start = true,
      .file = stranger_->file,
      .offset = stranger_->offset,
      .index = snapshot_.index,
      .explanation = fmt::format(
          "the log has entry {} in term {}, but the snapshot has it in term {}: one of them was copied from elsewhere",
          raw(snapshot_.index), raw(stranger_->term), raw(snapshot_.term))});
}

// A record that checks and says what cannot be.
void LogReader::judge_early() {
  report(Damage{
      .kind = Damage::Kind::corrupt_record,
      .stops_start = true,
      .file = early_->file,
      .offset = early_->offset,
      .index = next(snapshot_.index),
      .explanation = fmt::format("a record has a valid checksum but invalid contents: {}", early_->explanation)});
}

// No segment leads to the first entry that is needed.
void LogReader::judge_absence() {
  const Index due = next(snapshot_.index);
  if (!files_.empty()) {
    const std::string& fault = files_.front().fault;
    report(Damage{.kind = Damage::Kind::gap,
                  .stops_start = true,
                  .file = files_.front().path,
                  .offset = 0,
                  .index = due,
                  .explanation = fmt::format("neither a snapshot nor the log holds entry {}{}{}", raw(due),
                                             fault.empty() ? "" : "; the segment cannot be read: ", fault)});
  } else if (directory_.newest_segment() != 0) {
    report(Damage{.kind = Damage::Kind::missing_segment,
                  .stops_start = true,
                  .file = segment_path(directory_, directory_.newest_segment()),
                  .offset = 0,
                  .index = due,
                  .explanation =
                      "all log files are missing: if dataLogDir was changed, set it back, and if its volume is not "
                      "mounted, mount it; otherwise the log is lost"});
  }
}

}  // namespace quorate::storage
