#pragma once

// Applies the start table of storage/recovery/decide.hpp to a server's options. A start and its dry run share all of
// this, so they cannot disagree.

#include <optional>

#include "base/executor.hpp"
#include "host/startup/start_options.hpp"
#include "storage/recovery/decide.hpp"
#include "storage/recovery/inspect.hpp"

namespace quorate::host {

[[nodiscard]] storage::StartSettings settings_of(const StartOptions& options, bool is_leaving);
Result<storage::Inspection> inspect_as(const StartOptions& options, storage::DataDirectory& directory);

// The failure with which a plan to refuse or to resync ends a start.
[[nodiscard]] StartFailure failure_of(const StartOptions& options, const storage::DataDirectory& directory,
                                      const storage::Inspection& inspection, const storage::Plan& plan,
                                      bool is_dry_run);
// The failure with which an error of the storage ends a start.
[[nodiscard]] StartFailure start_failure_of(const Error& error);

struct DryRunOptions {
  bool reads_log = true;            // Reading the snapshots and the log is reliable only while no server writes them.
  formats::SnapshotSink sink = {};  // An empty sink checks a snapshot without building a state.
  Executor executor = {};
  bool ignores_departure = false;  // The start that asks has already dealt with an accepted loss.
};

struct Forecast {
  std::optional<storage::Plan> plan{};    // It is empty if an error has ended the inspection.
  std::optional<StartFailure> failure{};  // That error, or the reason for refusing or resyncing.

  [[nodiscard]] bool resyncs() const { return plan && plan->action == storage::Action::resync; }
};

// Follows the table as far as this directory alone decides what open_data() does. It takes no lock and changes nothing.
[[nodiscard]] Forecast dry_run(const StartOptions& options, storage::Disk& disk, const DryRunOptions& how = {});

}  // namespace quorate::host
