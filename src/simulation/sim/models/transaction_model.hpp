#pragma once

// The reference model of a multi with a plan (W-110 to W-116). It shares only the decoding with the servers, and leaves
// out grants and the limits on sizes, which no simulated caller of the HTTP API meets.

#include <cstdint>
#include <map>
#include <string>

#include "zookeeper/tree/testing/tree_model.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::sim {

class TransactionModel {
 public:
  // Applies one of the request's lists of steps to `tree`, or nothing. The request must have a valid plan.
  void apply(tree::testing::TreeModel& tree, const tree::ApplyContext& context, const wire::MultiRequest& request);

 private:
  std::map<SessionId, std::int64_t> sequences_;  // The highest number among each session's writes.
};

// Returns the session that owns the first znode in the queue of this lock, or 0 if the queue is empty.
[[nodiscard]] std::int64_t first_in_queue(const tree::testing::TreeModel& tree, const std::string& lock);

}  // namespace quorate::sim
