#include "replicated_log/paxos/restore.hpp"

#include <algorithm>
#include <array>

#include "support/base/checksum.hpp"

namespace quorate::paxos {
namespace {

// A successor cluster's id is derived from its predecessor's by adding `lineage_step` to the low `lineage_bits` bits of
// ClusterId::high.
constexpr unsigned lineage_bits = 48;
constexpr std::uint64_t lineage_mask = (std::uint64_t{1} << lineage_bits) - 1;
constexpr std::uint64_t lineage_step = 0x9e37'79b9'7f4b;
constexpr std::uint64_t generations_max = 16;
// A restore adds another step, because its source's members must not follow it unasked. It also leaves more bits to
// chance, because one backup may be restored many times.
constexpr unsigned replacement_bits = 32;
constexpr std::uint64_t replacement_mask = (std::uint64_t{1} << replacement_bits) - 1;
constexpr std::uint64_t replacement_step = 0x85eb'ca6b;

bool can_vote(const RestorePeer& peer) {
  return peer.is_recent && !peer.cluster;
}

// Returns whether the server holds a backup, and has not voted for another server.
bool is_electable(const Seat& seat, const RestoreState& state) {
  return state.backup && (!state.vote || state.vote->candidate == seat);
}

// Returns whether the candidate's last answer shows that it will never use `vote`: it has joined a cluster that it did
// not create, or has given up that candidacy. Comparing `candidacies` excludes answers from before the candidacy began.
bool is_withdrawn(const RestoreVote& vote, const RestoreView& view) {
  const auto peer = std::ranges::find(view.peers, vote.candidate, &RestorePeer::seat);
  if (peer == view.peers.end()) {
    return false;
  }
  return peer->cluster ? !peer->has_created_cluster
                       : peer->state.candidacies >= vote.candidacy && peer->state.vote != vote;
}

// Sets the obstacle of `step` if the other servers' backups or clusters forbid a new cluster.
void find_obstacle(const RestoreView& view, RestoreStep& step) {
  std::optional<Backup> backup = step.state.backup;
  const auto note = [&step](RestoreObstacle obstacle, const RestorePeer& peer) {
    step.obstacle = obstacle;
    step.other = peer.seat.id;
  };
  for (const RestorePeer& peer : view.peers) {
    if (can_vote(peer) && peer.state.backup) {
      backup = backup.value_or(*peer.state.backup);
      if (peer.state.backup->fingerprint != backup->fingerprint) {
        note(RestoreObstacle::different_backups, peer);
      }
    }
  }
  // Check the peers that already belong to a cluster. An old cluster without a leader does not block the restore,
  // because replacing such a cluster is the purpose of a restore.
  for (const RestorePeer& peer : view.peers) {
    const bool is_working = peer.is_recent && peer.knows_leader;
    if (peer.cluster && (is_working || !backup || is_restored_from(*peer.cluster, *backup))) {
      if (!step.state.backup || continues(*peer.cluster, *step.state.backup)) {
        return note(RestoreObstacle::cluster_exists, peer);
      }
      note(RestoreObstacle::unrelated_cluster, peer);
    }
  }
}

// The preferred candidate is the electable server with the lowest id. Returns null if that is this server or there is
// none.
const RestorePeer* preferred_peer(const RestoreState& state, const RestoreView& view) {
  const RestorePeer* preferred = nullptr;
  for (const RestorePeer& peer : view.peers) {
    if (can_vote(peer) && is_electable(peer.seat, peer.state) &&
        (preferred == nullptr || peer.seat.id < preferred->seat.id)) {
      preferred = &peer;
    }
  }
  const bool prefers_self = preferred != nullptr && is_electable(view.self, state) && view.self.id < preferred->seat.id;
  return prefers_self ? nullptr : preferred;
}

// Applies --found: this server creates the cluster without a majority, unless a vote for another candidate is known or
// a peer was also started with --found.
void obey_found(const RestoreView& view, RestoreStep& step) {
  const auto is_for_other = [&view](const RestoreState& state) {
    return state.vote && state.vote->candidate != view.self;
  };
  if (is_for_other(step.state)) {
    step.obstacle = RestoreObstacle::voted_for_other;
    step.other = step.state.vote->candidate.id;
  }
  for (const RestorePeer& peer : view.peers) {
    if (is_for_other(peer.state)) {
      step.obstacle = RestoreObstacle::voted_for_other;
      step.other = peer.state.vote->candidate.id;
    } else if (can_vote(peer) && peer.is_told_to_found) {
      step.obstacle = RestoreObstacle::several_told_to_found;
      step.other = peer.seat.id;
    }
  }
  step.creates_cluster = step.obstacle == RestoreObstacle::none;
}

}  // namespace

ClusterId restored_cluster_id(const Backup& backup, std::uint64_t random) {
  std::array<char, 8> bytes{};
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    bytes[at] = static_cast<char>(random >> (8 * at));
  }
  return {.high = random, .low = checksum({bytes.data(), bytes.size()}, backup.fingerprint) | 1U};
}

bool is_restored_from(const ClusterId& cluster, const Backup& backup) {
  return cluster == restored_cluster_id(backup, cluster.high);
}

ClusterId successor_id(const Backup& backup, std::uint64_t random) {
  return restored_cluster_id(backup, (random << lineage_bits) | ((backup.source.high + lineage_step) & lineage_mask));
}

bool is_successor(const ClusterId& cluster, const ClusterId& predecessor) {
  for (std::uint64_t generation = 1; generation <= generations_max; ++generation) {
    if (((predecessor.high + generation * lineage_step) & lineage_mask) == (cluster.high & lineage_mask)) {
      return true;
    }
  }
  return false;
}

ClusterId replacement_id(const Backup& backup, std::uint64_t random) {
  return restored_cluster_id(
      backup, (random << replacement_bits) | ((backup.source.high + replacement_step) & replacement_mask));
}

bool replaces(std::uint64_t cluster, std::uint64_t old) {
  if (cluster == 0 || old == 0) {
    return false;
  }
  // Two clusters that were started from the same ancestor each count as the other's replacement.
  if (cluster != old && ((cluster ^ old) & replacement_mask) == 0) {
    return true;
  }
  for (std::uint64_t restores = 1; restores <= generations_max; ++restores) {
    for (std::uint64_t losses = 0; losses <= generations_max; ++losses) {
      if (((old + restores * replacement_step + losses * lineage_step - cluster) & replacement_mask) == 0) {
        return true;
      }
    }
  }
  return false;
}

bool continues(const ClusterId& cluster, const Backup& backup) {
  return is_restored_from(cluster, backup) || may_be(backup.source, cluster);
}

RestoreStep next_restore_step(const RestoreState& state, const RestoreView& view) {
  RestoreStep step{.state = state};
  find_obstacle(view, step);
  if (!view.is_voter) {
    return step;
  }
  std::optional<RestoreVote>& vote = step.state.vote;
  if (vote && is_withdrawn(*vote, view)) {
    vote.reset();
  }
  // With weights, a few servers can be a quorum. They do not overrule a larger number that still holds a cluster's
  // data.
  const bool sees_data =
      std::ranges::any_of(view.peers, [](const RestorePeer& peer) { return peer.cluster.has_value(); });
  const auto is_quorum_with = [&](const auto& counts) {
    const ServerTest is_in = [&](NodeId id) {
      return id == view.self.id || std::ranges::any_of(view.peers, [&](const RestorePeer& peer) {
               return peer.seat.id == id && counts(peer);
             });
    };
    return view.listed.is_quorum(is_in) && (!sees_data || is_quorum_of(view.listed.voters, {}, is_in));
  };
  const bool is_free = step.obstacle == RestoreObstacle::none;
  const bool may_vote = !view.may_be_unmounted || (view.peers.size() + 1 == view.listed.voters.size() &&
                                                   std::ranges::all_of(view.peers, can_vote));
  const RestorePeer* const preferred = preferred_peer(step.state, view);
  const bool may_stand =
      is_free && preferred == nullptr && is_electable(view.self, step.state) && is_quorum_with(can_vote);
  if (vote && vote->candidate == view.self && !may_stand) {
    vote.reset();
  }
  if (!vote && may_stand && !view.waits_for_all) {
    vote = RestoreVote{.candidate = view.self, .candidacy = ++step.state.candidacies};
  } else if (!vote && is_free && may_vote && preferred != nullptr) {
    vote = preferred->state.vote;
  }
  // A candidacy outlives a restart. The candidate then has to hear the others again, or it would overlook their data.
  const auto has_same_vote = [&vote](const RestorePeer& peer) { return can_vote(peer) && peer.state.vote == vote; };
  step.creates_cluster = vote && vote->candidate == view.self && !view.waits_for_all && is_quorum_with(has_same_vote);
  if (!step.creates_cluster && is_free && state.backup && view.is_told_to_found) {
    obey_found(view, step);
  }
  return step;
}

}  // namespace quorate::paxos
