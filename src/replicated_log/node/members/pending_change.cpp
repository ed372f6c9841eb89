#include "replicated_log/node/members/pending_change.hpp"

#include <algorithm>

#include "replicated_log/raft/common/membership.hpp"

namespace quorate::node {

ServerList final_servers(const raft::Configuration& configuration) {
  return servers_of(raft::is_joint(configuration) ? raft::after_joint(configuration) : configuration);
}

bool adds_unlisted_server(const raft::Configuration& former, const raft::Configuration& current, ByteView pending) {
  const ServerList known = final_servers(former);
  const ServerList wanted = parse_servers(pending);
  return std::ranges::any_of(final_servers(current), [&](const formats::ServerLine& line) {
    return !has_line(known, line.id) && !has_line(wanted, line.id);
  });
}

bool ends_pending_change(const formats::ChangeRefusal& refusal, const AppliedState& state) {
  return refusal.decided == state.applied_term() && state.pending_change() &&
         state.pending_change()->asked == refusal.asked;
}

}  // namespace quorate::node
