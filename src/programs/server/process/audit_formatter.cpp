#include "programs/server/process/audit_formatter.hpp"

#include <algorithm>
#include <ctime>
#include <utility>

#include "support/base/text.hpp"
#include "support/net/time_text.hpp"

namespace quorate::server {

void AuditFormatter::append(std::string& out, WallTime time, const replica::AuditEvent& event) {
  const bool is_json = format_ == LogFormat::json;
  const bool has_failed = event.result == "failure";
  if (is_json) {
    out += R"({"time":")";
    append_time(out, time);
    out += has_failed ? R"(","level":"error","message":"audit",)" : R"(","level":"info","message":"audit",)";
  } else {
    append_time(out, time);
    out += has_failed ? " ERROR audit.Slf4jAuditLogger: " : " INFO audit.Slf4jAuditLogger: ";
  }
  if (event.session != SessionId{}) {
    if (std::exchange(session_, event.session) != event.session) {
      session_text_ = hex_id(raw(event.session));
    }
    append_field(out, "session", session_text_);
  }
  append_field(out, "user", event.user);
  append_field(out, "ip", event.ip);
  append_field(out, "operation", event.operation);
  append_field(out, "znode", event.znode);
  append_field(out, "znode_type", event.znode_type);
  append_field(out, "acl", event.acl);
  append_field(out, "result", event.result);
  out.pop_back();
  out += is_json ? "}\n" : "\n";
}

void AuditFormatter::append_time(std::string& out, WallTime time) {
  const std::time_t seconds = raw(time) / 1000;
  if (std::exchange(second_, seconds) != seconds) {
    date_ = net::local_text(time, format_ == LogFormat::json ? "%FT%T." : "%F %T,");
    zone_ = format_ == LogFormat::json ? net::local_text(time, "%z") : "";
  }
  out += date_;
  for (const std::int64_t unit : {100, 10, 1}) {
    out.push_back(static_cast<char>('0' + (raw(time) / unit % 10)));
  }
  out += zone_;
}

void AuditFormatter::append_field(std::string& out, std::string_view name, std::string_view value) const {
  constexpr std::size_t plain_bytes_max = 1024;  // Longer values go through escape_line(), which limits their length.
  if (value.empty()) {
    return;
  }
  const bool is_json = format_ == LogFormat::json;
  const auto is_plain = [](char each) { return each >= ' ' && each <= '~' && each != '"' && each != '\\'; };
  out.append(is_json ? "\"" : "").append(name).append(is_json ? R"(":")" : "=");
  if (value.size() <= plain_bytes_max && std::ranges::all_of(value, is_plain)) {
    out += value;
  } else {
    out += escape_line(value, format_);
  }
  out += is_json ? "\"," : "\t";
}

}  // namespace quorate::server
