#pragma once

// Whether the addresses in the log may be dialed. In a cluster that was restored from copies at other addresses they
// lead to the original, which has the same cluster id and the same incarnations (F-706). Pure.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "node/members/address_matcher.hpp"
#include "node/members/peer_list.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::node {

// formats::address_digest() of a server's line in zoo.cfg, or in a configuration of the log. 0: it has no line there,
// or one with a wildcard address.
[[nodiscard]] std::uint64_t listed_address(ServerLines listed, NodeId id);
[[nodiscard]] std::uint64_t logged_address(const raft::Configuration& configuration, NodeId id);

// Whether this server's address in zoo.cfg differs from its logged one. If either is unknown, or if they are two
// spellings of one address, the other members decide: true if zoo.cfg lists none of them at an address from `current`
// or `initial`, the cluster's first configuration.
[[nodiscard]] bool is_relocated(ServerLines listed, const raft::Configuration& current,
                                const raft::Configuration& initial, NodeId self, AddressMatcher& matcher);

// Whether a reconfig may have moved this member since zoo.cfg was written, so that its logged address is worth a try.
// `announced` is the address that it gave in its last greeting; 0: none.
[[nodiscard]] bool may_be_at_logged_address(ServerLines listed, const raft::Configuration& current,
                                            const raft::Configuration& initial, NodeId id, std::uint64_t announced);

// A member that a reconfig has moved may come back as a new incarnation while the leader's zoo.cfg still has its old
// address. `joiner`, about to be admitted, gets its `former` line again if it has announced that address, or an IP
// address of its host.
void keep_former_address(raft::Member& joiner, const std::string& former, std::uint64_t announced,
                         AddressMatcher& matcher);

// The members at their listed addresses, if the cluster has moved without a reconfig. Every member must have
// announced its listed address, and either all have left their logged ones, or one has taken over another's. There is
// no answer if a reconfig has moved a member since `first_served`, because that member may only wait for its restart.
[[nodiscard]] std::optional<std::vector<raft::Member>> members_after_move(
    ServerLines listed, const raft::Configuration& current, const raft::Configuration& first_served,
    const std::function<std::uint64_t(NodeId)>& announced_by, AddressMatcher& matcher);

// Clears the addresses of peers that zoo.cfg does not list. They may still connect to this server.
void forget_unlisted_addresses(std::vector<Peer>& peers, ServerLines listed);

}  // namespace quorate::node
