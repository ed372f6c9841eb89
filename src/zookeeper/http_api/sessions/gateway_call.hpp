#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "support/base/generic/immovable.hpp"
#include "zookeeper/http_api/host.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"
#include "zookeeper/http_api/routes/api_call.hpp"
#include "zookeeper/http_api/sessions/session_status.hpp"
#include "zookeeper/http_api/sessions/session_token.hpp"
#include "zookeeper/http_api/sessions/write_checks.hpp"

namespace quorate::http_api {

// One HTTP request that the Gateway carries out in a client session. If the connection ends before the answer, the call
// is stopped, and may be started again on a new one. HTTP thread only.
class GatewayCall : private Immovable {
 public:
  // What the audit log says of a call. Nothing is logged if `operation` is empty.
  struct Subject {
    std::string_view operation = {};
    std::string path = {};
  };

  // Without a token, the call runs in a session that all requests of the same login and address share.
  GatewayCall(Host& host, ApiCall request, std::optional<SessionToken> token, Subject subject);
  virtual ~GatewayCall() = default;

  // `session` is connected. Work that begins outside of its callbacks must call `wake` afterwards.
  virtual void start(client::Session& session, ReadGate& gate, const std::function<void()>& wake) = 0;
  // Drops everything that refers to the session.
  virtual void stop() = 0;
  // Whether a new start could make a change for the second time.
  [[nodiscard]] virtual bool is_in_doubt() const { return false; }
  // Whether a failure now would leave the caller unsure what has changed. It then cannot have status 503.
  [[nodiscard]] virtual bool may_have_changed() const { return is_in_doubt(); }
  // Whether the call starts even if its caller has hung up.
  [[nodiscard]] virtual bool outlives_caller() const { return false; }
  // Two calls of one session with the same key, unless it is empty, must not run together. The later one replaces the
  // earlier one.
  [[nodiscard]] virtual std::string_view exclusive_key() const { return {}; }
  // Whether the call takes many steps, in a session that serves no other call meanwhile and that may reconnect.
  [[nodiscard]] virtual bool owns_session() const { return false; }
  // Such a session is kept if the call has left work for a later one with the same key.
  [[nodiscard]] virtual std::string continuation_key() const { return {}; }
  [[nodiscard]] virtual bool has_continuation() const { return false; }
  // Whether the call may do without a link. If so, it first gets its session's status, and then answers, goes on
  // waiting for its place, or asks for a link after all.
  enum class Next : std::uint8_t { stay, use_link };
  [[nodiscard]] virtual bool may_skip_link() const { return false; }
  [[nodiscard]] virtual Next take_status(const SessionStatus& /*status*/) { return Next::use_link; }
  virtual void on_session_ended();

  // Answers that the server has not carried the call out, or that the outcome is unknown.
  void give_up();
  // Refuses the call and returns true if its caller has hung up, and may have gone on at another server (W-105).
  [[nodiscard]] bool refuse_if_abandoned();
  void fail(const HttpRefusal& error, JsonWriter json = JsonWriter());
  [[nodiscard]] bool is_answered() const { return is_answered_; }
  [[nodiscard]] MonoTime arrival() const { return arrival_; }
  [[nodiscard]] MonoTime wait_end() const { return wait_end_; }
  [[nodiscard]] MonoTime deadline() const { return deadline_; }
  [[nodiscard]] const ApiCall& request() const { return request_; }
  [[nodiscard]] const std::optional<SessionToken>& token() const { return token_; }
  // Returns the number of earlier calls of this function, for a backoff.
  std::uint32_t count_restart() { return restarts_++; }

 protected:
  void reply(JsonWriter& json);
  void fail_for(const zk::Error& error);
  // Returns a callback that fails the call on an error. Otherwise it calls `next`, with the value if `next` takes one.
  template <class Step>
  auto on_success(Step next) {
    return [this, next = std::move(next)]<class Value>(const zk::Result<Value>& result) {
      if (!result) {
        fail_for(result.error());
      } else if constexpr (std::is_invocable_v<Step>) {
        next();
      } else {
        next(*result);
      }
    };
  }
  // Calls `next` once the parameter `sequence`, if there is one, has been accepted as the session's highest (W-112).
  void keep_order(client::Scope& scope, std::function<void()> next);
  // Writes the keys of the schema Lease. The session is certain to live until `end`.
  void write_lease(JsonWriter& json, std::int64_t session, zk::Duration timeout, MonoTime end) const;
  [[nodiscard]] Host& host() const { return host_; }
  void lift_deadline() { deadline_ = client::end_of_time; }
  [[nodiscard]] Subject& subject() { return subject_; }
  [[nodiscard]] const Subject& subject() const { return subject_; }

 private:
  void conclude(bool is_success);

  Host& host_;
  const ApiCall request_;
  const std::optional<SessionToken> token_;
  Subject subject_;
  const MonoTime arrival_;
  const MonoTime wait_end_;
  MonoTime deadline_;
  std::uint32_t restarts_ = 0;
  bool is_answered_ = false;
};

// If both calls wait for one lock in one session, the earlier one is refused and stopped (W-301).
void supersede(GatewayCall& one, GatewayCall& other);

}  // namespace quorate::http_api
