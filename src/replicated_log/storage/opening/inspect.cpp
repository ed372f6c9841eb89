#include "replicated_log/storage/opening/inspect.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "replicated_log/storage/directory/divergence_files.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "replicated_log/storage/opening/trial.hpp"
#include "support/base/ensure.hpp"

namespace quorate::storage {

namespace {

// A corrupt file is a finding. Any other error ends the inspection.
Result<DirectoryState> if_corrupt(const Error& error, DirectoryState state, Inspection& inspection) {
  if (error.code != ErrorCode::corrupt) {
    return std::unexpected(error);
  }
  inspection.file_error = error.message;
  return state;
}

// A restored directory has no log yet, so any log file is from before the restore. Temporary files are ignored, because
// a start removes them.
Result<DirectoryState> inspect_restored(const DataDirectory& directory) {
  const Result<std::vector<std::string>> names = directory.names_in(directory.log_directory());
  if (!names) {
    return std::unexpected(names.error());
  }
  const bool has_log = std::ranges::any_of(*names, [](const std::string& name) { return !name.ends_with(".tmp"); });
  return has_log ? DirectoryState::over_old_log : DirectoryState::restored;
}

Result<DirectoryState> inspect_identity(DataDirectory& directory, NodeId node, const std::string& own_address,
                                        Inspection& inspection) {
  const Result<bool> exists = directory.read_identity();
  if (!exists) {
    return if_corrupt(exists.error(), DirectoryState::no_identity, inspection);
  }
  if (!*exists) {
    return DirectoryState::empty;
  }
  Result<paxos::FoundingState> bootstrap = founding_state(directory, own_address);
  if (const Result<void> owned = directory.check_owner(node); !owned) {
    if (bootstrap && !bootstrap->cluster && directory.identity().cluster_high == 0) {
      return DirectoryState::empty;  // The other server had not joined a cluster, so there is no data.
    }
    inspection.file_error = owned.error().message;
    inspection.bootstrap = bootstrap.value_or(paxos::FoundingState{});
    return DirectoryState::other_server;
  }
  if (!bootstrap) {
    return if_corrupt(bootstrap.error(), DirectoryState::bad_record, inspection);
  }
  inspection.bootstrap = std::move(*bootstrap);
  if (inspection.bootstrap.restore.backup) {
    return inspect_restored(directory);
  }
  const Identity& identity = directory.identity();
  return identity.cluster_high != 0 || identity.cluster_low != 0 ? DirectoryState::in_cluster
                                                                 : DirectoryState::no_cluster;
}

raft::Configuration newest_configuration(const raft::Recovered& log, const paxos::FoundingState& bootstrap) {
  const auto newest =
      std::ranges::find(log.entries.rbegin(), log.entries.rend(), raft::EntryKind::configuration, &raft::Entry::kind);
  if (newest != log.entries.rend()) {
    Result<raft::Configuration> configuration = formats::decode_configuration(newest->command.view());
    ensure(configuration.has_value(), "recovery returns only entries that decode");
    return std::move(*configuration);
  }
  const bool is_initial = log.configuration_entry == raft::LogId{} && bootstrap.cluster;
  return is_initial ? founders_configuration(*bootstrap.cluster) : log.configuration;
}

Members members_of(const raft::Configuration& configuration, const Identity& self) {
  Members members;
  for (const raft::Member& member : configuration.members) {
    const bool is_voter = member.role != raft::MemberRole::learner;
    if (member.id == self.node) {
      // The configuration may still name an earlier incarnation of this server.
      members.is_self_voter = is_voter && member.incarnation_high == self.incarnation_high;
    } else if (is_voter) {
      members.other_voters.push_back(member.id);
    } else if (!raft::is_awaited(member)) {
      members.learners.push_back(member.id);
    }
  }
  return members;
}

Result<LogState> inspect_damage(const DataDirectory& directory, NeedsSnapshot needs_snapshot, Inspection& inspection) {
  Recovery& recovery = inspection.recovery;
  if (!recovery.may_start()) {
    const Result<std::optional<LogCut>> cut = plan_cut(directory, recovery);
    if (!cut) {
      return std::unexpected(cut.error());
    }
    inspection.cut = *cut;
    return inspection.cut ? LogState::cuttable : LogState::uncuttable;
  }
  if (const std::optional<StoredLoss> loss = directory.loss()) {
    return is_accepted(directory, *loss) ? LogState::accepted : LogState::incomplete;
  }
  if (!recovery.snapshot && needs_snapshot != nullptr && needs_snapshot(directory)) {
    Damage& damage = recovery.damage.emplace_back(Damage{.kind = Damage::Kind::gap,
                                                         .fault = {.cause = Fault::Cause::import_missing},
                                                         .file = directory.snapshot_directory(),
                                                         .index = Index{1}});
    damage.explanation = explain(damage);
    return LogState::uncuttable;
  }
  return LogState::intact;
}

// Finds how far the log went before it was damaged. Files that an earlier start could not read may be readable now
//
Result<void> inspect_loss(const DataDirectory& directory, Inspection& inspection) {
  const std::optional<LogCut>& cut = inspection.cut;
  const StoredLoss loss = cut ? cut->loss : *directory.loss();
  if (directory.loss()) {
    const Result<std::optional<FoundEnd>> reviewed = review_loss(directory, loss, inspection.recovery);
    if (!reviewed) {
      return std::unexpected(reviewed.error());
    }
    inspection.found_end = *reviewed;
  }
  const std::optional<FoundEnd>& found = inspection.found_end;
  // The log that was begun after the cut may already go beyond the old one.
  inspection.findings.ceiling =
      found ? std::max(found->ceiling, inspection.recovery.log.position.last()) : loss.ceiling;
  inspection.findings.is_torn_after_ceiling = (cut && cut->has_torn_tail) || (found && found->may_lack_last);
  return {};
}

// A server that is a quorum by itself and has nothing to fetch would lead at once. If its log's volume is merely not
// mounted, it would acknowledge writes that no other server need have, and the volume would then hide them.
bool would_lead_without_volume(const DataDirectory& directory, const Inspection& inspection) {
  const Recovery& recovery = inspection.recovery;
  const auto is_all_missing = [](const Damage& damage) {
    return damage.fault.cause == Fault::Cause::all_segments_missing;
  };
  const auto is_self = [&directory](NodeId voter) { return voter == directory.identity().node; };
  return inspection.cut && directory.paths().log != directory.paths().data &&
         std::ranges::any_of(recovery.damage, is_all_missing) &&
         recovery.log.position.last() >= inspection.findings.ceiling && inspection.findings.members.is_self_voter &&
         raft::Electorate(inspection.configuration).has_quorum(is_self);
}

}  // namespace

Result<Inspection> inspect_directory(DataDirectory& directory, NodeId node, const std::string& own_address) {
  Inspection inspection;
  Findings& findings = inspection.findings;
  const Result<bool> is_marked = directory.disk().exists(note_path(directory, divergence_file));
  if (!is_marked) {
    return std::unexpected(is_marked.error());
  }
  const Result<std::optional<Note>> marker = *is_marked ? read_note(directory, divergence_file) : std::nullopt;
  const Result<DirectoryState> state = inspect_identity(directory, node, own_address, inspection);
  if (!marker || (*marker && !(*marker)->number)) {
    // This marker stops a start whatever else is wrong, so an error in the other files must not hide it.
    findings.divergence = Divergence::stop;
    inspection.marker_error = marker ? "" : marker.error().message;
  } else if (!state) {
    return std::unexpected(state.error());
  } else if (*marker) {
    const bool is_own = (*marker)->number == directory.identity().incarnation_high;
    findings.divergence = is_own ? Divergence::resync : Divergence::healed;
  }
  if (!state) {
    inspection.file_error = state.error().message;
  }
  findings.directory = state.value_or(DirectoryState::no_identity);
  return inspection;
}

Result<Inspection> inspect_log(const DataDirectory& directory, Result<Recovery> recovery, Inspection inspection,
                               NeedsSnapshot needs_snapshot) {
  if (!recovery) {
    return std::unexpected(recovery.error());
  }
  inspection.recovery = std::move(*recovery);
  const Result<LogState> state = inspect_damage(directory, needs_snapshot, inspection);
  if (!state) {
    return std::unexpected(state.error());
  }
  if (*state != LogState::intact && *state != LogState::uncuttable) {
    if (const Result<void> inspected = inspect_loss(directory, inspection); !inspected) {
      return std::unexpected(inspected.error());
    }
  }
  const LogContents& log = inspection.recovery.log;
  inspection.configuration = newest_configuration(log.recovered, inspection.bootstrap);
  Findings& findings = inspection.findings;
  findings.log = *state;
  findings.members = members_of(inspection.configuration, directory.identity());
  if (would_lead_without_volume(directory, inspection)) {
    inspection.cut.reset();
    findings.log = LogState::uncuttable;
  }
  findings.has_spare_damage = std::ranges::any_of(inspection.recovery.damage, [](const Damage& damage) {
    return !damage.stops_start && damage.kind != Damage::Kind::torn_tail;
  });
  findings.may_lack_last = log.recovered.may_lack_last;
  findings.may_lack_vote = directory.may_lack_vote();
  findings.is_trial = is_trial(directory, inspection);
  return inspection;
}

}  // namespace quorate::storage
