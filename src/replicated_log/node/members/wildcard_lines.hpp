#pragma once

// In containers, each server often lists itself as 0.0.0.0, and only the others' files have its real address. The first
// configuration comes from one server's file, so it has that server's wildcard, which is useless to clients. The others
// therefore tell such a server what their files say, and the leader puts the real address into the log.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/members/joiners.hpp"
#include "replicated_log/node/members/peer_list.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// Returns the value of the line of server `id`, or an empty string if it is not listed with a real address.
[[nodiscard]] std::string line_to_report(ServerLines listed, NodeId id);

// Returns the step that gives members their real addresses, or nothing if none is due. `self` is the leader, and
// `our_line_at` returns what a member has reported as the leader's line, or an empty text.
//
// If the files manage the addresses, `initial` is null. The leader's line then follows the others' files, as it would
// if one of them led. If reconfig manages them, `initial` is the cluster's first configuration. Only a wildcard that
// comes from there is replaced, because any other has been asked for.
[[nodiscard]] std::optional<Joiners::Step> replace_wildcards(ServerLines listed, const raft::Configuration& current,
                                                             NodeId self,
                                                             const std::function<std::string_view(NodeId)>& our_line_at,
                                                             const raft::Configuration* initial);

}  // namespace quorate::node
