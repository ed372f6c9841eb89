// quorate verify: what a data directory holds, and what is damaged.

#include "storage/verify.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/commands.hpp"
#include "cli/storage_exit.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/worker.hpp"
#include "server/startup/divergence_mark.hpp"
#include "storage/posix_disk.hpp"

namespace quorate::cli {

namespace {

int run_verify(storage::Paths paths, bool is_verbose) {
  if (storage::is_same_directory(paths.data, paths.log)) {
    paths.log.clear();  // Spelled in two ways it would be locked twice.
  }
  storage::PosixDisk disk;
  const auto report = storage::verify(disk, paths, server::run_in_parallel, is_verbose);
  if (!report) {
    std::fprintf(stderr, "quorate verify: %s\n", report.error().message.c_str());
    return exit_code_of(report.error());
  }
  std::fputs(report->text.c_str(), stdout);
  if (const auto words = server::find_divergence(disk, paths.data)) {
    std::printf("DIVERGED: %s\n", words->c_str());
    return static_cast<int>(server::ExitCode::diverged);
  }
  switch (report->verdict) {
    case storage::Verdict::sound:
      return static_cast<int>(server::ExitCode::stopped);
    case storage::Verdict::damaged_spares:
      return static_cast<int>(server::ExitCode::unexpected);
    case storage::Verdict::stops_start:
      break;
  }
  return static_cast<int>(server::ExitCode::damaged_data);
}

}  // namespace

void add_verify(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand(
      "verify",
      "Check a stopped server's data directory without changing it. Exit 0: intact; 1: damaged without data loss; 21: "
      "acknowledged writes may be missing; 25: its state diverged from the cluster's; 3: unreadable");
  auto paths = std::make_shared<storage::Paths>();
  command->add_option("directory", paths->data, "The data directory (dataDir)")->required();
  command->add_option("--log-dir", paths->log, "The log directory, if separate (dataLogDir)");
  auto is_verbose = std::make_shared<bool>(false);
  command->add_flag("--verbose", *is_verbose, "Also show counters that are zero");
  command->callback([paths, is_verbose, &exit_code] { exit_code = run_verify(*paths, *is_verbose); });
}

}  // namespace quorate::cli
