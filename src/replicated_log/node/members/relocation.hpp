#pragma once

// Decides whether the addresses in the log may be dialed. If a cluster was restored from copies at new addresses, the
// logged addresses lead to the original cluster, which has the same cluster id and the same incarnations (F-706).

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/node/members/address_matcher.hpp"
#include "replicated_log/node/members/peer_list.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// These return the formats::address_digest() of a server's line in zoo.cfg or in a logged configuration. The result is
// 0 if the server has no line there, or has a wildcard address.
[[nodiscard]] std::uint64_t listed_address(ServerLines listed, NodeId id);
[[nodiscard]] std::uint64_t logged_address(const raft::Configuration& configuration, NodeId id);

// Whether this server's address in zoo.cfg differs from its address in the log. That test is inconclusive if either
// address is unknown, or if they are two spellings of one address. In that case, returns true if all other members have
// moved: none has the same address in zoo.cfg as in `current` or in `initial`, the cluster's first configuration.
[[nodiscard]] bool is_relocated(ServerLines listed, const raft::Configuration& current,
                                const raft::Configuration& initial, NodeId self, AddressMatcher& matcher);

// Whether a reconfig may have moved this member since zoo.cfg was written, so that its logged address is worth a try.
// `announced` is the address in the member's last greeting, or 0.
[[nodiscard]] bool may_be_at_logged_address(ServerLines listed, const raft::Configuration& current,
                                            const raft::Configuration& initial, NodeId id, std::uint64_t announced);

// If a reconfig has moved a member, the leader's zoo.cfg may still have the old address. When that member rejoins as a
// new incarnation, it must not get that stale address. So this sets the address of `joiner` to `former`, its last
// server line in the log, if the address that it has `announced` matches that line by name or by IP address.
void keep_former_address(raft::Member& joiner, const std::string& former, std::uint64_t announced,
                         AddressMatcher& matcher);

// Returns the members with their listed addresses, if the cluster has moved without a reconfig. Every member
// must have announced its listed address. In addition, either all have left their logged addresses, or one has taken
// over another's. Returns nothing if a reconfig has moved a member since `first_served`, because that member may just
// not have restarted yet.
[[nodiscard]] std::optional<std::vector<raft::Member>> members_after_move(
    ServerLines listed, const raft::Configuration& current, const raft::Configuration& first_served,
    const std::function<std::uint64_t(NodeId)>& announced_by, AddressMatcher& matcher);

// Clears the addresses of peers that zoo.cfg does not list. They may still connect to this server.
void forget_unlisted_addresses(std::vector<Peer>& peers, ServerLines listed);

}  // namespace quorate::node
