#pragma once

// Applies the start table of replicated_log/storage/opening/decide.hpp to a server's options. A start and its dry run
// share all of this, so they cannot disagree.

#include <optional>

#include "replicated_log/host/startup/start_options.hpp"
#include "replicated_log/storage/opening/decide.hpp"
#include "replicated_log/storage/opening/inspect.hpp"
#include "support/base/executor.hpp"

namespace quorate::host {

[[nodiscard]] storage::StartSettings settings_of(const StartOptions& options, storage::Disk& disk, bool is_leaving);
// Returns the configured paths, or those of a trial start that ran before dataLogDir was set.
[[nodiscard]] storage::Paths paths_to_open(const StartOptions& options, storage::Disk& disk);
Result<storage::Inspection> inspect_as(const StartOptions& options, storage::DataDirectory& directory);

// Returns the failure to report for a plan whose action is `refuse` or `resync`.
[[nodiscard]] StartFailure failure_of(const StartOptions& options, const storage::DataDirectory& directory,
                                      const storage::Inspection& inspection, const storage::Plan& plan,
                                      bool is_dry_run);
// Converts a storage error to a StartFailure.
[[nodiscard]] StartFailure start_failure_of(const Error& error);

struct DryRunOptions {
  bool reads_log = true;            // Reading the snapshots and the log is reliable only while no server writes them.
  formats::SnapshotSink sink = {};  // An empty sink checks a snapshot without building a state.
  Executor executor = {};
  bool ignores_departure = false;  // Skips the check for an accepted loss, which the calling start has already handled.
};

struct Forecast {
  std::optional<storage::Plan> plan{};    // It is empty if an error has ended the inspection.
  std::optional<StartFailure> failure{};  // The inspection's error, or the reason for refusing or resyncing.
  std::string acceptance{};               // Describes a pending `quorate repair --accept-loss`, if there is one.

  [[nodiscard]] bool resyncs() const { return plan && plan->action == storage::Action::resync; }
};

// Predicts what open_data() would do, as far as that does not depend on other servers. It takes no lock and changes
// nothing.
[[nodiscard]] Forecast dry_run(const StartOptions& options, storage::Disk& disk, const DryRunOptions& how = {});

}  // namespace quorate::host
