#pragma once

// The writes with which an undo restores a subtree (H-504). Imports use the same types for their plans.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "zookeeper/history/net_changes.hpp"

namespace quorate::history {

// One step of a plan. It creates the znode if `present` is null, deletes it if `target` is null, and otherwise changes
// it from `present` to `target`.
struct UndoAction {
  std::string_view path{};
  const zk::ZnodeImage* present = nullptr;
  const zk::ZnodeImage* target = nullptr;
  bool sets_data = false;  // Whether to write the data and the ACL. Both are false for a create or a delete.
  bool sets_acl = false;
  std::int64_t counter = 0;  // The minimum value of the znode's sequence counter afterwards.
  std::int32_t children_created = 0;
  bool has_sequential_child = false;  // One of the children to be created has a sequential name.

  // "create", "delete" or "change".
  [[nodiscard]] std::string_view verb() const {
    return present == nullptr ? "create" : target == nullptr ? "delete" : "change";
  }
  [[nodiscard]] std::int64_t present_counter() const { return present == nullptr ? 0 : present->wide_counter(); }
  // Whether the znode's sequence counter must be raised explicitly. Each child that the plan creates adds one to the
  // counter, but that may not be enough to reach `counter`.
  [[nodiscard]] bool raises_counter() const { return counter - children_created > present_counter(); }
  // Whether the action is shown to the user. It is hidden if the znode stays unchanged, and is in the plan only because
  // children are created under it.
  [[nodiscard]] bool is_shown() const {
    return present == nullptr || target == nullptr || sets_data || sets_acl || raises_counter();
  }
};

struct UndoNote {
  std::string_view path{};
  std::string_view reason{};  // Such as "it is ephemeral".
};

// A plan holds views into the NetChanges that it was made from.
struct UndoPlan {
  std::vector<UndoAction> removals{};  // Children first.
  std::vector<UndoAction> writes{};    // Parents first, in PathOrder.
  std::vector<UndoNote> left_alone{};
  std::vector<UndoNote> conflicts{};  // The plan skips these znodes unless it is forced.
  UndoNote obstacle{};  // The first conflict that blocks the whole undo, if any. Nothing is written in that case.
  // Containers and TTL znodes that the servers deleted, and that `writes` re-creates as parents of restored znodes.
  std::vector<std::string_view> ancestors{};
  // The znodes that will still differ from their state at the undo's target zxid, in PathOrder.
  std::vector<UndoNote> differences{};
  // The znodes whose old state the plan fails to bring back, in PathOrder. A copy of one must stay (H-511).
  std::vector<std::string_view> unrestored{};
  // A znode that is left alone because the caller may not see its data or a hash in its ACL. Empty if there is none.
  std::string_view withheld{};
  // True if the plan leaves some requested change in place. It is not set merely because ephemerals are not restored,
  // or containers and TTL znodes that the servers deleted.
  bool is_partial = false;
  // Owns the `target` images that the planner built by combining a znode's old and present state.
  std::vector<std::shared_ptr<const zk::ZnodeImage>> merged{};

  struct Counts {
    std::size_t creates = 0;
    std::size_t deletes = 0;
    std::size_t changes = 0;

    [[nodiscard]] std::size_t all() const { return creates + deletes + changes; }
  };
  [[nodiscard]] Counts counts() const;
  // A hash of the plan. Plans with equal fingerprints make the same changes to the same versions of the znodes.
  [[nodiscard]] std::uint64_t fingerprint() const;
};

}  // namespace quorate::history
