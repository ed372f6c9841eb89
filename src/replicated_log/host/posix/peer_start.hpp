#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/host/common/peer_options.hpp"
#include "replicated_log/host/member/start_stages.hpp"
#include "replicated_log/host/startup/start_options.hpp"
#include "support/net/listener.hpp"

namespace quorate::host {

// The base of every StartEnvironment outside the simulator. It supplies the clock and random identities, and runs the
// startup stages that consult the other servers, blocking until each is over. A subclass supplies the application's
// state.
class PeerStart : public StartEnvironment {
 public:
  // `listeners` are the peer port's listening sockets. Each startup stage moves them out of this vector, and puts them
  // back if the stage succeeds.
  PeerStart(PeerOptions options, WaitHooks hooks, std::vector<net::Listener>& listeners)
      : options_(std::move(options)), hooks_(std::move(hooks)), listeners_(listeners) {}

  [[nodiscard]] WallTime wall_time() const override;
  [[nodiscard]] storage::Identity fresh_identity() override;
  Started<paxos::Cluster> find_cluster(storage::DataDirectory& directory, const paxos::FoundingState& state) override;
  Started<bool> avoid_second_cluster(storage::DataDirectory& directory, const paxos::Cluster& cluster) override;
  Started<bool> await_leader(const storage::Identity& identity, bool is_endless) override;
  Started<CopyFate> settle_copy(const storage::Identity& identity) override;

 protected:
  [[nodiscard]] WaitHooks& hooks() { return hooks_; }

 private:
  Started<void> run(StartStage& stage, std::string_view if_stopped);

  const PeerOptions options_;
  WaitHooks hooks_;
  std::vector<net::Listener>& listeners_;
};

}  // namespace quorate::host
