#pragma once

// Reads a data directory, and returns what it has found. Nothing here changes a file, or depends on the server's role.
//
// Damage is returned as a finding. An error means that the data could not be assessed, because of an environmental
// error or because a newer version wrote it. Every command then ends with that error.

#include <optional>
#include <string>

#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/opening/findings.hpp"
#include "replicated_log/storage/opening/log_cut.hpp"
#include "replicated_log/storage/opening/loss_review.hpp"
#include "replicated_log/storage/opening/recovery.hpp"

namespace quorate::storage {

// The findings, and the details that are needed to apply or explain a plan.
struct Inspection {
  Findings findings;
  std::string marker_error;  // Why the file `diverged` could not be read.
  std::string file_error;    // What is wrong with the identity file or the bootstrap record.
  paxos::FoundingState bootstrap;

  Recovery recovery;
  raft::Configuration configuration;  // The source of Findings::members.
  std::optional<LogCut> cut;          // It is set if the log is cuttable.
  // The end of the old log, if it is readable now but was not at an earlier start.
  std::optional<FoundEnd> found_end;
};

// Asks the application whether the cluster's initial state came from a snapshot, as after an import. The log alone
// cannot rebuild such a state. The pointer may be null.
using NeedsSnapshot = bool (*)(const DataDirectory& directory);

// Reads the identity file, the bootstrap record and the file `diverged`. This is quick, and is reliable even while a
// server runs. `node` is the configured server id, or NodeId{} to accept any. See founding_state() for `own_address`.
Result<Inspection> inspect_directory(DataDirectory& directory, NodeId node = {}, const std::string& own_address = {});

// Adds the result of recover() to `inspection`, or returns its error. Segments are read a second time only if they are
// damaged. A command that skips inspect_directory() leaves out `inspection`.
Result<Inspection> inspect_log(const DataDirectory& directory, Result<Recovery> recovery, Inspection inspection = {},
                               NeedsSnapshot needs_snapshot = nullptr);

}  // namespace quorate::storage
