#pragma once

#include <map>
#include <memory>
#include <string>

#include "zookeeper/http_api/sessions/direct_calls.hpp"
#include "zookeeper/http_api/sessions/gateway_link.hpp"
#include "zookeeper/http_api/sessions/operation_call.hpp"

namespace quorate::http_api {

// Gateway carries out the HTTP API's writes, sessions and locks as a client of its own server. So they meet the same
// access rules, caps, audit log and history as requests on the client port. It gives each call the link of its session,
// and never blocks. HTTP thread only.
class Gateway {
 public:
  explicit Gateway(ReadGate& gate) : gate_(gate), host_(gate.host()) {}

  void submit(const std::shared_ptr<GatewayCall>& call);
  // Submits the call when its turn has come.
  void submit(const std::shared_ptr<OperationCall>& call, CallTurns& turns);
  [[nodiscard]] Host& host() const { return host_; }

 private:
  void use_link(const std::shared_ptr<GatewayCall>& call);
  // Returns null if there are too many links.
  [[nodiscard]] GatewayLink* link_for(const GatewayCall& call);
  [[nodiscard]] bool make_room();
  void restart(const std::shared_ptr<GatewayCall>& call);

  ReadGate& gate_;
  Host& host_;
  DirectCalls direct_{gate_, [this](const std::shared_ptr<GatewayCall>& call) { use_link(call); }};
  // Keyed by the caller and the session. Of the links of a caller's own session, all but one are retired.
  std::multimap<std::string, std::shared_ptr<GatewayLink>> links_;
};

}  // namespace quorate::http_api
