#pragma once

#include <quorate/types.hpp>
#include <vector>

#include "zookeeper/client/scope.hpp"
#include "zookeeper/subtree/context.hpp"

namespace quorate::subtree {

// Writes that take effect atomically, provided that the stat checks in `guards` pass. A single operation without guards
// is sent as a plain request, because a value of the maximum size would not fit into a multi.
struct Transaction {
  std::vector<client::Guard> guards{};
  std::vector<zk::Op> operations{};
  // The versions and times to give the created znodes (see Scope::import_multi()). If not empty, `guards` must be
  // empty.
  std::vector<zk::Stat> stats{};
};

// Sends the transaction. If a stat check in `guards` fails, the error message says which znode was changed.
void send_transaction(Context& context, const Transaction& transaction, zk::Callback<void> done);

}  // namespace quorate::subtree
