#include "replicated_log/node/state/state_digests.hpp"

#include <algorithm>

namespace quorate::node {

void StateDigests::note(NodeId server, const formats::StateDigest& state) {
  if (!is_due(state.index)) {
    return;
  }
  auto found = std::ranges::find(servers_, server, &Server::id);
  if (found == servers_.end()) {
    found = servers_.insert(found, Server{.id = server});
  }
  found->newest[raw(state.index) / interval % remembered] = state;
}

std::optional<std::uint64_t> StateDigests::of(NodeId server, Index index) const {
  const auto found = std::ranges::find(servers_, server, &Server::id);
  if (found == servers_.end()) {
    return std::nullopt;
  }
  const formats::StateDigest& state = found->newest[raw(index) / interval % remembered];
  return state.index == index ? std::optional(state.digest) : std::nullopt;
}

StateDigests::Verdict StateDigests::judge(Index index, const raft::Electorate& voters) const {
  const std::optional<std::uint64_t> own = of(self_, index);
  if (!own || voters.incoming().size() == 0) {
    return Verdict::open;  // A joining server does not know the voters until it has received a configuration.
  }
  const auto heard = [this, index](const raft::VoterSet& set) {
    return std::ranges::all_of(set.ids(), [this, index](NodeId voter) { return of(voter, index).has_value(); });
  };
  for (const Server& server : servers_) {
    const std::optional<std::uint64_t> digest = of(server.id, index);
    // Each server is one independent witness, whatever its weight.
    const auto agrees = [&](const raft::VoterSet& set) {
      const auto has_digest = [&](NodeId voter) { return of(voter, index) == digest; };
      return set.size() == 0 || is_quorum_of(set.ids(), {}, std::cref(has_digest));
    };
    const bool is_majority = digest && agrees(voters.incoming()) && agrees(voters.outgoing());
    if (is_majority) {
      return *digest == *own ? Verdict::agrees : Verdict::diverged;
    }
  }
  const bool is_disputed = heard(voters.incoming()) && heard(voters.outgoing());
  return is_disputed ? Verdict::disputed : Verdict::open;
}

}  // namespace quorate::node
