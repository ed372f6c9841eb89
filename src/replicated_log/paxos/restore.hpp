#pragma once

// The election that turns restored data directories into one cluster (docs/internals/founding.md, R-421).
//
// A backup may be restored on any number of the listed servers, and the others may be empty. Exactly one restored
// server may create the cluster: the one for which a quorum of the listed voters has durably voted. Each server has
// one vote, and withdraws it only with proof that the candidate will never use that vote. A candidate's silence is no
// such proof. The functions here are pure. paxos::Founding stores each RestoreState and sends it to the peers.

#include <cstdint>
#include <optional>
#include <vector>

#include "replicated_log/paxos/cluster.hpp"
#include "support/base/ids.hpp"
#include "support/base/quorum_system.hpp"

namespace quorate::paxos {

// What `quorate restore` or `quorate rescue` has written into a data directory.
struct Backup {
  std::uint64_t fingerprint = 0;  // Equal for copies of the same state.
  ClusterId source;               // The cluster that the state was taken from.

  // Records that the operator has decided against the source's cluster. `source` then no longer matches that
  // cluster's id. Its first half stays, by which the doctor compares the data.
  void give_up_source() { source.low = 1; }
  [[nodiscard]] bool has_given_up_source() const { return source.low == 1; }

  friend bool operator==(const Backup&, const Backup&) = default;
};

// Returns the id for a cluster that starts from `backup`. The first half is `random`, and the second half is a hash of
// `random` and the backup's fingerprint. A server that is restored later can therefore tell from the id alone whether
// the cluster started from the same backup.
[[nodiscard]] ClusterId restored_cluster_id(const Backup& backup, std::uint64_t random);
[[nodiscard]] bool is_restored_from(const ClusterId& cluster, const Backup& backup);

// Returns the id of the cluster that replaces `backup.source` after an accepted loss. It is a
// restored_cluster_id() whose first half is derived from the old id. A member of the old cluster, or of one of its 15
// predecessors, can therefore tell that its cluster has been replaced.
[[nodiscard]] ClusterId successor_id(const Backup& backup, std::uint64_t random);
[[nodiscard]] bool is_successor(const ClusterId& cluster, const ClusterId& predecessor);

// Returns the id of the cluster that a restore or a rescue starts from `backup`. It is a restored_cluster_id() with 32
// random bits, and 32 bits that are derived from the id of `backup.source`.
[[nodiscard]] ClusterId replacement_id(const Backup& backup, std::uint64_t random);
// Returns whether `cluster` descends from `old` by up to 16 restores or rescues, with any accepted losses between them,
// or whether both were started from the same ancestor. Both arguments are first halves of cluster ids.
[[nodiscard]] bool replaces(std::uint64_t cluster, std::uint64_t old);

// Returns whether `cluster` started from `backup` or is the cluster that `backup` was taken from. Either way it has
// that state or a later one, so a server may discard its copy of the backup and join.
[[nodiscard]] bool continues(const ClusterId& cluster, const Backup& backup);

struct RestoreVote {
  Seat candidate;
  std::uint64_t candidacy = 0;  // The number of the candidate's campaign. Each new campaign gets a higher number.

  friend auto operator<=>(const RestoreVote&, const RestoreVote&) = default;
};

// One server's state in the election. It is written to disk before it is sent to other servers.
struct RestoreState {
  std::optional<Backup> backup = {};
  std::uint64_t candidacies = 0;
  std::optional<RestoreVote> vote = {};  // This server's vote, if it has cast one. A candidate votes for itself.

  friend bool operator==(const RestoreState&, const RestoreState&) = default;
};

// The last answer of another listed voter.
struct RestorePeer {
  Seat seat;
  bool is_recent = false;
  RestoreState state = {};
  std::optional<ClusterId> cluster = {};  // The peer's cluster, if any. A member of a cluster cannot vote.
  bool has_created_cluster = false;       // The peer is the only initial member of `cluster`.
  bool knows_leader = false;              // The peer knows a leader of `cluster`.
  bool is_told_to_found = false;
};

// What a server knows about itself and its peers, as the input of next_restore_step().
struct RestoreView {
  Seat self;
  bool is_voter = false;
  QuorumSystem listed = {};
  std::vector<RestorePeer> peers = {};
  bool waits_for_all = false;  // The server has just started, and gives the missing voters time to show their backups.
  bool is_told_to_found = false;  // --found was given, and the wait for the other servers is over.
  bool may_be_unmounted =
      false;  // This server is empty, but its real directory may belong to an intact quorum.
};

enum class RestoreObstacle : std::uint8_t {
  none,
  different_backups,      // The backup on `RestoreStep::other` differs from that on another server.
  unrelated_cluster,      // `other` belongs to a working cluster whose data is unrelated to this server's backup.
  cluster_exists,         // `other` belongs to a cluster that this server is to join.
  voted_for_other,        // --found is refused, because `other` received a vote and may have created the cluster.
  several_told_to_found,  // --found is refused, because `other` was started with it too.
};

struct RestoreStep {
  RestoreState state;            // The new state, which the caller stores if it has changed.
  bool creates_cluster = false;  // This server now creates the cluster from its backup.
  RestoreObstacle obstacle = RestoreObstacle::none;
  NodeId other{};
};

// Decides the next step of a server without a cluster. Call it whenever the view may have changed.
[[nodiscard]] RestoreStep next_restore_step(const RestoreState& state, const RestoreView& view);

}  // namespace quorate::paxos
