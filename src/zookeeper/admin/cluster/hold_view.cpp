#include "zookeeper/admin/cluster/hold_view.hpp"

#include <fmt/format.h>
#include <string_view>

#include "support/base/text.hpp"

namespace quorate::admin {
namespace {

// Returns the cap's target if the viewer may see it. The caps themselves are public, but shown next to a client, a
// target reveals that client's identity or znodes.
std::string_view visible_target(const HoldReport& hold, const Viewer& viewer) {
  const bool is_visible =
      hold.scope == "address" || viewer.sees_identities || (hold.scope == "subtree" && viewer.sees_path(hold.target));
  return is_visible ? std::string_view(hold.target) : std::string_view();
}

}  // namespace

void write_holds(JsonWriter& json, const Survey& survey, const Viewer& viewer) {
  json.key("held").begin_array();
  for (const MemberAnswer& answer : survey.members) {
    for (const HoldReport& hold : answer.report.holds) {
      json.begin_object();
      json.field("scope", hold.scope).text_or_null("target", visible_target(hold, viewer)).field("kind", hold.kind);
      server_field(json, "server", answer.server);
      json.text_or_null("session", hold.session == SessionId{} ? "" : hex_id(raw(hold.session)));
      client_fields(json, hold.ip, hold.identities, viewer);
      time_field(json, "held_ms", hold.held_ms);
      json.end();
    }
  }
  json.end();
}

std::string explain_holds(const Survey& survey, SessionId session, const Viewer& viewer) {
  std::string caps;
  for (const MemberAnswer& answer : survey.members) {
    for (const HoldReport& hold : answer.report.holds) {
      if (hold.session == session) {
        const std::string_view target = visible_target(hold, viewer);
        append_item(caps, fmt::format("the cap on its {}{}{}", hold.scope, target.empty() ? "" : " ", target), " and ");
      }
    }
  }
  return caps.empty() ? "" : fmt::format(" Its requests are being delayed by {}; see quorate limit list.", caps);
}

}  // namespace quorate::admin
