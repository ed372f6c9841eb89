#pragma once

// The contents of one flush, as they are collected on the event loop.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.hpp"
#include "formats/disk/log_format.hpp"
#include "raft/common/types.hpp"
#include "storage/directory/identity_slot.hpp"

namespace quorate::storage {

// A batch of what is staged.
struct StagedBatch {
  Index first{};
  Index last{};
  Term term{};
  std::size_t offset = 0;  // In the payload.
};

// What stage() gathered: whole batches, one after the other, cut into records.
struct Staged {
  std::string payload;
  std::vector<std::size_t> record_ends;  // Offsets into payload; what lies behind the last one is a record too.
  bool pending = false;                  // There is something to write, be it only a term or a marker.
  bool ends_doubt = false;               // Once it is written, nothing is missing that was acknowledged.
  bool closes_segment = false;
  std::optional<raft::LogId> configuration;
  // These two are set when the flush is taken: the position that its first record follows, and the mark behind it.
  std::optional<raft::LogId> follows;
  LogMark mark;
  std::vector<StagedBatch> batches;
  std::optional<raft::HardState> hard_state;
  Index first_index{};  // The lowest one that is written or replaced; 0: no entries.
  Index last_index{};   // The newest one's; 0: no entries.
  Index commit_hint{};
  raft::PersistToken token{};

  void close_record() {
    const std::size_t start = record_ends.empty() ? 0 : record_ends.back();
    if (payload.size() - start >= limits::batch_bytes_soft) {
      record_ends.push_back(payload.size());
    }
  }

  // The records' payloads; one empty one if there are no entries.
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

  // Puts what `later` holds behind this.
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
