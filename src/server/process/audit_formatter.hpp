#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "replica/common/audit.hpp"
#include "server/process/logging.hpp"

namespace quorate::server {

// Turns audit events into lines. As text it is ZooKeeper's line, so that the parsers that people have keep working. It
// has to be quicker than the loop that produces the events, so it converts the time only once a second.
class AuditFormatter {
 public:
  explicit AuditFormatter(LogFormat format) : format_(format) {}

  // Appends one line with its newline. The fields may hold any bytes; they are escaped.
  void append(std::string& out, WallTime time, const replica::AuditEvent& event);

 private:
  void append_time(std::string& out, WallTime time);
  void append_field(std::string& out, std::string_view name, std::string_view value) const;

  LogFormat format_;
  std::optional<std::int64_t> second_;  // The next two are of this one.
  std::string date_;
  std::string zone_;
  SessionId session_{};  // Of the last event that had one.
  std::string session_text_;
};

}  // namespace quorate::server
