#include "zookeeper/admin/cluster/disk_comparison.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "replicated_log/node/common/disk_speed.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"

namespace quorate::admin {
namespace {

constexpr std::size_t disk_samples_max = 10;
constexpr std::int64_t disk_sample_life_ms = 300'000;
// A server judges its own disk by its fourth slowest sample, but announces its second slowest to the others. If all
// disks turn slow at about the same time, the announcements therefore rise first, and no disk is named.
constexpr std::size_t slow_samples_min = 4;
constexpr std::size_t announced_samples = 2;
// A flush of this length stands for its whole second, because the median would hide it among many quick ones.
constexpr std::uint64_t flush_stall_us = 250'000;

std::int64_t signed_us(std::uint64_t microseconds) {
  return static_cast<std::int64_t>(std::min<std::uint64_t>(microseconds, INT64_MAX));
}

}  // namespace

std::optional<std::uint64_t> DiskComparison::sample(const Histogram& flushes, std::int64_t waiting_us, MonoTime now) {
  std::erase_if(samples_, [now](const Sample& old) { return after_ms(old.at, disk_sample_life_ms) < now; });
  auto longest_us = static_cast<std::uint64_t>(std::max<std::int64_t>(waiting_us, 0));
  std::uint64_t median_us = 0;
  if (flushes.count() != previous_.count()) {
    Histogram recent = flushes;
    recent.subtract(previous_);
    previous_ = flushes;
    median_us = recent.percentile(0.5);
    longest_us = std::max(longest_us, recent.percentile(1.0));
  } else if (longest_us < flush_stall_us) {
    return std::nullopt;
  }
  if (samples_.size() == disk_samples_max) {
    samples_.pop_front();
  }
  samples_.push_back({.at = now, .flush_us = longest_us >= flush_stall_us ? longest_us : median_us});
  return reached_by(std::min(announced_samples, samples_.size()));
}

std::uint64_t DiskComparison::reached_by(std::size_t count) const {
  std::vector<Sample> slowest_first(samples_.begin(), samples_.end());
  std::ranges::sort(slowest_first, std::ranges::greater(), &Sample::flush_us);
  return count <= slowest_first.size() ? slowest_first[count - 1].flush_us : 0;
}

void DiskComparison::compare(const std::function<bool(NodeId)>& counts) {
  std::erase_if(peers_, [&counts](const auto& peer) { return !counts(peer.first); });
  const auto fastest = std::ranges::min_element(peers_, {}, [](const auto& peer) { return peer.second; });
  const std::uint64_t own_us = reached_by(slow_samples_min);
  slow_disk_.reset();
  if (fastest != peers_.end() && node::is_clearly_slower(signed_us(own_us), signed_us(fastest->second))) {
    slow_disk_ = {.flush_us = own_us, .fastest = fastest->first, .fastest_flush_us = fastest->second};
  }
}

std::string describe(const SlowDisk& disk) {
  return fmt::format("has a slow disk: its log flushes take {}, and those of server {} take {}",
                     duration_text(disk.flush_us / 1000), raw(disk.fastest),
                     disk.fastest_flush_us < 1000 ? "less than 1 ms" : duration_text(disk.fastest_flush_us / 1000));
}

}  // namespace quorate::admin
