#include "sim/cluster/bootstrap_lane.hpp"

#include <utility>

#include "host/startup/cluster_record.hpp"
#include "sim/cluster/machine_start.hpp"

namespace quorate::sim {

Result<std::unique_ptr<BootstrapLane>> BootstrapLane::open(const formats::ContentFormat& format, storage::Disk& disk,
                                                           const host::PeerOptions& options, std::uint64_t clock,
                                                           Send send) {
  Result<storage::DataDirectory> opened = storage::DataDirectory::inspect(format, disk, machine_paths);
  if (!opened) {
    return std::unexpected(opened.error());
  }
  auto directory = std::make_unique<storage::DataDirectory>(std::move(*opened));
  const Result<void> begun = directory->begin_start(0, clock);
  const Result<paxos::FoundingState> state =
      begun ? host::founding_state(options.cluster, *directory) : std::unexpected(begun.error());
  if (!state) {
    return std::unexpected(state.error());
  }
  auto lane = std::make_unique<BootstrapLane>(options, *directory, *state, std::move(send));
  lane->own_directory_ = std::move(directory);
  return lane;
}

Result<void> BootstrapLane::turn(MonoTime now) {
  if (Result<void> turned = desk_.turn(now); !turned) {
    return turned;
  }
  std::vector<paxos::FoundingEnvelope> outgoing;
  desk_.take_outgoing(outgoing);
  for (const paxos::FoundingEnvelope& envelope : outgoing) {
    send_(envelope);
  }
  return {};
}

}  // namespace quorate::sim
