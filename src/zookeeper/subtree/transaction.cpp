#include "zookeeper/subtree/transaction.hpp"

#include <string>
#include <utility>

namespace quorate::subtree {

void send_transaction(Context& context, const Transaction& transaction, zk::Callback<void> done) {
  auto take = [guards = transaction.guards.size(), done = std::move(done)](const auto& result) mutable {
    zk::Result<void> outcome = outcome_of(result);
    if (code_of(outcome) == zk::Code::bad_version && outcome.error().failed_operation.value_or(guards) < guards) {
      std::string& message = outcome.error().message;
      message = message.substr(0, message.rfind(": ")) + " was changed since it was read";
    }
    done(std::move(outcome));
  };
  const zk::Op& first = transaction.operations.front();
  const bool is_alone = transaction.guards.empty() && transaction.operations.size() == 1;
  if (!transaction.stats.empty()) {
    context.scope().import_multi(transaction.operations, transaction.stats, std::move(take));
  } else if (is_alone && first.kind == zk::Op::Kind::create) {
    context.scope().create(first.path, first.data, first.options, std::move(take));
  } else if (is_alone && first.kind == zk::Op::Kind::set && !first.options.null_data) {
    context.scope().set(first.path, first.data, first.version, std::move(take));
  } else if (is_alone && first.kind == zk::Op::Kind::remove) {
    context.scope().remove(first.path, first.version, std::move(take));
  } else {
    context.scope().guarded_multi(transaction.guards, transaction.operations, std::move(take));
  }
}

}  // namespace quorate::subtree
