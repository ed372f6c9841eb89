#pragma once

// The writes with which an undo restores a subtree (H-504). Imports use the same types for their plans.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "history/net_changes.hpp"

namespace quorate::history {

// A znode to create if there is no `present`, to delete if there is no `target`, and otherwise to change.
struct UndoAction {
  std::string_view path{};
  const zk::ZnodeImage* present = nullptr;
  const zk::ZnodeImage* target = nullptr;
  bool sets_data = false;  // These two can be true only if there is both a `present` and a `target`.
  bool sets_acl = false;
  std::int32_t counter = 0;  // The minimum value of the znode's sequence counter afterwards.
  std::int32_t children_created = 0;
  bool has_sequential_child = false;  // One of the children to be created has a sequential name.

  // "create", "delete" or "change".
  [[nodiscard]] std::string_view verb() const {
    return present == nullptr ? "create" : target == nullptr ? "delete" : "change";
  }
  [[nodiscard]] std::int32_t present_counter() const { return present == nullptr ? 0 : present->counter; }
  // Whether creating its children alone would leave its counter too low.
  [[nodiscard]] bool raises_counter() const { return counter - children_created > present_counter(); }
  // False for an existing znode that is listed only because it gets children.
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
  UndoNote obstacle{};  // A conflict that is neither skipped nor forced. If it is set, nothing is written.
  // Containers and TTL znodes that the servers deleted, and that `writes` re-creates as parents of restored znodes.
  std::vector<std::string_view> ancestors{};
  // The znodes that will still differ from their state at the undo's target zxid, in PathOrder.
  std::vector<UndoNote> differences{};
  // A znode that is left alone because the caller may not see its data or a hash in its ACL. Empty if there is none.
  std::string_view withheld{};
  // Some change in the scope is not undone. Deleted ephemerals, and containers or TTL znodes that the servers deleted,
  // do not count.
  bool is_partial = false;
  std::vector<std::shared_ptr<const zk::ZnodeImage>> merged{};  // Targets that combine an old and a present znode.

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
