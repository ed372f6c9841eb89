#pragma once

// Collects the reports for `quorate doctor`: from a running server, from this host's data directory, and from the
// operator's files.

#include "programs/cli/reports/api.hpp"
#include "programs/server/config/config.hpp"
#include "zookeeper/recovery/diagnosis/advice.hpp"

namespace quorate::cli::reports {

struct Examination {
  Json answer;  // The answer of GET doctor, or null if no server was reached.
  formats::ServerReports reports;
  recovery::Invocation invocation;
};

// `local` is the usable configuration of this host's server, or null. Errors: invalid for the arguments; refused if
// there is no `local`, and no server answers.
Result<Examination> examine(const ReportOptions& options, const server::Config* local);

}  // namespace quorate::cli::reports
