#pragma once

// What an undo has to do to take a subtree back (H-504). An import is planned in the same terms.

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
  bool sets_data = false;  // These two are false unless it is changed.
  bool sets_acl = false;
  std::int32_t counter = 0;  // The counter must end up at least here.
  std::int32_t children_created = 0;
  bool has_sequential_child = false;  // Among those created.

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

// It views the NetChanges that it was made from.
struct UndoPlan {
  std::vector<UndoAction> removals{};  // Children first.
  std::vector<UndoAction> writes{};    // Parents first, in PathOrder.
  std::vector<UndoNote> left_alone{};
  std::vector<UndoNote> conflicts{};  // The plan leaves them out, unless it is forced.
  UndoNote obstacle{};                // A conflict that is neither skipped nor forced. With one, nothing is written.
  std::vector<std::string_view> ancestors{};  // Among the writes: reaped znodes that return for those below them.
  std::vector<UndoNote> differences{};        // What will still differ from the point, in PathOrder.
  // A znode that is left alone because the caller may not see its data or a hash in its ACL. Empty if there is none.
  std::string_view withheld{};
  // Some change of the scope is not taken back. Ephemeral and reaped znodes that are gone do not count.
  bool is_partial = false;
  std::vector<std::shared_ptr<const zk::ZnodeImage>> merged{};  // Targets that combine an old and a present znode.

  struct Counts {
    std::size_t creates = 0;
    std::size_t deletes = 0;
    std::size_t changes = 0;

    [[nodiscard]] std::size_t all() const { return creates + deletes + changes; }
  };
  [[nodiscard]] Counts counts() const;
  // Two plans with the same fingerprint do the same to the same versions.
  [[nodiscard]] std::uint64_t fingerprint() const;
};

}  // namespace quorate::history
