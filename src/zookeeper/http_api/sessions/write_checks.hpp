#pragma once

// Helpers for all writes of the HTTP API. They check a write before it is sent, and turn its error into an answer.

#include <string>

#include "zookeeper/http_api/routes/api_call.hpp"
#include "zookeeper/subtree/context.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::http_api {

// Returns the HTTP answer for an error of the client library. `cause` gives details if a subtree operation has failed.
[[nodiscard]] HttpRefusal refusal_of(const zk::Error& error, subtree::Cause cause = subtree::Cause::other);

// The refusals of a multi with a plan: for its sequence number, for the cluster's feature level, and for its TTL.
[[nodiscard]] HttpRefusal out_of_order(wire::StepFailure::Reason reason);
[[nodiscard]] HttpRefusal level_is_too_low();
[[nodiscard]] HttpRefusal ttls_are_off();

// Decodes the result of Scope::planned_multi(). The reply's views point into `body`.
[[nodiscard]] zk::Result<wire::TransactionReply> planned_reply_in(const zk::Result<std::string>& body);

// Returns the ACL that the parameter `acl` asks for. An empty result means that the znode inherits its parent's ACL.
[[nodiscard]] zk::Acl chosen_acl(const ApiCall& call);

// The next two functions read the tree directly instead of sending a request, because a caller may be allowed to write
// a znode without being allowed to read it. They reveal nothing about a path for which the caller has no grant.

// Returns the znode's ACL, including its password hashes. Fails with no_auth or no_node.
[[nodiscard]] zk::Result<zk::Acl> read_whole_acl(const tree::Tree& tree, const Caller& caller, const std::string& path);
// Whether the znode exists with another czxid than the expected one, because it was deleted and created again.
[[nodiscard]] bool is_recreated(const tree::Tree& tree, const Caller& caller, const client::Guard& znode);

}  // namespace quorate::http_api
