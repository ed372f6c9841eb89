#pragma once

// Handles a client's reconfig request (protocol 12). It queues the request, leaves the membership change to
// node::ChangeDriver, and answers the client when the change has ended.

#include <cstdint>
#include <optional>

#include "replicated_log/node/node.hpp"
#include "zookeeper/replica/writes/reply_router.hpp"
#include "zookeeper/replica/writes/write_queue.hpp"

namespace quorate::replica {

class ReconfigDriver {
 public:
  ReconfigDriver(node::Node& node, const StateMachine& machine, WriteQueue& queue, ReplyRouter& router,
                 const AuditSink& audit)
      : node_(node), machine_(machine), queue_(queue), router_(router), audit_(audit) {}

  // Returns the feature level that a reconfig needs beyond the cluster's, or 0. That depends on the present members.
  [[nodiscard]] std::uint32_t level_needed_by(const wire::Command& command) const;
  // Queues a client's reconfig.
  void submit(wire::Command command, Origin&& origin);
  // Call for each applied entry. If the entry ends a pending reconfig, answers the client that requested it.
  void on_applied(const Outcome& outcome, const Origin& origin);
  void on_installed() { caller_.reset(); }

 private:
  // The client of this server that waits for the pending change.
  struct Caller {
    Origin origin;
    std::int32_t xid = 0;
    AuditEvent who;
  };

  void answer_caller(const Outcome& outcome);
  void audit(AuditEvent event, tree::Status status) const;

  node::Node& node_;
  const StateMachine& machine_;
  WriteQueue& queue_;
  ReplyRouter& router_;
  const AuditSink& audit_;
  std::optional<Caller> caller_;
};

}  // namespace quorate::replica
