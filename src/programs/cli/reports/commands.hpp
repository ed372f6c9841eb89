#pragma once

// Implements the commands that query a server's /api/v1/. Each returns its exit code.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "programs/cli/connect/cluster_target.hpp"

namespace quorate::server {
struct ConfigReading;
}

namespace quorate::cli::reports {

// The flags of all these commands. Each command uses only those that it declares.
struct ReportOptions {
  ConnectionOptions connection{};
  bool as_json = false;
  std::string session{};
  std::optional<std::size_t> limit{};
  // Flags of `quorate sessions`.
  bool is_ended = false;
  bool with_closed = false;
  bool is_confirmed = false;
  std::optional<std::int64_t> server{};
  // Flags of `quorate locks`.
  std::string path = "/";
  bool is_exact = false;
  // Flags of `quorate doctor`.
  std::vector<std::string> ignored{};
  std::vector<std::int64_t> gone{};
  std::vector<std::int64_t> mounts_checked{};
  std::optional<std::int64_t> kept{};
  std::string backup{};
  std::vector<std::string> report_files{};
  std::string doctor_command{};  // The command with the flags that name the cluster, for the next call.
  // Flags of `quorate top`.
  std::vector<std::string> groups{};  // The lists chosen with --by. Empty for the default lists.
  std::string sort = "cost";
  std::size_t depth = 0;
  std::int64_t interval_seconds = 2;
  bool is_once = false;
};

int run_why_session(const ReportOptions& options);
int run_why_leader(const ReportOptions& options);
int run_sessions(const ReportOptions& options);
int run_show_session(const ReportOptions& options);
int run_end_session(const ReportOptions& options);
int run_spread_sessions(const ReportOptions& options);
int run_locks(const ReportOptions& options);
// In a terminal, it keeps refreshing until the user types q or an error occurs.
int run_top(const ReportOptions& options);
// `local` is the configuration of --config, or null.
int run_doctor(const ReportOptions& options, const server::ConfigReading* local);
int run_correct_time(const ReportOptions& options);

}  // namespace quorate::cli::reports
