#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "zookeeper/tree/common/status.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/tree/store/znode_store.hpp"

namespace quorate::tree {

struct TreeState;
struct ApplyContext;

// Limits the total that the recursive deletes of one log entry may remove (KE-304), because an entry is applied in one
// step and its events hold every path in memory. The limits affect results, so changing them needs a new feature level.
struct RemovalBudget {
  std::size_t znodes = 100'000;
  std::size_t path_bytes = 16U << 20;
};

// One recursive delete. prepare() lists the subtree and decides without changing anything; execute() then deletes it.
// Replicas may link siblings in different orders, so siblings are sorted by name: the order of deletion can affect the
// quota statistics, which are replicated state.
class SubtreeRemoval {
 public:
  // `top` is not the root.
  SubtreeRemoval(TreeState& state, SlotNumber top) : state_(state), top_(top) {}

  // Deducts the subtree from `budget`. Returns not_empty if the subtree exceeds the budget or has more than `limit`
  // znodes, and no_auth if a znode does not grant DELETE.
  [[nodiscard]] Status prepare(std::uint32_t limit, CredentialsView credentials, RemovalBudget& budget);
  // Deletes children before their parents, with the events of single deletes. Only after prepare() returned ok.
  void execute(const ApplyContext& context);

 private:
  struct Listed {
    SlotNumber slot = no_slot;
    std::uint64_t key = 0;
    std::uint64_t parent_key = 0;
    std::string path;
  };

  // Fills znodes_ and deducts the total path length from `path_bytes`. Returns false if the paths exceed that budget.
  bool list(std::size_t& path_bytes);
  [[nodiscard]] bool is_permitted(CredentialsView credentials) const;

  TreeState& state_;
  SlotNumber top_;
  std::vector<Listed> znodes_;  // Breadth first.
};

}  // namespace quorate::tree
