#pragma once

#include <optional>

#include "zookeeper/http_api/sessions/gateway_call.hpp"

namespace quorate::http_api {

// Carries out session/open and session/keepalive. The lease is that of the client library's lock holders (W-202).
class LeaseCall final : public GatewayCall {
 public:
  using GatewayCall::GatewayCall;

  void start(client::Session& session, ReadGate& gate, const std::function<void()>& wake) override;
  void stop() override { scope_.reset(); }
  [[nodiscard]] bool may_skip_link() const override { return request().parameter("session").has_value(); }
  [[nodiscard]] Next take_status(const SessionStatus& status) override;

 private:
  std::optional<client::Scope> scope_;
};

// Carries out session/close. The close ends the link, and the call succeeds when the next link finds the session gone.
class CloseCall final : public GatewayCall {
 public:
  using GatewayCall::GatewayCall;

  void start(client::Session& session, ReadGate& gate, const std::function<void()>& wake) override;
  void stop() override {}
  [[nodiscard]] bool may_have_changed() const override { return closed_id_ != 0; }
  [[nodiscard]] bool outlives_caller() const override { return true; }  // No write can follow it.
  void on_session_ended() override;

 private:
  std::int64_t closed_id_ = 0;
};

}  // namespace quorate::http_api
