#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "support/base/histogram.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

// Decides whether this server's disk is clearly slower than that of the fastest other voter. The metrics, the
// doctor and the console all show this one result. Each second with a flush gives one sample, and the members tell each
// other a summary of their latest samples.
class DiskComparison {
 public:
  // Call this once a second. `flushes` has the durations of all flushes so far, and `waiting_us` is how long the
  // current one has been running. Returns the flush time to tell the other members, or nothing if the disk was idle.
  std::optional<std::uint64_t> sample(const Histogram& flushes, std::int64_t waiting_us, MonoTime now);
  // Records the flush time that another member has sent.
  void note_peer(NodeId peer, std::uint64_t flush_us) { peers_[peer] = flush_us; }
  // Updates slow_disk(). Only the peers for which `counts` is true are compared, and the others are forgotten.
  void compare(const std::function<bool(NodeId)>& counts);

  // Is empty unless this server's disk is slow.
  [[nodiscard]] const std::optional<SlowDisk>& slow_disk() const { return slow_disk_; }

 private:
  struct Sample {
    MonoTime at{};
    std::uint64_t flush_us = 0;
  };
  // Returns the longest flush time that at least `count` of the samples reach, or 0 if there are fewer.
  [[nodiscard]] std::uint64_t reached_by(std::size_t count) const;

  Histogram previous_;
  std::deque<Sample> samples_;
  std::map<NodeId, std::uint64_t> peers_;
  std::optional<SlowDisk> slow_disk_;
};

// Returns the end of a sentence about the server, such as "has a slow disk: its log flushes take 40 ms, and ...".
[[nodiscard]] std::string describe(const SlowDisk& disk);

}  // namespace quorate::admin
