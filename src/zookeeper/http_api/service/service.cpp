#include "zookeeper/http_api/service/service.hpp"

#include <optional>
#include <string>

#include "zookeeper/http_api/cluster/cluster_routes.hpp"
#include "zookeeper/http_api/routes/openapi.hpp"

namespace quorate::http_api {

Service::Service(Host& host, ClusterHost* cluster) : host_(host) {
  handlers_.emplace("openapi.json", [&host, document = std::string()](const ApiCall& call) mutable {
    document = document.empty() ? openapi_document(host.settings().version) : document;
    call.reply(document);
  });
  add_access_routes(handlers_, gate_);
  add_znode_reads(handlers_, gate_, waiters_);
  add_lock_listing(handlers_, gate_);
  add_feed_route(handlers_, gate_, waiters_);
  add_session_routes(handlers_, gateway_, waiters_);
  add_subtree_routes(handlers_, gate_, gateway_);
  add_history_routes(handlers_, gate_, gateway_);
  if (cluster != nullptr) {
    add_cluster_routes(handlers_, host, *cluster);
    add_doctor_route(handlers_, gate_, *cluster);
  }
}

void Service::answer(const ApiRoute& route, const ApiCall& call) {
  const std::expected<Caller, HttpRefusal> caller = vet(call.caller(), *host_.logins());
  const std::optional<HttpRefusal> refusal = caller ? host_.refusal(route.access, *caller) : caller.error();
  if (refusal || (route.is_post && !caller->identity)) {
    if (route.is_post) {
      host_.audit(call.caller(), route.name, false, "");
    }
    call.fail(refusal.value_or(HttpRefusal{401, "LoginRequired", "Log in to make changes."}));
  } else if (!call.fault().empty()) {
    call.fail(400, "BadArguments", call.fault());
  } else {
    gate_.admit(route, call.with_caller(*caller),
                [&route, &handler = handlers_.at(route.name)](const ApiCall& admitted) {
                  if (route.is_post || !route.takes("path") || admitted.path()) {
                    handler(admitted);
                  }
                });
  }
}

}  // namespace quorate::http_api
