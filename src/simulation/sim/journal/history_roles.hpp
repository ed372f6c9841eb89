#pragma once

// The roles of the simulated clients that use the history. A role lives as long as its client's process.

#include <cstdint>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>

#include "simulation/sim/journal/history_stage.hpp"
#include "simulation/sim/recipes/roles.hpp"

namespace quorate::sim {

enum class HistoryRoleKind : std::uint8_t {
  writer,            // Makes changes of every kind below /shared.
  follower,          // Follows the changes below /shared through a change feed.
  past_reader,       // Reads past states of /shared.
  stranger,          // Reads the changes of /shared without a login.
  undoer,            // Changes /own, and undoes those changes.
  subtree_operator,  // Copies, moves, imports, deletes and undoes subtrees of /work, and changes their ACLs.
  competitor,        // Changes /work concurrently with the subtree operator.
};

// The `follower` role saves its position in the change feed in `bookmark`, and resumes from there after a crash. So
// `bookmark` must outlive the client's process.
[[nodiscard]] std::unique_ptr<Role> make_history_role(HistoryRoleKind kind, HistoryStage& stage,
                                                      client::Session& session, std::optional<zk::Position>& bookmark,
                                                      Prng prng);

}  // namespace quorate::sim
