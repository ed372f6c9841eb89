#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "programs/server/process/logging.hpp"
#include "support/base/result.hpp"
#include "zookeeper/replica/common/audit.hpp"

namespace quorate::server {

// The audit log (operations 9.8), with one line per event. A separate thread writes it, so that a slow file or reader
// never blocks an event loop. Events beyond the queue's limit are dropped, and a line says how many. Any thread may
// write.
class AuditLog {
 public:
  static constexpr std::size_t queue_bytes_max = 32U << 20;

  // An empty path is standard error, where lines follow the `format` of the server's log. A file is appended to, and
  // opened anew after it was renamed or removed. Errors: io.
  [[nodiscard]] static Result<std::shared_ptr<AuditLog>> open(const std::string& path, LogFormat format);

  struct Queue;
  explicit AuditLog(std::shared_ptr<Queue> queue);
  ~AuditLog();  // Flushes.
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // The fields may hold any bytes; they are escaped.
  void write(const replica::AuditEvent& event);
  // These log serverStart and serverStop. The latter is logged only for an orderly stop after a start. note_stop()
  // flushes.
  void note_start();
  void note_stop(bool is_orderly);
  // Waits until what is queued has been written, or for five seconds.
  void flush();

 private:
  std::shared_ptr<Queue> queue_;  // Shared with the writer thread, which may outlive this object if the output stalls.
  bool has_started_ = false;
};

// Whether AuditLog::open() would succeed, without creating the file.
[[nodiscard]] Result<void> check_audit_file(const std::string& path);

}  // namespace quorate::server
