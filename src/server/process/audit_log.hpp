#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "replica/common/audit.hpp"
#include "server/process/logging.hpp"

namespace quorate::server {

// The audit log (operations 9.8): one line an event, written by a thread of its own, so that a slow file or reader
// never holds a loop. Events beyond the queue's limit are dropped, and a line says how many. Any thread may write.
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
  // serverStart, and serverStop if the server had started and stops in an orderly way. note_stop() flushes.
  void note_start();
  void note_stop(bool is_orderly);
  // Waits until what is queued has been written, or for five seconds.
  void flush();

 private:
  std::shared_ptr<Queue> queue_;  // Shared with the thread, which a stalled output may hold beyond this object's life.
  bool has_started_ = false;
};

// Whether AuditLog::open() would succeed, without creating the file.
[[nodiscard]] Result<void> check_audit_file(const std::string& path);

}  // namespace quorate::server
