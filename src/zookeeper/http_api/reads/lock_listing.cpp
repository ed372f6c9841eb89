#include <memory>

#include "support/base/text.hpp"
#include "zookeeper/http_api/reads/lock_survey.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {
namespace {

void write_contender(JsonWriter& json, const LockContender& contender, WallTime now) {
  json.begin_object();
  json.field("path", contender.path);
  json.field("library", contender.library);
  json.field("shared", contender.is_shared);
  json.field("holds", contender.holds);
  json.field("readable", contender.stat.has_value());
  if (const std::optional<tree::Stat>& stat = contender.stat) {
    json.field("identifier", contender.identifier);
    json.text_or_null("session", stat->ephemeral_owner == 0 ? "" : hex_id(stat->ephemeral_owner));
    json.field("fence", hex_id(raw(stat->czxid)));
    json.field("age_ms", std::max<std::int64_t>(0, raw(now) - raw(stat->ctime)));
  }
  json.end();
}

void write_locks(const ApiCall& call, LockSurvey& survey, WallTime now, const ReadPoint& point) {
  JsonWriter json;
  json.key("locks").begin_array();
  for (const LockState& lock : survey.take_locks()) {
    json.begin_object();
    json.field("path", lock.path);
    json.field("kind", lock.kind);
    json.field("total", lock.total);
    json.key("contenders").begin_array();
    for (const LockContender& contender : lock.contenders) {
      write_contender(json, contender, now);
    }
    json.end();
    json.end();
  }
  json.end();
  json.field("examined", survey.examined());
  json.field("complete", survey.is_complete());
  point.write(json);
  call.reply(json);
}

}  // namespace

void add_lock_listing(Handlers& routes, ReadGate& gate) {
  routes.emplace("locks", [&gate](const ApiCall& call) {
    const auto survey =
        std::make_shared<LockSurvey>(call.text("path"), call.caller(), call.count("limit"), call.flag("exact"));
    gate.in_slices(call, [&gate, call, survey](MainLoop& loop, SliceTimer& timer, const ReadPoint& point) {
      if (survey->advance(loop.replica().tree(), timer)) {
        return true;
      }
      gate.host().post([call, survey, now = loop.replica().node().clock().cluster_time(), point] {
        write_locks(call, *survey, now, point);
      });
      return false;
    });
  });
}

}  // namespace quorate::http_api
