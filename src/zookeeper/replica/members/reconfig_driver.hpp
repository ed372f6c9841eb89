#pragma once

// Handles a client's reconfig request (protocol 12). It queues the request, leaves the membership change to
// node::ChangeDriver, and answers the client when the change has ended. It also raises the cluster's feature level when
// a client's write needs that.

#include <cstdint>
#include <optional>

#include "replicated_log/node/node.hpp"
#include "zookeeper/replica/common/submission.hpp"
#include "zookeeper/replica/writes/reply_router.hpp"
#include "zookeeper/replica/writes/write_queue.hpp"

namespace quorate::replica {

class ReconfigDriver {
 public:
  ReconfigDriver(node::Node& node, const StateMachine& machine, WriteQueue& queue, ReplyRouter& router,
                 const AuditSink& audit)
      : node_(node), machine_(machine), queue_(queue), router_(router), audit_(audit) {}

  // Queues a client's reconfig. If the reconfig needs a higher feature level, first queues a command to raise the
  // level.
  void submit(wire::Command command, Origin&& origin);
  // Queues a raise of the feature level if the client's write needs one or benefits from one. Returns false if the
  // write requires a level that some member is not known to support.
  [[nodiscard]] bool require_levels_for(const Submission& write);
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

  [[nodiscard]] bool needs_level(const wire::Command& command, std::uint32_t level) const;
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
