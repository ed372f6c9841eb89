#pragma once

#include "programs/cli/connect/cluster_target.hpp"
#include "programs/cli/reports/doctor_reports.hpp"

namespace quorate::cli::reports {

// Opens a session at each healthy member with the command's own certificate and logins, and adds a finding to the
// answer for each one that fails. A server cannot see this itself, because its stores and passwords look fine to it.
void try_members_as_client(const ConnectionOptions& connection, Examination& found);

}  // namespace quorate::cli::reports
