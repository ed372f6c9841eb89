#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "programs/server/process/worker.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/result.hpp"
#include "zookeeper/admin/cluster/incident_record.hpp"

namespace quorate::server {

// Reads and writes the file `incidents` on a thread of its own, so that the main loop never waits for it. A failure is
// logged once and has no other effect. The outcome of a job is polled for, because posting it would wake an idle loop.
class IncidentFile {
 public:
  explicit IncidentFile(const storage::DataDirectory& directory);

  // These three start a job. A file that is damaged or belongs to another server is loaded as if it were absent.
  void load();
  void save(admin::IncidentRecord record);
  // Records that the server is still running. It does nothing before the first save of this run.
  void stamp(std::uint64_t time_ms);

  [[nodiscard]] bool is_busy() const { return jobs_ > 0; }
  // The following may be called only while no job is running.
  [[nodiscard]] bool take_failure() { return std::exchange(has_failed_, false); }
  [[nodiscard]] std::optional<admin::IncidentRecord> take_loaded() { return std::exchange(loaded_, std::nullopt); }

 private:
  void start(std::move_only_function<Result<void>()> job);
  [[nodiscard]] Result<admin::IncidentRecord> read() const;
  [[nodiscard]] Result<void> replace(const std::string& bytes) const;

  const storage::DataDirectory& directory_;
  const storage::Identity identity_;
  const std::string path_;
  std::optional<admin::IncidentRecord> loaded_;
  std::string head_;  // The first bytes of the file that was saved last.
  bool has_failed_ = false;
  bool has_warned_ = false;
  std::atomic<int> jobs_ = 0;
  Worker worker_{"incidents",
                 Worker::Priority::normal};  // It is last, so its thread ends before the rest is destroyed.
};

}  // namespace quorate::server
