#pragma once

// Decides what becomes of each znode in an undo (H-504, H-511 to H-514).

#include <cstdint>
#include <map>
#include <string_view>

#include "zookeeper/history/undo_plan.hpp"

namespace quorate::history {

enum class OnConflict : std::uint8_t { stop, skip, force };

// The reasons of two conflicts that have their own remedies.
inline constexpr std::string_view only_copy_conflict = "it may be the only copy of a znode that was deleted";
inline constexpr std::string_view repeated_conflict =
    "it has been restored before, and a client has changed or deleted it since";

struct PlanOptions {
  // `path` and `moved_to` come from the UndoScope. Znodes above these paths are considered only if a restored znode
  // needs them as ancestors.
  std::string_view path = "/";
  std::string_view moved_to{};
  std::string_view server_path = "/zookeeper";  // The subtree that belongs to the servers. Empty under a chroot.
  OnConflict on_conflict = OnConflict::stop;
  // If the scope has only deletes, its last zxid. A znode that was created again by then is left without a conflict.
  std::int64_t deletes_through = 0;
  bool is_open_ended = false;  // The scope reaches to the present, so it includes any earlier run of this undo.
  // Znodes that must not be deleted or overwritten, each with the reason. With only_copy_conflict, it is a conflict.
  std::map<std::string_view, std::string_view> kept{};
};

// `changes` must reach to the present, and have been read with their data.
[[nodiscard]] UndoPlan plan_undo(const NetChanges& changes, const PlanOptions& options = {});

}  // namespace quorate::history
