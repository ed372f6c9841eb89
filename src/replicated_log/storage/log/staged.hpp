#pragma once

// The contents of one flush, as they are collected on the event loop.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/storage/directory/identity_slot.hpp"
#include "support/base/limits.hpp"

namespace quorate::storage {

// Describes one encoded batch in Staged::payload.
struct StagedBatch {
  Index first{};
  Index last{};
  Term term{};
  std::size_t offset = 0;  // The batch's offset in Staged::payload.
};

// The data that Wal::stage() has collected. The payload is a sequence of whole batches, which is divided into records.
struct Staged {
  std::string payload;
  std::vector<std::size_t> record_ends;  // Offsets in `payload`. Any bytes after the last one form a further record.
  bool pending = false;                  // A flush is needed, even if only for a term or an empty record.
  bool ends_doubt = false;               // After this flush, no acknowledged entry is missing any more.
  bool closes_segment = false;
  std::optional<raft::LogId> configuration;
  // These two are set when the flush is taken. `follows` is the entry before the flush's first one, and `mark`
  // describes the log after the flush.
  std::optional<raft::LogId> follows;
  LogMark mark;
  std::vector<StagedBatch> batches;
  std::optional<raft::HardState> hard_state;
  Index first_index{};  // The lowest index that is written or replaced, or 0 if there are no entries.
  Index last_index{};   // The index of the entry that was staged last, or 0 if there are no entries.
  Index commit_hint{};
  raft::PersistToken token{};

  void close_record() {
    const std::size_t start = record_ends.empty() ? 0 : record_ends.back();
    if (payload.size() - start >= limits::batch_bytes_soft) {
      record_ends.push_back(payload.size());
    }
  }

  // Calls `visit` with the payload of each record. Without entries, there is one empty record.
  template <class Visit>
  void each_record(Visit visit) const {
    std::size_t start = 0;
    for (const std::size_t end : record_ends) {
      visit(ByteView{payload}.substr(start, end - start));
      start = end;
    }
    if (start < payload.size() || payload.empty()) {
      visit(ByteView{payload}.substr(start));
    }
  }

  [[nodiscard]] std::uint64_t bytes_on_disk() const {
    std::uint64_t bytes = 0;
    each_record([&bytes](ByteView record) { bytes += formats::record_bytes(record.size()); });
    return bytes;
  }

  // Appends the contents of `later`.
  void append(const Staged& later) {
    close_record();
    for (const std::size_t end : later.record_ends) {
      record_ends.push_back(payload.size() + end);
    }
    for (StagedBatch batch : later.batches) {
      batch.offset += payload.size();
      batches.push_back(batch);
    }
    payload += later.payload;
    lower_first(later.first_index);
    pending = pending || later.pending;
    ends_doubt = ends_doubt || later.ends_doubt;
    closes_segment = closes_segment || later.closes_segment;
    configuration = later.configuration ? later.configuration : configuration;
    hard_state = later.hard_state ? later.hard_state : hard_state;
    last_index = raw(later.last_index) != 0 ? later.last_index : last_index;
    commit_hint = std::max(commit_hint, later.commit_hint);
    token = std::max(token, later.token);
  }

  void lower_first(Index first) {
    if (raw(first_index) == 0 || (raw(first) != 0 && first < first_index)) {
      first_index = first;
    }
  }

  void drop_entries() {
    payload.clear();
    record_ends.clear();
    batches.clear();
    first_index = Index{};
    last_index = Index{};
  }

  void clear() {
    drop_entries();
    pending = false;
    ends_doubt = false;
    closes_segment = false;
    configuration.reset();
    hard_state.reset();
  }
};

}  // namespace quorate::storage
