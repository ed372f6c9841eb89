#pragma once

// ReconfigDriver is ZooKeeper's side of a reconfig (protocol 12), which node::ChangeDriver carries out. It queues the
// request, and answers the client only when the change has ended. It also knows which feature levels a client's write
// needs.

#include <cstdint>
#include <optional>

#include "node/node.hpp"
#include "replica/common/submission.hpp"
#include "replica/writes/reply_router.hpp"
#include "replica/writes/write_queue.hpp"

namespace quorate::replica {

class ReconfigDriver {
 public:
  ReconfigDriver(node::Node& node, const StateMachine& machine, WriteQueue& queue, ReplyRouter& router,
                 const AuditSink& audit)
      : node_(node), machine_(machine), queue_(queue), router_(router), audit_(audit) {}

  // Queues a client's reconfig, after a raise of the feature level if it needs one.
  void submit(wire::Command command, Origin&& origin);
  // Queues a raise of the feature level if the client's write needs one or benefits from one. Returns false if the
  // write requires a level that some member is not known to support.
  [[nodiscard]] bool require_levels_for(const Submission& write);
  // Call for each applied entry. Answers the waiting client if the entry ends its reconfig.
  void on_applied(const Outcome& outcome, const Origin& origin);
  void on_installed() { caller_.reset(); }

 private:
  // The client of this server that waits for the pending change.
  struct Caller {
    Origin origin;
    std::int32_t xid = 0;
    AuditEvent who;
  };

  [[nodiscard]] bool needs_higher_level(const wire::Command& command) const;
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
