#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "zookeeper/http_api/sessions/gateway_call.hpp"

namespace quorate::http_api {

// One client connection of the Gateway to its own server, with the calls that run on it. A link of a caller's session
// never reconnects, so the steps of one start of a call are ordered with everything else in its session (W-203).
//
// A caller's session is not pinged between calls, so that only the caller's requests keep it alive (W-202).
class GatewayLink : public std::enable_shared_from_this<GatewayLink> {
 public:
  using Calls = std::vector<std::shared_ptr<GatewayCall>>;
  // Gets the calls that can safely start again on another link. It may release the link.
  using OnEnd = std::function<void(const Calls& interrupted)>;

  GatewayLink(ReadGate& gate, const GatewayCall& first, OnEnd on_end);
  ~GatewayLink();

  void add(std::shared_ptr<GatewayCall> call);
  // See supersede().
  void make_way_for(GatewayCall& call);
  // Takes no more calls, and ends once the present ones are answered.
  void retire();
  [[nodiscard]] bool is_retired() const { return is_retired_; }
  [[nodiscard]] bool is_idle() const { return waiting_.empty() && running_.empty(); }

 private:
  void wake();
  void wake_at(MonoTime when);
  void turn();
  // These three return false if the connection is over.
  bool receive(MonoTime now);
  bool advance(MonoTime now);
  bool connect(client::ConnectionId connection, MonoTime now);
  [[nodiscard]] bool may_reconnect() const { return is_owned_ && !running_.empty(); }
  void drop_finished_calls(MonoTime now);
  void end();

  ReadGate& gate_;
  Host& host_;
  const Caller caller_;
  const bool is_shared_;  // The session is the gateway's own, for requests without a token.
  const bool is_owned_;   // See GatewayCall::owns_session().
  const OnEnd on_end_;
  client::Session session_;
  std::unique_ptr<Connection> stream_;
  client::ConnectionId connection_{};
  Calls waiting_;
  Calls running_;
  MonoTime idle_until_{};
  MonoTime next_timer_ = client::end_of_time;
  bool is_woken_ = false;
  bool has_input_ = false;
  bool has_connected_ = false;
  bool is_retired_ = false;
};

}  // namespace quorate::http_api
