#pragma once

// The events of the audit log (operations 9.8), and how applied writes become events.

#include <functional>
#include <span>
#include <string>

#include "support/base/ids.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// One line of the audit log. Empty fields are left out. The strings come from clients, so the sink must escape them.
struct AuditEvent {
  SessionId session{};
  std::string user = {};  // All identities of the connection, comma separated, without password hashes.
  std::string ip = {};
  std::string operation = {};
  std::string znode = {};
  std::string znode_type = {};
  std::string acl = {};
  std::string result = "success";  // Or "failure", or "invoked".
};

using AuditSink = std::function<void(const AuditEvent&)>;

// An event with the session, user and address filled in.
[[nodiscard]] AuditEvent audit_event_of(SessionId session, tree::CredentialsView credentials);

// Reports an applied write to `sink`. `results` has one element per operation. A successful multi yields one event per
// change, and a failed multi yields a single "multiOperation" event.
void audit_write(const AuditSink& sink, const AuditEvent& who, const wire::Request& request,
                 std::span<const tree::OperationResult> results);

// Reports the deletion of each ephemeral znode of `who.session`. Call it before the session is closed.
void audit_session_end(const AuditSink& sink, AuditEvent who, const tree::Tree& tree);

}  // namespace quorate::replica
