#pragma once

#include <memory>
#include <optional>

#include "host/member/start_stages.hpp"
#include "sim/cluster/stage_process.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::sim {

// Everything that a start holds while it waits for the other servers. Exactly one of the stages is set.
struct WaitingStart {
  host::PeerOptions options;
  std::optional<storage::DataDirectory> directory;
  std::optional<host::ClusterSearch> search;
  std::optional<host::SecondClusterCheck> check;
  std::optional<host::LeaderWait> leader_wait;
  std::optional<StageProcess> process;
};

}  // namespace quorate::sim
