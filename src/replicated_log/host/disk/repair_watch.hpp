#pragma once

// RepairWatch tells the operator what the repair of a damaged log is waiting for, and when it has ended.

#include <string>

#include "replicated_log/host/disk/loss_watch.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/raft/core.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

class RepairWatch {
 public:
  RepairWatch(const StorageOptions& options, const storage::DataDirectory& directory, const raft::Core& core,
              const LossWatch& loss, RepairStats& stats);

  // Call this once a second.
  void tick(MonoTime now);

 private:
  [[nodiscard]] std::string describe_wait() const;
  void report_end();

  const StorageOptions& options_;
  const storage::DataDirectory& directory_;
  const raft::Core& core_;
  const LossWatch& loss_;
  RepairStats& stats_;
  bool is_watching_;  // True until the end of the repair has been reported.
  std::string told_;
  MonoTime tell_again_{};
};

}  // namespace quorate::host
