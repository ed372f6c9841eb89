#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/histogram.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/status.hpp"

namespace quorate::admin {

struct ProcessStatus {
  double cpu_seconds = 0;
  std::int64_t start_seconds = 0;  // Since 1970.
  std::uint64_t resident_bytes = 0;
  std::uint64_t memory_limit_bytes = 0;  // The limit of the machine or the control group.
  std::uint64_t open_files = 0;
  std::uint64_t files_max = 0;
  struct Disk {
    std::string_view setting;  // A literal: dataDir or dataLogDir.
    std::uint64_t free_bytes = 0;
    std::uint64_t size_bytes = 0;
  };
  std::vector<Disk> disks = {};
  // When the last backup was sent, in Unix time, or 0 if none was sent since the start.
  std::int64_t backup_seconds = 0;
  std::int64_t backup_failure_seconds = 0;  // When an upload failed, or 0 if a later one has succeeded.
};

// Writes the metrics in Prometheus's text format 0.0.4 (operations 4). ZooKeeper's metrics keep their names and units;
// all others start with quorate_ or process_ and follow Prometheus's conventions.
//
// The quantiles of summaries cover the last five to ten minutes, so the exporter remembers two earlier states of each.
class PrometheusExporter {
 public:
  static constexpr std::int64_t window_step_ms = 300'000;

  // `snapshot` has metrics and directories, unless the server is still starting. If `wanted` is not empty, only the
  // families and samples with those names are written. Those that name a znode are written only if `names_paths`.
  [[nodiscard]] std::string scrape(const Snapshot& snapshot, const ProcessStatus& process,
                                   std::span<const std::string> wanted, MonoTime now, bool names_paths = false);

 private:
  struct Window {
    Histogram older;
    Histogram newer;
    MonoTime newer_taken{};
  };
  Histogram recent(const std::string& name, const Histogram& all, MonoTime now);

  std::map<std::string, Window> windows_;
};

}  // namespace quorate::admin
