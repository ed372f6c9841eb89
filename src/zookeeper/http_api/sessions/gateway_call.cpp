#include "zookeeper/http_api/sessions/gateway_call.hpp"

#include <algorithm>
#include <utility>

#include "support/base/text.hpp"

namespace quorate::http_api {

GatewayCall::GatewayCall(Host& host, ApiCall request, std::optional<SessionToken> token, Subject subject)
    : host_(host),
      request_(std::move(request)),
      token_(std::move(token)),
      subject_(std::move(subject)),
      arrival_(host.now()),
      wait_end_(after_ms(arrival_, request_.integer("wait_ms"))),
      deadline_(after_ms(wait_end_, call_ms_max)) {}

void GatewayCall::on_session_ended() {
  fail({404, "NoSession",
        "The session has expired, was closed or revoked, or belongs to another cluster. Open a new one."});
}

void GatewayCall::give_up() {
  fail(is_in_doubt()
           ? refusal_of({.code = zk::Code::connection_loss, .outcome = zk::Outcome::unknown})
           : HttpRefusal{503, "Unavailable",
                         "This server takes no changes now: it has no quorum, is degraded, or is at a limit."});
}

void GatewayCall::fail_for(const zk::Error& error) {
  if (token_ && (error.code == zk::Code::session_expired || error.code == zk::Code::closed)) {
    on_session_ended();
  } else {
    fail(refusal_of(error));
  }
}

void GatewayCall::fail(const HttpRefusal& error, JsonWriter json) {
  conclude(false);
  request_.fail(error.status, error.code, error.message, std::move(json));
}

void GatewayCall::reply(JsonWriter& json) {
  conclude(true);
  request_.reply(json);
}

void GatewayCall::conclude(bool is_success) {
  if (!std::exchange(is_answered_, true) && !subject_.operation.empty()) {
    host_.audit(request_.caller(), subject_.operation, is_success, subject_.path);
  }
}

// The caller counts from when it sent the request. That was before the arrival, so no delay can lengthen the lease.
void GatewayCall::write_lease(JsonWriter& json, std::int64_t session, zk::Duration timeout, MonoTime end) const {
  json.field("id", hex_id(session)).field("timeout_ms", timeout.count());
  json.field("lease_ms", std::max<std::int64_t>(0, elapsed_us(arrival_, end) / 1000));
}

void supersede(GatewayCall& one, GatewayCall& other) {
  if (!one.exclusive_key().empty() && one.exclusive_key() == other.exclusive_key() && one.token() == other.token() &&
      !one.is_answered() && !other.is_answered()) {
    GatewayCall& earlier = other.arrival() <= one.arrival() ? other : one;
    earlier.fail({409, "Superseded", "A later request of this session has taken over the wait for this lock."});
    earlier.stop();
  }
}

}  // namespace quorate::http_api
