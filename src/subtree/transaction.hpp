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
  std::vector<zk::Stat> stats{};  // The stats for Scope::import_multi(). They cannot be combined with guards.
};

// Sends the transaction. If a guard fails, the error says that its znode was changed.
void send_transaction(Context& context, const Transaction& transaction, zk::Callback<void> done);

}  // namespace quorate::subtree
