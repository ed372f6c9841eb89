#include "zookeeper/journal/block_packer.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include "zookeeper/wire/disk/journal_format.hpp"
#include "zookeeper/wire/disk/journal_packing.hpp"

namespace quorate::journal {
namespace {

constexpr std::size_t packed_body_bytes_min = 512;
constexpr std::size_t large_change_bytes = 1024;
constexpr int busy_compression_level = -3;

// Returns whether the body's changes are large on average.
bool has_large_changes(ByteView body) {
  const std::size_t changes_max = body.size() / large_change_bytes;
  std::vector<std::string_view> excluded;
  if (!wire::take_journal_exclusions(body, excluded)) {
    return false;
  }
  std::size_t changes = 0;
  wire::JournalEntry entry;
  wire::JournalChange change;
  while (changes <= changes_max && wire::take_journal_entry(body, entry)) {
    while (wire::take_journal_change(entry.changes, change)) {
      ++changes;
    }
  }
  return changes <= changes_max;
}

}  // namespace

std::optional<std::string> BlockPacker::pack(ByteView body, std::int64_t passed_ms) {
  constexpr std::int64_t day_ms = 86'400'000;
  const std::uint64_t second_bytes = 1000 * calm_bytes_a_ms_;
  const auto drained_ms = static_cast<std::uint64_t>(std::clamp<std::int64_t>(passed_ms, 0, day_ms));
  recent_bytes_ -= std::min(recent_bytes_, drained_ms * calm_bytes_a_ms_);
  is_busy_ = recent_bytes_ >= second_bytes;
  recent_bytes_ = std::min(recent_bytes_ + body.size(), 2 * second_bytes);
  if (body.size() < packed_body_bytes_min || body.size() > wire::journal_packed_bytes_max) {
    return std::nullopt;
  }
  if (!is_busy_) {
    return wire::pack_journal_body(body);
  }
  return has_large_changes(body) ? wire::pack_journal_body(body, busy_compression_level) : std::nullopt;
}

}  // namespace quorate::journal
