#include "replicated_log/storage/opening/salvage.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/segment/segment.hpp"

namespace quorate::storage {

namespace {

constexpr std::size_t salvage_chunk_bytes = 1U << 20;

}  // namespace

Result<std::vector<std::uint64_t>> list_segments(const DataDirectory& directory, const std::string& folder) {
  const Result<std::vector<std::string>> names = directory.names_in(folder);
  if (!names) {
    return std::unexpected(names.error());
  }
  std::vector<std::uint64_t> sequences;
  for (const std::string& name : *names) {
    if (const std::optional<std::uint64_t> sequence = parse_segment_name(name)) {
      sequences.push_back(*sequence);
    }
  }
  return sequences;
}

Result<std::vector<OldSegment>> list_old_segments(const DataDirectory& directory, const StoredLoss& loss) {
  const Result<std::uint64_t> accepted = directory.accepted_before();
  if (!accepted) {
    return std::unexpected(accepted.error());
  }
  std::vector<OldSegment> segments;
  for (const std::string& folder : {directory.salvage_directory(), directory.log_directory()}) {
    const Result<std::vector<std::uint64_t>> sequences = list_segments(directory, folder);
    if (!sequences) {
      return std::unexpected(sequences.error());
    }
    for (const std::uint64_t sequence : *sequences) {
      if (sequence < loss.first_segment && (sequence >= *accepted || *accepted == loss.first_segment)) {
        segments.insert(std::ranges::upper_bound(segments, sequence, {}, &OldSegment::sequence),
                        {.sequence = sequence, .folder = folder});
      }
    }
  }
  return segments;
}

// If a segment's header is damaged, its generation is taken from the mark or the first record. Later blocks cannot be
// trusted, because they may hold a client's value that imitates a record.
std::optional<std::uint64_t> Salvage::find_generation(SegmentReader& segment, std::uint64_t sequence) {
  const Result<formats::SegmentHeader> header =
      formats::decode_segment_header(segment.view(0, formats::log_block_bytes));
  if (header && header->incarnation != directory_.identity().incarnation_high) {
    return std::nullopt;
  }
  const bool is_own = header && header->sequence == sequence;
  end_.is_whole = !is_own || segment.bytes() >= header->file_bytes;
  if (mark_ && segment_of(mark_->end) == sequence) {
    end_.is_whole = end_.is_whole && segment.bytes() >= offset_of(mark_->end);
    return mark_->generation;
  }
  if (is_own) {
    hard_state_ = later_of(hard_state_, header->hard_state);
    return header->generation;
  }
  const ByteView first = segment.view(formats::log_block_bytes, formats::log_block_bytes);
  const std::uint64_t claimed = first.size() < formats::log_block_bytes ? 0 : formats::peek_generation(first);
  end_.is_whole = false;  // The first record may be a misdirected write that was meant for another file.
  return segment.record(formats::log_block_bytes, claimed) ? std::optional(claimed) : std::nullopt;
}

Result<void> Salvage::read(const std::string& folder, std::uint64_t sequence) {
  end_.is_whole = false;
  end_.offset = formats::log_block_bytes;
  auto segment = SegmentReader::open(directory_.disk(), folder + "/" + segment_name(sequence), salvage_chunk_bytes);
  const std::optional<std::uint64_t> generation = segment ? find_generation(*segment, sequence) : std::nullopt;
  if (generation) {
    read_records(*segment, sequence, *generation);
  } else {
    end_ = End{};
    has_hole_ = true;
  }
  if (segment) {
    return segment->access();
  }
  const bool counts_as_empty = segment.error().code == ErrorCode::not_found ||
                               (is_damage(segment.error()) && folder == directory_.salvage_directory());
  return counts_as_empty ? Result<void>{} : std::unexpected(segment.error());
}

void Salvage::read_records(SegmentReader& segment, std::uint64_t sequence, std::uint64_t generation) {
  const auto header = formats::decode_segment_header(segment.view(0, formats::log_block_bytes));
  if (!header || header->chain != chain_) {
    end_.last.reset();
  }
  has_hole_ = has_hole_ || !header || (header->chain != chain_ && header->chain != 0 && chain_ != 0);
  for (std::uint64_t offset = end_.offset; offset + formats::log_block_bytes <= segment.bytes();) {
    const std::optional<formats::DecodedRecord> record = segment.record(offset, generation);
    offset += record ? record->bytes : formats::log_block_bytes;
    if (record) {
      has_hole_ = has_hole_ || record->header.position != end_.offset;
      take(*record);
      end_.offset = offset;
    }
  }
  const std::uint64_t marked = mark_ && segment_of(mark_->end) == sequence ? offset_of(mark_->end) : 0;
  if (marked > end_.offset) {
    const std::string block = segment.written(marked - formats::log_block_bytes, formats::log_block_bytes);
    end_.has_zeroed_mark = block.find_first_not_of('\0') == std::string::npos;
  }
  // Without a header, the file's original length is unknown. Only a further block after the last record then shows that
  // no records were truncated.
  const bool knows_length = header && header->sequence == sequence;
  end_.is_whole =
      end_.is_whole && (knows_length || std::max(marked, end_.offset) + formats::log_block_bytes <= segment.bytes());
  end_.remains = examine(segment, std::max(marked, end_.offset), generation);
}

void Salvage::take(const formats::DecodedRecord& record) {
  if (std::exchange(chain_, record.checksum) != record.header.chain) {
    close_run();
    end_.last.reset();
  }
  hard_state_ = later_of(hard_state_, record.header.hard_state.value_or(raft::HardState{}));
  std::optional<raft::LogId> follows = formats::record_link(record);
  const Blob payload = Blob::copy(record.payload);
  end_.last = payload.size() == 0 && follows ? follows : end_.last;
  std::vector<raft::Entry> batch;
  for (std::size_t at = 0; at < payload.size();) {
    batch.clear();
    const Result<std::size_t> length = formats::decode_batch(payload.slice(at, payload.size() - at), batch);
    const auto is_sound = [this](const raft::Entry& entry) {
      return entry.index <= after_ || formats::check_entry(directory_.format(), entry).has_value();
    };
    if (!length || !std::ranges::all_of(batch, is_sound)) {
      close_run();
      end_.last.reset();
      return;
    }
    at += *length;
    const raft::LogId last{.term = batch.back().term, .index = batch.back().index};
    add(batch, follows ? follows : end_.last);
    follows.reset();
    end_.last = last;
  }
  commit_ = std::max(commit_, record.header.commit_hint);
}

// Adds a batch to the current run, or begins a new run. `follows` is ignored unless it is the entry just before the
// batch.
void Salvage::add(std::vector<raft::Entry>& batch, std::optional<raft::LogId> follows) {
  const auto first = std::ranges::upper_bound(batch, after_, {}, &raft::Entry::index);
  if (first != batch.begin()) {
    follows = raft::LogId{.term = batch.front().term, .index = std::prev(first)->index};
  }
  const bool replaces_all = !entries_.empty() && batch.front().index <= entries_.front().index;
  const bool keeps_previous = replaces_all && batch.front().index == entries_.front().index;
  while (!entries_.empty() && entries_.back().index >= batch.front().index) {
    entries_.pop_back();  // A batch replaces all entries from its first index on.
  }
  if (first == batch.end()) {
    return;
  }
  if (!entries_.empty()) {
    const raft::Entry& before = entries_.back();
    if (next(before.index) != first->index || first->term < before.term || first->time < before.time) {
      close_run();
    }
  }
  if (entries_.empty() && !keeps_previous) {
    previous_term_ = follows && next(follows->index) == first->index ? std::optional(follows->term) : std::nullopt;
  }
  std::move(first, batch.end(), std::back_inserter(entries_));
}

// Each run has its own commit index. A later commit hint does not apply to it, because records that are missing in
// between may have replaced its entries.
void Salvage::close_run() {
  if (!entries_.empty()) {
    runs_.push_back({.previous_term = previous_term_, .entries = std::exchange(entries_, {}), .commit = commit_});
  }
  commit_ = Index{};
}

std::vector<raft::SalvagedRun> Salvage::take_runs() {
  close_run();
  return std::move(runs_);
}

}  // namespace quorate::storage
