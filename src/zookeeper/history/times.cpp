#include "zookeeper/history/times.hpp"

#include <string_view>
#include <utility>

namespace quorate::history {

void to_cluster_time(zk::ChangePage& page, const tree::TimeCorrections& corrections) {
  page.oldest_time_ms = corrections.cluster_time_of(page.oldest_time_ms);
  for (zk::Change& change : page.changes) {
    // The new mtime of a setData is computed from the entry's log time, so it needs converting. All other ctimes and
    // mtimes were copied from the znodes, and are in cluster time already.
    if (change.type == zk::ChangeType::data_changed && change.after) {
      change.after->mtime -= corrections.shift_ms_at(Zxid{change.position.zxid});
    }
    change.time_ms = corrections.cluster_time_of(change.time_ms);
  }
  for (zk::UnseenChange& change : page.unseen) {
    change.time_ms = corrections.cluster_time_of(change.time_ms);
  }
}

std::vector<zk::ClusterTime::Jump> jumps_of(std::span<const TimeSkip> skips, const tree::TimeCorrections& corrections) {
  constexpr std::int64_t jump_ms_min = 1000;
  std::vector<zk::ClusterTime::Jump> jumps;
  const auto add = [&](std::int64_t from, std::int64_t to) {
    const std::int64_t to_ms = corrections.cluster_time_of(to);
    if (const std::int64_t by_ms = to_ms - corrections.cluster_time_of(from); by_ms >= jump_ms_min) {
      jumps.push_back({.to_ms = to_ms, .by_ms = by_ms});
    }
  };
  for (const TimeSkip& skip : skips) {
    add(raw(skip.from), raw(skip.to));
  }
  std::int64_t before_ms = 0;
  for (const tree::TimeCorrection& correction : corrections.all()) {
    if (correction.shift_ms < std::exchange(before_ms, correction.shift_ms)) {
      add(raw(correction.at) - 1, raw(correction.at));
    }
  }
  return jumps;
}

std::optional<std::int64_t> find_step(BlockSource& blocks, const TimeStep& step) {
  constexpr std::int64_t measuring_error_ms = 500;
  constexpr std::size_t bodies_max = 256;  // The most blocks to read. No new block is written while this search runs.
  std::optional<std::int64_t> found;
  std::int64_t shortest_ms = INT64_MAX;
  const auto fits = [&step](std::int64_t from, std::int64_t to) {
    return to - from >= step.length_ms - measuring_error_ms && from <= step.latest;
  };
  const auto consider = [&](std::int64_t from, std::int64_t to) {
    // Ignore a pause that begins at time 0. A cluster's first entries have that time, so it is no clock jump.
    if (fits(from, to) && from > 0 && from >= step.earliest && to - from < shortest_ms) {
      shortest_ms = to - from;
      found = to;
    }
  };
  std::vector<std::string_view> excluded;
  for (std::size_t block = blocks.block_count(), bodies = 0; block-- > 0 && bodies < bodies_max;) {
    const wire::JournalSpan span = blocks.span_of(block);
    if (block > 0) {
      consider(blocks.span_of(block - 1).last_time, span.time_before);  // The step may lie in a gap.
    }
    if (fits(span.time_before, span.last_time)) {
      ++bodies;
      std::int64_t previous = span.time_before;
      for_each_change(blocks.body_of(block).value_or(empty_bytes), excluded,
                      [&](const wire::JournalEntry& entry, const auto& /*change*/) {
                        consider(std::exchange(previous, entry.time), entry.time);
                        return true;
                      });
      consider(previous, span.last_time);
    }
  }
  return found;
}

}  // namespace quorate::history
