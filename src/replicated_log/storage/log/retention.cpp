#include "replicated_log/storage/log/retention.hpp"

#include <algorithm>
#include <string>

#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::storage {

Retention::Retention(LogMap& map, const std::vector<Segment>& closed, const std::vector<Segment>& voided)
    : map_(map), closed_(closed.begin(), closed.end()), voided_(voided) {}

Result<void> Retention::truncate_newest(DataDirectory& directory, std::uint64_t bytes) {
  if (closed_.empty() || closed_.back().file_bytes <= bytes) {
    return {};
  }
  const std::string path = segment_path(directory, closed_.back().sequence);
  if (directory.disk().is_shared(path)) {
    // Truncating would change a hard-linked backup. It can be skipped, because the next segment's header shows where
    // the records end.
    return {};
  }
  auto file = directory.disk().open(path, Disk::Open::existing);
  if (!file) {
    return std::unexpected(file.error());
  }
  if (auto shortened = (*file)->truncate(bytes); !shortened) {
    return shortened;
  }
  closed_.back().file_bytes = bytes;
  return (*file)->sync();
}

void Retention::void_all() {
  voided_.insert(voided_.end(), closed_.begin(), closed_.end());
  closed_.clear();
}

void Retention::release(Index index) {
  release_before_ = std::max(release_before_, index);
}

void Retention::end_read(std::uint64_t sequence) {
  const auto read = std::ranges::find(being_read_, sequence);
  ensure(read != being_read_.end(), "only a read that has begun can end");
  being_read_.erase(read);
}

std::vector<Segment> Retention::take_released(std::optional<Index> open_first) {
  std::vector<Segment> released;
  const std::uint64_t kept_from = being_read_.empty() ? UINT64_MAX : std::ranges::min(being_read_);
  for (const Segment& segment : voided_) {
    if (segment.sequence >= kept_from) {
      return released;
    }
    released.push_back(segment);
  }
  // A segment is no longer needed if the next one begins at or before the first needed entry.
  for (std::size_t i = 0; i < closed_.size() && closed_[i].sequence < kept_from; ++i) {
    const std::optional<Index> following = i + 1 < closed_.size() ? closed_[i + 1].first_index : open_first;
    if (!following || *following > release_before_) {
      break;
    }
    released.push_back(closed_[i]);
  }
  if (released.size() > voided_.size()) {
    map_.forget_before(released.back().sequence + 1);
  }
  return released;
}

void Retention::forget_before(std::uint64_t sequence) {
  const auto is_gone = [sequence](const Segment& segment) { return segment.sequence < sequence; };
  std::erase_if(voided_, is_gone);
  std::erase_if(closed_, is_gone);
}

std::uint64_t Retention::oldest_needed(const Segment& open) const {
  const Segment* oldest = &open;
  for (auto older = closed_.rbegin(); older != closed_.rend() && oldest->first_index > release_before_; ++older) {
    oldest = &*older;
  }
  return oldest->sequence;
}

Index Retention::condemn(std::uint64_t sequence, const Segment& open) {
  Index following = open.first_index;
  Index needed{};
  for (auto segment = closed_.rbegin(); segment != closed_.rend(); ++segment) {
    if (segment->sequence <= sequence) {
      needed = std::max(needed, following);  // All older segments have to be released too.
    }
    if (segment->sequence == sequence) {
      segment->is_damaged = true;
    }
    following = segment->first_index;
  }
  return needed;
}

std::uint64_t Retention::largest_bytes() const {
  return closed_.empty() ? 0 : std::ranges::max(closed_, {}, &Segment::file_bytes).file_bytes;
}

std::uint64_t Retention::closed_bytes() const {
  return total_of<std::uint64_t>(closed_, &Segment::file_bytes);
}

std::uint64_t Retention::disk_bytes() const {
  std::uint64_t bytes = closed_bytes();
  for (const Segment& segment : voided_) {
    bytes += segment.file_bytes;
  }
  return bytes;
}

}  // namespace quorate::storage
