#pragma once

#include "zookeeper/http_api/reads/feed_waiters.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"
#include "zookeeper/http_api/sessions/gateway.hpp"

namespace quorate::http_api {

class ClusterHost;

// Answers the requests under /api/v1/, once they are parsed and their callers are known. A request reads through the
// ReadGate, and writes through the Gateway. HTTP thread only. No task of the host may run after it is destroyed.
class Service {
 public:
  // Without `cluster`, it lacks the routes about the whole cluster.
  explicit Service(Host& host, ClusterHost* cluster = nullptr);

  // A POST reaches its handler only with a login, but the handler must check that login's permissions.
  [[nodiscard]] Handlers& handlers() { return handlers_; }

  // Checks the login, the parameters, the caps and the read level in this order, and runs the route's handler, which
  // must exist. That of a GET gets only a valid `path`. The answer goes to the call's responder, at once or later.
  void answer(const ApiRoute& route, const ApiCall& call);

 private:
  Host& host_;
  ReadGate gate_{host_};
  FeedWaiters waiters_{gate_};
  Gateway gateway_{gate_};
  Handlers handlers_;
};

// ---- The routes that write, each group in a file of its own.

// POST txn, znode/create, znode/set, znode/delete, session/open, session/keepalive, session/close and lock/*. Requests
// that wait for a lock share the limit of `waiters`.
void add_session_routes(Handlers& routes, Gateway& gateway, FeedWaiters& waiters);
// GET acl and subtree/export, and POST acl/*, znode/acl and subtree/*.
void add_subtree_routes(Handlers& routes, ReadGate& gate, Gateway& gateway);
// GET history and undo/plan, and POST undo.
void add_history_routes(Handlers& routes, ReadGate& gate, Gateway& gateway);

}  // namespace quorate::http_api
