#pragma once

// Binds an operation to what its user has reviewed (U-103).

#include <cstdint>
#include <functional>
#include <optional>
#include <quorate/types.hpp>
#include <string>
#include <string_view>

#include "zookeeper/subtree/context.hpp"
#include "zookeeper/subtree/steps.hpp"

namespace quorate::subtree {

// What the user has seen before confirming an import, a copy or a move.
struct Review {
  std::optional<std::uint64_t> plan{};  // The plan_id() of a dry run.
  // The source of a copy or a move, and the zxid after which none of its znodes may have been created or set.
  std::string source{};
  std::optional<std::int64_t> unchanged_since{};
  // Whether an ACL lets the session read. The checks in the writes need that permission.
  std::function<bool(const zk::Acl&)> may_read{};
};

// Identifies the znodes that an import creates or changes, the states that it overwrites, and the ACLs that it sets.
[[nodiscard]] std::uint64_t plan_id(const Plan& plan);
// One znode's share of the id of a recursive ACL change. The shares are added, so their order does not matter.
[[nodiscard]] std::uint64_t acl_plan_share(std::string_view path, const zk::Stat& stat);

// These fail with bad_version and Cause::plan_changed.
[[nodiscard]] zk::Result<void> check_plan_id(Context& context, std::optional<std::uint64_t> reviewed,
                                             std::uint64_t present);
[[nodiscard]] zk::Result<void> check_review(Context& context, const Review& review, const Plan& plan);

}  // namespace quorate::subtree
