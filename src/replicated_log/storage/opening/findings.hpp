#pragma once

// What a data directory holds, as plain data without paths or text. A start handles its directory in four steps:
//
//   inspect.hpp  reads the directory, and returns these findings
//   decide.hpp   looks them up in one table, together with the server's settings, and returns a plan
//   apply.hpp    changes the directory as the plan says
//   explain.hpp  puts the findings and the plan into words
//
// The offline commands and the library use the same steps.

#include <cstdint>
#include <vector>

#include "replicated_log/raft/common/entry.hpp"
#include "support/base/ids.hpp"

namespace quorate::storage {

// What the file `diverged` says.
enum class Divergence : std::uint8_t {
  none,    // There is no such file.
  stop,    // The server must not run until an operator has intervened. An unreadable file also means this.
  resync,  // The data in this directory is wrong, and has to be replaced.
  healed,  // The file is obsolete, because the diverged data has already been replaced.
};

// What the identity file and the bootstrap record say.
enum class DirectoryState : std::uint8_t {
  empty,         // There is no identity file, no log and no snapshot.
  other_server,  // The identity file has another server id than the configuration.
  // decide() puts the next three in place of another state, depending on the settings.
  unproven,      // The directory of a standalone server is empty, but its data may be elsewhere.
  copy,          // The directory has another server id, and there are server lines.
  trial,         // Findings::is_trial holds, and other voters are listed.
  no_identity,   // Both slots of the identity file are damaged, or there is data without that file.
  bad_record,    // The bootstrap record is damaged and has no valid copy, or it names another cluster.
  over_old_log,  // The same as `restored`, but dataLogDir still has files from before the restore.
  restored,      // A restore or a rescue has written the directory, and no cluster has started from it yet.
  no_cluster,    // The directory was created with server lines, and has not joined a cluster yet.
  in_cluster,    // The directory belongs to a cluster. A standalone server is a cluster of one.
};

// The state of the snapshots and the log. Only damage with Damage::stops_start counts. A log is still `intact` if its
// last write is torn, or if an older snapshot can replace a bad one.
enum class LogState : std::uint8_t {
  unread,
  intact,
  cuttable,  // The log is damaged, but the server knows its last vote and a bound on the log's end.
  // The log is damaged and plan_cut() returns nothing, or the snapshot of an import is missing, or a server that needs
  // no other one to commit finds its dataLogDir empty.
  uncuttable,
  incomplete,  // There is no new damage, but the repair that an earlier start has begun is unfinished.
  accepted,    // The same as `incomplete`, but an operator has accepted the loss.
};

// The newest configuration in the intact part of the data.
struct Members {
  bool is_self_voter = false;
  std::vector<NodeId> other_voters;
  std::vector<NodeId> learners;  // The other learners, except those that have never connected.

  [[nodiscard]] bool is_self_sole_voter() const { return is_self_voter && other_voters.empty(); }
};

struct Findings {
  Divergence divergence = Divergence::none;
  DirectoryState directory = DirectoryState::empty;
  LogState log = LogState::unread;

  // The following fields are set once the log has been read.
  Members members{};
  raft::LogId ceiling{};          // If the log is cuttable or incomplete, no acknowledged entry is later than this.
  bool has_spare_damage = false;  // A snapshot or segment that a start does not need is damaged.
  bool is_trial = false;          // See is_trial() in trial.hpp.
  // The reasons why the server may have lost its last write or vote, which is called being in doubt.
  bool may_lack_last = false;          // The last write is torn, the directory is a copy, or a doubt is still recorded.
  bool may_lack_vote = false;          // One slot of the identity file is lost, and the server did not stop cleanly.
  bool is_torn_after_ceiling = false;  // The damaged log ended with a torn write, which `ceiling` does not include.
};

}  // namespace quorate::storage
