#pragma once

// The requests that carry out a plan, whether that of an undo or of an import (U-301 to U-305).

#include <cstddef>
#include <cstdint>
#include <quorate/types.hpp>
#include <span>
#include <string_view>
#include <vector>

#include "base/limits.hpp"
#include "client/scope.hpp"
#include "history/undo_plan.hpp"
#include "subtree/transaction.hpp"

namespace quorate::subtree {

using Plan = history::UndoPlan;
using PlannedZnode = history::UndoAction;

// One operation of a multi. It views the plan, so that no value is copied before it is sent.
struct Write {
  enum class Kind : std::uint8_t {
    create,
    create_empty,  // Its value fits only into a setData, which follows.
    set,
    remove,
    raise_counter,
  };

  Kind kind = Kind::create;
  const PlannedZnode* znode = nullptr;
  bool has_grant = false;  // Of a create: its ACL has the additional entry.
  std::int32_t counter = 0;
};

// One request: a multi, or a setACL if it has no writes, because a multi cannot hold one.
struct Step {
  std::vector<Write> writes{};
  const PlannedZnode* acl_of = nullptr;
  bool has_grant = false;
  std::int32_t aversion = zk::any_version;
};

struct PackOptions {
  std::size_t request_bytes_max = limits::frame_bytes_default;  // Only a single write may be larger.
  std::size_t chroot_bytes = 0;
  bool with_counters = true;  // False if the cluster cannot raise one.
  bool is_forced = false;     // No version is checked.
  bool is_guarded = false;    // A multi checks the identity of each znode that it sets or deletes.
  // Clients may create sequential znodes below the plan's znodes while it runs, so counters are raised first.
  bool is_in_use = true;
  // New znodes get the versions and times of their images, in the order of their czxids (U-306). Not if is_in_use.
  bool keeps_stats = false;
  // The additional ACL entry of a znode whose own ACL would keep the caller from completing it. The server refuses the
  // scheme auth to a caller without a login.
  zk::AclEntry grant{.permissions = zk::permission::all, .scheme = "auth", .id = ""};
};

// The steps are sent in order, and the first failure ends the operation.
[[nodiscard]] std::vector<Step> pack_steps(const Plan& plan, const PackOptions& options);

[[nodiscard]] bool has_write(std::span<const Step> steps, Write::Kind kind);
[[nodiscard]] bool has_grants(std::span<const Step> steps);
// Whether a step changes or deletes a znode that the plan has seen.
[[nodiscard]] bool changes_existing(std::span<const Step> steps);

// What a step with writes sends.
[[nodiscard]] Transaction transaction_of(const Step& step, const PackOptions& options);
// What a step without writes sends.
[[nodiscard]] zk::Acl acl_of(const Step& step, const PackOptions& options);

// The length of the step's request, and the path that it begins with.
[[nodiscard]] std::size_t request_bytes_of(const Step& step, const PackOptions& options);
[[nodiscard]] std::string_view path_of(const Step& step);
// What a guard, and a delete or a check, add to a multi besides their path.
inline constexpr std::size_t guard_bytes = 85;
inline constexpr std::size_t small_operation_bytes = 17;
// The length of a multi without operations.
inline constexpr std::size_t empty_multi_bytes = 17;

[[nodiscard]] bool is_readable_by_all(const zk::Acl& acl);

}  // namespace quorate::subtree
