#pragma once

// Applies a multi that has a plan (W-110 to W-116): its number in the session, its reads, puts and conditions on locks,
// and its second list of steps. All of it is one entry, whose result depends only on the tree.

#include <forward_list>
#include <string>
#include <vector>

#include "support/base/bytes.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

struct TransactionEffects {
  std::string reply;  // The body of the client's reply.
  // The plain writes that were made, without their ACLs, and the result of each. A failure has only one result.
  std::vector<tree::Operation> operations;
  std::vector<tree::OperationResult> results;
  std::forward_list<std::string> paths;  // Backs the paths that the request does not hold.
};

// `request` was decoded from `body`, and the context's session exists. The views in the result may point into `body`.
[[nodiscard]] TransactionEffects run_transaction(tree::Tree& tree, const tree::ApplyContext& context,
                                                 const wire::MultiRequest& request, ByteView body);

}  // namespace quorate::replica
