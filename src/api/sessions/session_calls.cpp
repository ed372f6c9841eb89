#include "api/sessions/session_calls.hpp"

#include "base/text.hpp"
#include "client/recipes/locks/holder_deadline.hpp"

namespace quorate::api {

void LeaseCall::start(client::Session& session, const std::function<void()>& /*wake*/) {
  scope_.emplace(session).sync("/", [this, &session](const zk::Result<client::Synced>& synced) {
    if (!synced) {
      fail_for(synced.error());
      return;
    }
    JsonWriter json;
    if (!request().parameter("session")) {
      const SessionToken opened{.id = session.id(),
                                .timeout_ms = static_cast<std::int32_t>(session.timeout().count()),
                                .password = session.password()};
      json.field("session", encode_session_token(opened, request().caller()));
    }
    write_lease(json, session, client::recipes::deadline_after_sync(session, synced->sent_at).end_at);
    reply(json);
  });
}

void CloseCall::start(client::Session& session, const std::function<void()>& /*wake*/) {
  closed_id_ = session.id();
  session.close();
}

void CloseCall::on_session_ended() {
  if (closed_id_ == 0) {
    GatewayCall::on_session_ended();
    return;
  }
  JsonWriter json;
  reply(json.field("id", hex_id(closed_id_)));
}

}  // namespace quorate::api
