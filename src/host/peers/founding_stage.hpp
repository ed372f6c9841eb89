#pragma once

// The stages of a start that end when it is clear which cluster this server belongs to.

#include <vector>

#include "host/common/peer_options.hpp"
#include "host/startup/start_failure.hpp"
#include "net/listener.hpp"
#include "paxos/cluster.hpp"
#include "paxos/founding.hpp"
#include "storage/data_directory.hpp"

namespace quorate::host {

// For a server that belongs to none yet: looks for one among those that are listed, founds one with them, or waits to
// be admitted. Over when it belongs to one, durably. Logs what it waits for. `listeners`, of the peers' port, are used
// meanwhile and given back. A stop that is asked for ends it: a failure with StartFailure::Kind::stopped.
Started<paxos::Cluster> find_cluster(const PeerOptions& options, storage::DataDirectory& directory,
                                     const paxos::FoundingState& state, std::vector<net::Listener>& listeners,
                                     const WaitHooks& hooks);

// For the only voter of a cluster whose configuration lists more: they may have run alone as well, with data of their
// own. While one of them belongs to another cluster, nobody here serves clients (F-704). It goes on after a second
// without answers, so it is only a guard against mistakes: sole_voter.hpp has the rule that prevents a split. Otherwise
// as find_cluster(). Returns whether another one belongs to its own cluster.
Started<bool> avoid_second_cluster(const PeerOptions& options, storage::DataDirectory& directory,
                                   const paxos::Cluster& cluster, std::vector<net::Listener>& listeners,
                                   const WaitHooks& hooks);

}  // namespace quorate::host
