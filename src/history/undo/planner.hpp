#pragma once

// Decides what becomes of each znode in an undo (H-504, H-511 to H-514).

#include <cstdint>
#include <set>
#include <string_view>

#include "history/undo_plan.hpp"

namespace quorate::history {

enum class OnConflict : std::uint8_t { stop, skip, force };

struct PlanOptions {
  // `path` and `moved_to` come from the UndoScope. Znodes above these paths are considered only if a restored znode
  // needs them as ancestors.
  std::string_view path = "/";
  std::string_view moved_to{};
  std::string_view server_path = "/zookeeper";  // The subtree that belongs to the servers. Empty under a chroot.
  OnConflict on_conflict = OnConflict::stop;
  bool has_hidden_deletes = false;                // The scope may have deleted znodes that the history does not show.
  std::set<std::string_view> above_exclusions{};  // Znodes that may have descendants that history.exclude hides.
};

// `changes` must reach to the present, and have been read with their data.
[[nodiscard]] UndoPlan plan_undo(const NetChanges& changes, const PlanOptions& options = {});

}  // namespace quorate::history
