#include "replicated_log/storage/opening/log_replay.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>

#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/formats/packing.hpp"

namespace quorate::storage {

namespace {

// Data of a newer version is an error. Anything else that does not decode is damage.
Result<std::optional<Fault>> as_fault(const Error& error) {
  if (error.code == ErrorCode::unsupported) {
    return std::unexpected(error);
  }
  return Fault{.cause = Fault::Cause::undecodable, .detail = error.message};
}

// Neither the term nor the time may go back. `cause` is reported if the term does.
std::optional<Fault> check_not_older(const raft::Entry& entry, Term term, WallTime time, Fault::Cause cause) {
  if (entry.term < term) {
    return Fault{.cause = cause, .found = raw(entry.term), .expected = raw(term)};
  }
  if (entry.time < time) {
    return Fault{.cause = Fault::Cause::time_goes_back,
                 .found = static_cast<std::uint64_t>(raw(entry.time)),
                 .expected = static_cast<std::uint64_t>(raw(time))};
  }
  return std::nullopt;
}

}  // namespace

void LogReplay::restart(const formats::SegmentHeader& first, std::size_t expected_entries) {
  entries_.clear();
  entries_.reserve(expected_entries);
  levels_.clear();
  last_ = previous(first.first_index);
  last_term_ = Term{};
  last_time_ = WallTime{};
  commit_hint_ = Index{};
  hard_state_ = first.hard_state;
  other_history_.reset();
  too_old_.reset();
  chain_ = first.chain;
  synced_through_ = 0;
  unproven_.clear();
  // The term before the segment's first entry is known only at the very beginning and at the snapshot (K-22).
  std::optional<Term> term;
  if (raw(last_) == 0) {
    term = Term{};
  } else if (last_ == snapshot_.id.index) {
    term = snapshot_.id.term;
  }
  map_.begin_anew(last_, term);
}

// A segment is begun only after all earlier ones have been flushed.
void LogReplay::enter_segment(const formats::SegmentHeader& header) {
  prove_through(log_position(header.sequence, 0));
  if (header.hard_state.term >= hard_state_.term) {
    hard_state_ = header.hard_state;
  }
}

Result<std::optional<Fault>> LogReplay::add(const SegmentFile& segment, std::uint64_t offset,
                                            const formats::DecodedRecord& record) {
  const formats::RecordHeader& header = record.header;
  const std::uint64_t position = log_position(segment.sequence, offset);
  if (record.has_unknown_flags) {
    return formats::newer_than_known("log record", "a flag");
  }
  if (header.synced_through >= position) {
    return Fault{.cause = Fault::Cause::proves_later_records};
  }
  if (header.hard_state) {
    const raft::HardState& now = *header.hard_state;
    const bool is_second_vote =
        now.term == hard_state_.term && hard_state_.vote != NodeId{} && now.vote != hard_state_.vote;
    if (now.term < hard_state_.term || is_second_vote) {
      return Fault{.cause = Fault::Cause::vote_goes_back};  // I-102
    }
    hard_state_ = now;
  }
  // The entries share a copy of the payload, because the caller reuses its buffer.
  Unproven added{
      .position = position, .chain_before = chain_, .last_before = last_, .payload = Blob::copy(record.payload)};
  if (auto fault = add_batches(segment, added); !fault || fault->has_value()) {
    return fault;
  }
  prove_through(header.synced_through);
  commit_hint_ = std::max(commit_hint_, header.commit_hint);
  unproven_.push_back(std::move(added));
  chain_ = record.checksum;
  return std::nullopt;
}

Result<std::optional<Fault>> LogReplay::add_batches(const SegmentFile& segment, Unproven& record) {
  const Blob& payload = record.payload;
  std::vector<raft::Entry> batch;
  for (std::size_t at = 0; at < payload.size();) {
    batch.clear();
    const Result<std::size_t> length = formats::decode_batch(payload.slice(at, payload.size() - at), batch);
    if (!length) {
      return as_fault(length.error());
    }
    compare_with_snapshot(segment, offset_of(record.position), batch);
    record.batches.push_back({.first = batch.front().index,
                              .last = batch.back().index,
                              .term = batch.front().term,
                              .position = record.position,
                              .in_payload = static_cast<std::uint32_t>(at)});
    if (auto fault = add_entries(batch); !fault || fault->has_value()) {
      return fault;
    }
    at += *length;
  }
  return std::nullopt;
}

// A batch replaces all entries from its first index on.
Result<std::optional<Fault>> LogReplay::add_entries(std::vector<raft::Entry>& batch) {
  const raft::Entry& first = batch.front();
  if (std::optional<Fault> fault = check_order(first)) {
    return fault;
  }
  while (!levels_.empty() && levels_.back().index >= first.index) {
    levels_.pop_back();
  }
  const auto kept = std::ranges::upper_bound(batch, snapshot_.id.index, {}, &raft::Entry::index);
  for (auto entry = kept; entry != batch.end(); ++entry) {
    if (const Result<void> checked = check_contents(*entry); !checked) {
      return as_fault(checked.error());
    }
  }
  while (!entries_.empty() && entries_.back().index >= first.index) {
    entries_.pop_back();
  }
  last_ = batch.back().index;
  last_term_ = first.term;
  last_time_ = first.time;
  highest_term_ = std::max(highest_term_, last_term_);
  highest_index_ = std::max(highest_index_, last_);
  std::move(kept, batch.end(), std::back_inserter(entries_));
  return std::nullopt;
}

// A batch is compared with the entry before its first one, and not with the end of the log. The entries that it
// replaces may have later terms (dissertation, figure 3.7).
std::optional<Fault> LogReplay::check_order(const raft::Entry& first) const {
  using enum Fault::Cause;
  if (first.index > next(last_)) {
    return Fault{.cause = skips_entries, .found = raw(first.index), .expected = raw(next(last_))};
  }
  if (first.index <= commit_hint_) {
    return Fault{.cause = replaces_committed, .found = raw(first.index)};
  }
  if (first.index == next(last_)) {
    return check_not_older(first, last_term_, last_time_, term_goes_back);
  }
  if (entries_.empty() || first.index <= entries_.front().index) {
    return check_not_older(first, Term{}, WallTime{}, term_goes_back);  // The entry before it was not kept.
  }
  const raft::Entry& before = entries_[raw(first.index) - raw(entries_.front().index) - 1];
  return check_not_older(first, before.term, before.time, term_goes_back);
}

// Checks that this version can apply the entry, and notes its feature level and start counter.
Result<void> LogReplay::check_contents(const raft::Entry& entry) {
  const auto facts = formats::check_entry(directory_.format(), entry);
  if (!facts) {
    return failure(facts.error().code, fmt::format("entry {}: {}", raw(entry.index), facts.error().message));
  }
  if (facts->feature_level != 0) {
    levels_.push_back({.index = entry.index, .level = facts->feature_level});
  }
  const Identity& identity = directory_.identity();
  const formats::StreamId& stream = facts->command.stream;
  if (entry.kind == raft::EntryKind::command && stream.server == identity.node &&
      stream.incarnation == identity.incarnation_high) {
    starts_ = std::max(starts_, stream.start);
  }
  return {};
}

// A conflict is only noted here, because a later batch may still replace the conflicting entry.
void LogReplay::compare_with_snapshot(const SegmentFile& segment, std::uint64_t offset,
                                      const std::vector<raft::Entry>& batch) {
  const raft::LogId snapshot = snapshot_.id;
  const raft::Entry& first = batch.front();
  const Index last = batch.back().index;
  if (first.index <= snapshot.index) {
    other_history_.reset();
    if (last >= snapshot.index && first.term != snapshot.term) {
      const Fault fault{
          .cause = Fault::Cause::term_differs_from_snapshot, .found = raw(first.term), .expected = raw(snapshot.term)};
      other_history_ = Damage{.kind = Damage::Kind::other_history,
                              .fault = fault,
                              .file = segment.path,
                              .offset = offset,
                              .index = snapshot.index};
    }
  }
  if (first.index <= next(snapshot.index)) {
    too_old_.reset();
    const auto fault = check_not_older(first, snapshot.term, snapshot_.time, Fault::Cause::term_before_snapshot);
    if (last > snapshot.index && fault) {
      too_old_ = Damage{.kind = Damage::Kind::corrupt_record,
                        .fault = *fault,
                        .file = segment.path,
                        .offset = offset,
                        .index = next(snapshot.index)};
    }
  }
}

void LogReplay::prove_before(std::uint64_t end) {
  const auto later = std::ranges::lower_bound(unproven_, end, {}, &Unproven::position);
  if (later != unproven_.begin()) {
    prove_through(std::prev(later)->position);
  }
}

// Notes that the records up to `position` were flushed. A start does not copy such records to its new segment, so their
// positions are final and can go into the map.
void LogReplay::prove_through(std::uint64_t position) {
  synced_through_ = std::max(synced_through_, position);
  auto record = unproven_.begin();
  for (; record != unproven_.end() && record->position <= position; ++record) {
    for (const PlacedBatch& batch : record->batches) {
      map_.add(batch);
    }
  }
  unproven_.erase(unproven_.begin(), record);
}

LogPosition LogReplay::position(std::uint64_t offset) const {
  const Unproven* const oldest = unproven_.empty() ? nullptr : &unproven_.front();
  LogPosition position;
  position.chain = oldest != nullptr ? oldest->chain_before : chain_;
  position.synced_through = synced_through_;
  position.first_index = next(oldest != nullptr ? oldest->last_before : last_);
  position.keep_bytes = oldest != nullptr ? offset_of(oldest->position) : offset;
  position.last_index = last_;
  position.map = map_;
  for (const Unproven& record : unproven_) {
    for (const PlacedBatch& batch : record.batches) {
      position.tail_first = raw(position.tail_first) == 0 ? batch.first : std::min(position.tail_first, batch.first);
    }
    if (record.payload.size() > 0) {
      position.tail.emplace_back(record.payload.view());
    }
  }
  return position;
}

std::uint32_t LogReplay::feature_level() const {
  return levels_.empty() ? 0 : std::ranges::max(levels_, {}, &Level::level).level;
}

}  // namespace quorate::storage
