#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "tree/common/status.hpp"
#include "tree/common/types.hpp"
#include "tree/store/znode_store.hpp"

namespace quorate::tree {

struct TreeState;
struct ApplyContext;

// What the recursive deletes of one log entry may remove in total (KE-304). An entry cannot be applied in slices, and
// its events hold every path in memory. The values decide results, so changing them needs a new feature level.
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

  // not_empty if the subtree has more than `limit` znodes or exceeds `budget`, from which it is deducted otherwise.
  // no_auth if a znode does not grant DELETE.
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

  // False if the paths take more than `path_bytes`, from which they are deducted.
  bool list(std::size_t& path_bytes);
  [[nodiscard]] bool is_permitted(CredentialsView credentials) const;

  TreeState& state_;
  SlotNumber top_;
  std::vector<Listed> znodes_;  // Breadth first.
};

}  // namespace quorate::tree
