#pragma once

// Turns the plan of an undo or an import into requests (U-301 to U-305).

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

// One operation of a multi. It points into the plan, so that no value is copied before it is sent.
struct Write {
  enum class Kind : std::uint8_t {
    create,
    create_empty,  // A create without data. The value is too large for a create, and follows in a setData.
    set,
    remove,
    raise_counter,
  };

  Kind kind = Kind::create;
  const PlannedZnode* znode = nullptr;
  bool has_grant = false;  // The create adds PackOptions::grant to the znode's ACL.
  std::int32_t counter = 0;
};

// One request. It is a multi if it has writes, and otherwise a setACL, which cannot be part of a multi.
struct Step {
  std::vector<Write> writes{};
  const PlannedZnode* acl_of = nullptr;
  bool has_grant = false;
  std::int32_t aversion = zk::any_version;
};

struct PackOptions {
  std::size_t request_bytes_max = limits::frame_bytes_default;  // Only a request with a single write may exceed this.
  std::size_t chroot_bytes = 0;
  bool with_counters = true;  // False if the cluster cannot raise sequence counters.
  bool is_forced = false;     // No version is checked.
  bool is_guarded = false;    // Each multi checks the czxid of every znode that it sets or deletes.
  // Clients may create sequential znodes below the plan's znodes while it runs, so counters are raised first.
  bool is_in_use = true;
  // New znodes get the versions and times of their images, and are created in czxid order (U-306). Requires is_in_use
  // to be false.
  bool keeps_stats = false;
  // The entry that is temporarily added to a znode's ACL if that ACL would forbid the caller's remaining writes. The
  // server refuses the scheme "auth" if the caller has no login.
  zk::AclEntry grant{.permissions = zk::permission::all, .scheme = "auth", .id = ""};
};

// The steps are sent in order, and the first failure ends the operation.
[[nodiscard]] std::vector<Step> pack_steps(const Plan& plan, const PackOptions& options);

[[nodiscard]] bool has_write(std::span<const Step> steps, Write::Kind kind);
[[nodiscard]] bool has_grants(std::span<const Step> steps);
// Whether any step sets or deletes a znode that existed when the plan was made.
[[nodiscard]] bool changes_existing(std::span<const Step> steps);

// Returns the transaction to send for a step that has writes.
[[nodiscard]] Transaction transaction_of(const Step& step, const PackOptions& options);
// Returns the ACL to send for a setACL step.
[[nodiscard]] zk::Acl acl_of(const Step& step, const PackOptions& options);

// The size of the step's request, and the path of its first operation.
[[nodiscard]] std::size_t request_bytes_of(const Step& step, const PackOptions& options);
[[nodiscard]] std::string_view path_of(const Step& step);
// The bytes that a guard, or a small operation (delete or check), adds to a multi, not counting its path.
inline constexpr std::size_t guard_bytes = 85;
inline constexpr std::size_t small_operation_bytes = 17;
// The length of a multi without operations.
inline constexpr std::size_t empty_multi_bytes = 17;

[[nodiscard]] bool is_readable_by_all(const zk::Acl& acl);

}  // namespace quorate::subtree
