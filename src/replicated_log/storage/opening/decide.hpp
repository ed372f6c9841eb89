#pragma once

// Decides what a start does with a data directory. The findings and the settings are reduced to a case with
// four columns, and exactly one row of the table in decide.cpp matches each case. Nothing here does any I/O.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "replicated_log/storage/opening/findings.hpp"

namespace quorate::storage {

// What a server knows at its start, apart from its data.
struct StartSettings {
  bool is_standalone = false;  // The configuration has no server lines.
  bool is_library = false;     // The server is a member of a library group, and not a ZooKeeper server.
  bool lists_others = false;   // The configuration has a line for another server.
  bool lists_other_voters = false;
  bool is_observer = false;  // The server's own line says observer.
  std::vector<NodeId> listed_voters{};
  bool is_leaving = false;   // The server has decided to leave its cluster after an accepted loss.
  bool is_removed = false;   // The cluster has removed this directory, or refused it as a copy (R-413, F-706).
  bool may_be_empty = true;  // An empty directory may become an empty cluster.
};

// A decision about the directory that was made before this start. If several apply, the first in this list wins.
enum class Order : std::uint8_t {
  stay_out,  // Divergence::stop
  leave,     // StartSettings::is_leaving
  rejoin,    // StartSettings::is_removed
  heal,      // Divergence::resync
  none,
};

// How the server lines relate to the members in the data. Until the log has been read, no members are known, so the
// role is `standalone`, `lone` or `member`.
enum class Role : std::uint8_t {
  standalone,     // There are no server lines, and no other voters.
  unlisted,       // There are no server lines, although the data has other voters.
  lone,           // A member of a library group lists only itself, so it has no peer to ask.
  sole_observer,  // The only voter is listed as an observer, and none of its learners is listed as a voter.
  sole_voter,     // The only voter lists other servers.
  member,         // Any other server with server lines.
};

struct Case {
  Order order{};
  DirectoryState directory{};
  LogState log{};
  Role role{};
};

enum class Action : std::uint8_t {
  // After one of these, the start inspects what has changed and decides again.
  read_log,        // Load the snapshot and read the log.
  create,          // Write a new identity file.
  find_cluster,    // Wait for the listed servers, and join or bootstrap a cluster.
  finish_restore,  // Wait until the other listed voters, if any, have chosen a backup or admitted this server.
  leave_cluster,   // Carry out the departure after an accepted loss.
  end_trial,       // Delete what a trial start has left, so that the directory is empty.
  set_aside,       // Move the data to the folder `damaged`, and go on as an empty server.
  // Wait until the other servers have a leader, and then do the same as `set_aside`. A diverged server waits
  // indefinitely. A damaged one times out, and exits with its directory unchanged.
  resync,
  // Wait until the copy's cluster has a leader, or can start anew from the listed servers' data. Then set the data
  // aside
  //
  settle_copy,

  // These open the log.
  start,
  ask_then_start,  // First make sure that the listed servers have no other cluster (F-704).
  cut_and_fetch,   // Record the loss, keep the entries before the damage, and fetch the rest from the peers.
  resume_repair,   // Go on with the repair that an earlier start has begun.

  refuse,  // Exit, and change nothing.
};

// The reason for `refuse`, `resync` or `settle_copy`.
enum class Reason : std::uint8_t {
  none,
  // The server exits with 25.
  kept_out,
  diverged,
  // The server exits with 21.
  damaged_file,
  damaged_log,
  // The server exits with 3.
  wrong_id,
  old_log,
  needs_lines,
  has_voters,
  must_vote,
  no_data,
};

struct Plan {
  std::size_t row = 0;  // The number of the row in the table.
  Action action{};
  Reason reason{};
  Role role{};
  // The server may have lost its last write or vote. It does not vote until a leader has confirmed its log, or a
  // timeout has passed.
  bool is_in_doubt = false;

  friend bool operator==(const Plan&, const Plan&) = default;
};

[[nodiscard]] Plan decide(const Findings& findings, const StartSettings& settings);

// Returns the plan of every row that matches. In a correct table, exactly one row does.
[[nodiscard]] std::vector<Plan> matching_rows(const Case& found);

// Returns what a server in `role` would do with the snapshots and the log, if nothing else were wrong. It is meant for
// the offline commands, which have no configuration file.
[[nodiscard]] Action action_for_log(const Findings& findings, Role role = Role::member);

// The counterpart for the other files: the plan of any server, up to the point at which it would read the log. Its
// reason says why no server would start from this directory, and is Reason::none if one might.
[[nodiscard]] Plan plan_before_log(const Findings& findings);

enum class Verdict : std::uint8_t {
  sound,           // A server starts from this data. At most its last write is torn.
  damaged_spares,  // A server starts and loses nothing, but a file that it may need later is damaged.
  stops_start,     // Acknowledged entries may be missing, so a server needs its peers or an operator.
};
[[nodiscard]] Verdict verdict_on(const Findings& findings);

}  // namespace quorate::storage
