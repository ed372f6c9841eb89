// Checks that any status frame that decodes has a stable encoding, and that every view can be written from it.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ensure.hpp"
#include "zookeeper/admin/cluster/cluster_view.hpp"
#include "zookeeper/admin/cluster/report_codec.hpp"
#include "zookeeper/admin/cluster/session_view.hpp"
#include "zookeeper/admin/cluster/traffic_view.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace quorate;
  const std::vector<char> exact(data, data + size);
  const Result<admin::StatusMessage> message = admin::decode_status(ByteView(exact.data(), exact.size()));
  if (!message) {
    return 0;
  }
  const std::string again = admin::encode_status(*message);
  const Result<admin::StatusMessage> back = admin::decode_status(again);
  ensure(back && admin::encode_status(*back) == again, "a status message's encoding is stable");
  if (const std::optional<admin::Report>& report = message->report) {
    const admin::Survey survey{.self = NodeId{1}, .members = {{.server = NodeId{1}, .report = *report}}};
    const admin::Viewer viewer{.sees_identities = true, .sees_path = [](std::string_view) { return true; }};
    (void)admin::cluster_json(survey);
    (void)admin::leader_changes_json(survey, 8);
    (void)admin::ended_sessions_json(survey, 8, viewer);
    (void)admin::session_json(survey, SessionId{1}, admin::LiveSession{.id = SessionId{1}}, viewer);
    (void)admin::traffic_json(survey, 1000, 8, admin::TrafficOrder::cost, viewer);
  }
  return 0;
}
