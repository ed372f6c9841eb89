#pragma once

// LevelWriter stores the feature levels that the members report, whenever one of them changes. It writes on a
// disk thread, and nothing waits for it. A failure does not stop the server.

#include <cstdint>

#include "replicated_log/host/common/logger.hpp"
#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/node/members/feature_levels.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

class LevelWriter {
 public:
  LevelWriter(const storage::DataDirectory& directory, const node::FeatureLevels& levels, DiskEnvironment& environment,
              const Logger& logger)
      : directory_(directory), levels_(levels), environment_(environment), logger_(logger) {}

  // Call this in every loop iteration.
  void step();
  // Call this once a second. It repeats a failed write.
  void tick() { may_retry_ = true; }

 private:
  const storage::DataDirectory& directory_;
  const node::FeatureLevels& levels_;
  DiskEnvironment& environment_;
  const Logger& logger_;
  std::uint64_t written_ = 0;  // The revision of the reports that are on disk.
  bool is_writing_ = false;
  bool has_failed_ = false;
  bool may_retry_ = false;
};

}  // namespace quorate::host
