#pragma once

#include <optional>

#include "replicated_log/host/member/start_stages.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "simulation/sim/cluster/stage_process.hpp"

namespace quorate::sim {

// The state of a server that waits for its peers during startup. Exactly one of `search`, `check` and `leader_wait` is
// set.
struct WaitingStart {
  host::PeerOptions options;
  std::optional<storage::DataDirectory> directory;
  std::optional<host::ClusterSearch> search;
  std::optional<host::SecondClusterCheck> check;
  std::optional<host::LeaderWait> leader_wait;
  std::optional<StageProcess> process;
};

}  // namespace quorate::sim
