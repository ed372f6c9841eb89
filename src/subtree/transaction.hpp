#pragma once

#include <quorate/types.hpp>
#include <vector>

#include "client/scope.hpp"
#include "subtree/context.hpp"

namespace quorate::subtree {

// Writes that take effect together. One operation without a guard is sent by itself, because a value of the largest
// size does not fit into a multi.
struct Transaction {
  std::vector<client::Guard> guards{};
  std::vector<zk::Op> operations{};
  std::vector<zk::Stat> stats{};  // As for Scope::import_multi(). If there are any, there is no guard.
};

// A failed guard is reported as a change of its znode.
void send_transaction(Context& context, const Transaction& transaction, zk::Callback<void> done);

}  // namespace quorate::subtree
