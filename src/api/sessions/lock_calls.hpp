#pragma once

#include <memory>
#include <string>

#include "api/sessions/gateway_call.hpp"
#include "client/recipes/locks/tenure.hpp"
#include "client/recipes/locks/ticket.hpp"

namespace quorate::api {

// Carries out lock/acquire with the client library's recipe. The session's place in the queue outlives the call, and a
// repeated request takes it over (W-301).
class AcquireCall final : public GatewayCall {
 public:
  // Takes one of the slots for waiting requests, or returns null if none is free. Destroying the result frees it.
  using TakeWaitingSlot = std::function<std::shared_ptr<void>()>;

  AcquireCall(Host& host, const ApiCall& request, const SessionToken& token, const std::string& path,
              TakeWaitingSlot take_slot)
      : GatewayCall(host, request, token, {.operation = "acquireLock", .path = path}),
        path_(path),
        take_slot_(std::move(take_slot)) {}

  void start(client::Session& session, const std::function<void()>& wake) override;
  void stop() override;
  [[nodiscard]] std::string_view exclusive_key() const override { return path_; }

 private:
  void on_adopted(bool has_place);
  void on_turn(const zk::Result<bool>& is_first);
  void check_wait();
  void grant();
  void report_holder();
  void refuse(const zk::Error& error);
  [[nodiscard]] JsonWriter kept_place() const;

  const std::string path_;
  const TakeWaitingSlot take_slot_;
  std::shared_ptr<void> waiting_slot_;
  bool has_had_place_ = false;
  bool has_joined_ = false;  // This call has asked for a new place.
  // These exist between start() and stop().
  std::unique_ptr<client::Scope> scope_;
  std::shared_ptr<client::recipes::Ticket> ticket_;
  std::unique_ptr<client::recipes::Tenure> tenure_;
};

// Carries out lock/release. It names the place by its key, so that a delayed request cannot release a later acquisition
// (W-302).
class ReleaseCall final : public GatewayCall {
 public:
  using GatewayCall::GatewayCall;

  void start(client::Session& session, const std::function<void()>& wake) override;
  void stop() override;

 private:
  void answer();

  std::shared_ptr<client::recipes::Ticket> ticket_;
  bool has_found_ = false;
};

}  // namespace quorate::api
