#pragma once

// Two clients: one runs the operations of src/zookeeper/subtree below /work, and the other makes conflicting writes
// (U-601).

#include <memory>

#include "simulation/sim/journal/history_stage.hpp"
#include "simulation/sim/recipes/roles.hpp"

namespace quorate::sim {

[[nodiscard]] std::unique_ptr<Role> make_subtree_operator(HistoryStage& stage, client::Session& session, Prng prng);
[[nodiscard]] std::unique_ptr<Role> make_competitor(HistoryStage& stage, client::Session& session, Prng prng);

}  // namespace quorate::sim
