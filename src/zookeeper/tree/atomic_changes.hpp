#pragma once

#include <string_view>

#include "support/base/generic/immovable.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {

// A multi whose next operation may depend on what the earlier ones have left. Reads of the tree see each change at
// once, and watches fire at commit(). Without a commit, the destructor takes all changes back, also from the history.
class AtomicChanges : private Immovable {
 public:
  AtomicChanges(Tree& tree, const ApplyContext& context);
  ~AtomicChanges();

  // A failed operation changes nothing. The result's path is valid until the next call.
  OperationResult apply(const Operation& operation);
  // Deletes the znode if it is an ephemeral one of the context's session, and returns whether it was. That needs no
  // permission, because the end of the session would delete it too.
  bool give_up(std::string_view path);
  void commit();

 private:
  TreeState& state_;
  const ApplyContext& context_;
};

}  // namespace quorate::tree
