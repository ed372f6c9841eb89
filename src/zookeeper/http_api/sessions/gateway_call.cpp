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
  fail(may_have_changed()
           ? refusal_of({.code = zk::Code::connection_loss, .outcome = zk::Outcome::unknown})
           : HttpRefusal{503, "Unavailable",
                         "This server takes no changes now: it has no quorum, is degraded, or is at a limit."});
}

bool GatewayCall::refuse_if_abandoned() {
  if (!request_.has_hung_up() || outlives_caller()) {
    return false;
  }
  fail({503, "Unavailable", "The request was given up, because its caller has closed its side of the connection."});
  return true;
}

void GatewayCall::keep_order(client::Scope& scope, std::function<void()> next) {
  const std::int64_t sequence = request_.integer("sequence");
  if (sequence == 0) {
    next();
    return;
  }
  scope.planned_multi(wire::encode_plan_element({.sequence = sequence}), {}, {},
                      [this, next = std::move(next)](const zk::Result<std::string>& body) {
                        const zk::Result<wire::TransactionReply> done = planned_reply_in(body);
                        if (done && done->error) {
                          fail(out_of_order(done->error->reason));
                        } else if (done) {
                          next();
                        } else if (done.error().code == zk::Code::unimplemented) {
                          fail(level_is_too_low());
                        } else {
                          fail_for(done.error());
                        }
                      });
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
  if (error.status == 503 && may_have_changed()) {
    request_.fail(unknown_outcome_status, "ConnectionLoss", error.message + " A part of the change may have been made.",
                  std::move(json));
  } else {
    request_.fail(error.status, error.code, error.message, std::move(json));
  }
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
  // A server with a higher minSessionTimeout may have raised the timeout, and the next link lowers it again (W-207).
  if (token_ && token_->id != 0 && timeout.count() > token_->timeout_ms) {
    end = after_us(end, -2000 * (timeout.count() - token_->timeout_ms) / 3);
    timeout = zk::Duration(token_->timeout_ms);
  }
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
