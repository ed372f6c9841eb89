// Reading entries back from the running log, for followers that lag.

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/ensure.hpp"
#include "formats/disk/log_format.hpp"
#include "formats/entry/batch.hpp"
#include "storage/log/wal_state.hpp"
#include "storage/segment/segment_reader.hpp"

namespace quorate::storage {
namespace {

// Read at once while no record is known to be longer.
constexpr std::size_t chunk_bytes = 64U << 10;
// What one part may be spread over: a read needs no more than these to be as long as the others.
constexpr std::size_t spans_max = 256;

// A segment, and what makes a record of it one of this life.
struct OpenSegment {
  SegmentReader reader;
  std::uint64_t generation = 0;

  static Result<OpenSegment> open(DataDirectory& directory, std::uint64_t sequence);
  // The record at `offset`; its payload is valid until the next call.
  Result<formats::DecodedRecord> read(std::uint64_t offset);
  [[nodiscard]] std::unexpected<Error> damaged(std::uint64_t offset, std::string_view what) const {
    const bool is_readable = reader.read_error().empty();
    return failure(is_readable ? ErrorCode::corrupt : ErrorCode::io,
                   fmt::format("{} at offset {}: {}", reader.path(), offset, is_readable ? what : reader.read_error()));
  }
};

Result<OpenSegment> OpenSegment::open(DataDirectory& directory, std::uint64_t sequence) {
  auto reader = SegmentReader::open(directory.disk(), segment_path(directory, sequence), chunk_bytes);
  if (!reader) {
    return std::unexpected(reader.error());
  }
  OpenSegment segment{.reader = std::move(*reader)};
  const auto header = formats::decode_segment_header(segment.reader.view(0, formats::log_block_bytes));
  if (!header || header->sequence != sequence) {
    return segment.damaged(0, "the segment header is corrupt");
  }
  segment.generation = header->generation;
  return segment;
}

Result<formats::DecodedRecord> OpenSegment::read(std::uint64_t offset) {
  auto record = reader.record(offset, generation);
  if (!record) {
    return damaged(offset, "a flushed record fails its checksum");
  }
  return *record;
}

}  // namespace

struct Wal::Read::Job {
  DataDirectory* directory = nullptr;
  ReadLimits limits;
  std::vector<LogMap::Span> spans;
  raft::LogId before;
  Index up_to{};

  std::vector<raft::Entry> entries;
  std::size_t bytes = 0;

  Result<void> read();
  Result<void> read_span(OpenSegment& segment, const LogMap::Span& span);
  void take(raft::Entry&& entry);
  [[nodiscard]] Index due() const { return next(entries.empty() ? before.index : entries.back().index); }
  [[nodiscard]] bool is_full() const { return due() > up_to || entries.size() >= limits.entries_max || is_long; }
  bool is_long = false;  // The next entry would be too many bytes.
};

void Wal::Read::Job::take(raft::Entry&& entry) {
  if (entry.index != due() || is_full()) {
    return;
  }
  bytes += sizeof(raft::Entry) + entry.command.size();
  is_long = !entries.empty() && bytes > limits.bytes_max;
  if (!is_long) {
    entries.push_back(std::move(entry));
  }
}

Result<void> Wal::Read::Job::read_span(OpenSegment& segment, const LogMap::Span& span) {
  std::uint64_t offset = offset_of(span.position);
  std::size_t at = span.in_payload;
  std::vector<raft::Entry> batch;
  for (Index expected = span.first; expected < span.end && !is_full();) {
    const auto record = segment.read(offset);
    if (!record) {
      return std::unexpected(record.error());
    }
    // A copy of its own: the entries share it.
    const Blob payload = at < record->payload.size() ? Blob::copy(record->payload.substr(at)) : Blob{};
    for (std::size_t done = 0; done < payload.size() && expected < span.end && !is_full();) {
      batch.clear();
      const auto length = formats::decode_batch(payload.slice(done, payload.size() - done), batch);
      if (!length) {
        return segment.damaged(offset, length.error().message);
      }
      if (batch.front().index != expected) {
        return segment.damaged(offset,
                               fmt::format("found entry {} instead of {}", raw(batch.front().index), raw(expected)));
      }
      expected = next(batch.back().index);
      done += *length;
      for (raft::Entry& entry : batch) {
        if (entry.index < span.end) {
          take(std::move(entry));
        }
      }
    }
    offset += record->bytes;
    at = 0;
  }
  return {};
}

Result<void> Wal::Read::Job::read() {
  std::optional<OpenSegment> segment;
  std::uint64_t open = 0;
  for (const LogMap::Span& span : spans) {
    if (is_full()) {
      break;
    }
    if (segment_of(span.position) != open) {
      open = segment_of(span.position);
      auto opened = OpenSegment::open(*directory, open);
      if (!opened) {
        return std::unexpected(opened.error());
      }
      segment.emplace(std::move(*opened));
    }
    if (auto done = read_span(*segment, span); !done) {
      return done;
    }
  }
  ensure(!entries.empty(), "the first span holds the first entry");
  return {};
}

Wal::Read::Read(std::unique_ptr<Job> job) : job_(std::move(job)) {}
Wal::Read::Read(Read&&) noexcept = default;
Wal::Read& Wal::Read::operator=(Read&&) noexcept = default;
Wal::Read::~Read() = default;

Result<void> Wal::Read::run() {
  return job_->read();
}

raft::LogId Wal::Read::before() const {
  return job_->before;
}

std::vector<raft::Entry> Wal::Read::take_entries() {
  return std::move(job_->entries);
}

std::optional<Wal::Read> Wal::take_read(raft::LogId bound, Index up_to, const ReadLimits& limits) {
  State& state = *state_;
  const auto before = state.map.newest_up_to(bound);
  if (!before) {
    return std::nullopt;
  }
  auto spans = state.map.spans(next(before->index), up_to, spans_max);
  if (spans.empty()) {
    return std::nullopt;
  }
  auto job = std::make_unique<Read::Job>();
  job->directory = state.directory;
  job->limits = limits;
  job->before = *before;
  job->up_to = std::min(up_to, state.map.last());
  job->spans = std::move(spans);
  state.being_read.push_back(segment_of(job->spans.front().position));
  return Read{std::move(job)};
}

void Wal::finish(Read&& read) {
  ensure(read.job_ != nullptr, "a read is finished once");
  const std::unique_ptr<Read::Job> job = std::move(read.job_);
  auto& being_read = state_->being_read;
  const auto own = std::ranges::find(being_read, segment_of(job->spans.front().position));
  ensure(own != being_read.end(), "a read under way is known");
  being_read.erase(own);
}

std::uint64_t Wal::State::oldest_being_read() const {
  return being_read.empty() ? UINT64_MAX : *std::ranges::min_element(being_read);
}

}  // namespace quorate::storage
