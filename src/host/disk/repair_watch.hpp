#pragma once

// RepairWatch connects the repair of a damaged log with the operator. It says what the repair is waiting for
// and when it has ended, and passes on the decision of `quorate repair --accept-loss`, which is left in the directory.

#include <optional>
#include <string>

#include "host/disk/disk_environment.hpp"
#include "host/disk/storage_options.hpp"
#include "raft/core.hpp"
#include "storage/data_directory.hpp"

namespace quorate::host {

class RepairWatch {
 public:
  RepairWatch(const StorageOptions& options, const storage::DataDirectory& directory, raft::Core& core,
              DiskEnvironment& environment, RepairStats& stats);

  // Once a second.
  void tick(MonoTime now);

 private:
  [[nodiscard]] std::string describe_wait() const;
  void look_for_acceptance();
  void report_end();

  const StorageOptions& options_;
  const storage::DataDirectory& directory_;
  raft::Core& core_;
  DiskEnvironment& environment_;
  RepairStats& stats_;
  std::optional<storage::StoredLoss> loss_;  // Until the end of its repair has been reported.
  std::string told_;
  MonoTime tell_again_{};
  bool is_looking_ = false;
  bool was_accepted_ = false;
};

}  // namespace quorate::host
