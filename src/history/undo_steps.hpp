#pragma once

// The requests that carry out an UndoPlan (H-504 to H-506).

#include <cstddef>
#include <cstdint>
#include <quorate/types.hpp>
#include <string>
#include <vector>

#include "history/undo_plan.hpp"

namespace quorate::history {

// One request: a multi, or a setACL if it has no operations, because a multi cannot hold one.
struct UndoStep {
  std::vector<zk::Op> operations{};
  std::string path{};
  zk::Acl acl{};
  std::int32_t aversion = zk::any_version;
};

struct UndoOptions {
  std::size_t request_bytes_max = 0xFFFFF;
  std::size_t chroot_bytes = 0;
  bool with_counters = true;  // False if the cluster cannot raise one.
  bool is_forced = false;     // No version is checked.
};

// The steps are sent in order, and the first failure ends the undo. A new plan then takes up what is left.
//
// A znode whose ACL would keep the caller from completing it has one more entry, for the scheme auth, until the last
// steps. The server refuses that entry to a caller without a login.
[[nodiscard]] std::vector<UndoStep> undo_steps(const UndoPlan& plan, const UndoOptions& options);

[[nodiscard]] bool raises_counters(const std::vector<UndoStep>& steps);

}  // namespace quorate::history
