#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "programs/server/process/logging.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/replica/common/audit.hpp"

namespace quorate::server {

// Formats audit events as lines. The text format is ZooKeeper's, so existing parsers keep working. Formatting must keep
// up with the loop that produces the events, so the date is converted only once a second.
class AuditFormatter {
 public:
  explicit AuditFormatter(LogFormat format) : format_(format) {}

  // Appends one line with its newline. The fields may hold any bytes; they are escaped.
  void append(std::string& out, WallTime time, const replica::AuditEvent& event);

 private:
  void append_time(std::string& out, WallTime time);
  void append_field(std::string& out, std::string_view name, std::string_view value) const;

  LogFormat format_;
  std::optional<std::int64_t> second_;  // The second for which date_ and zone_ are cached.
  std::string date_;
  std::string zone_;
  SessionId session_{};  // The session for which session_text_ is cached.
  std::string session_text_;
};

}  // namespace quorate::server
