// quorate repair: cuts a damaged log where its good part ends, and keeps a copy of what it cuts.

#include "storage/repair.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/commands.hpp"
#include "cli/storage_exit.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/worker.hpp"
#include "storage/posix_disk.hpp"

namespace quorate::cli {

namespace {

int run_repair(storage::Paths paths, bool act) {
  const bool is_log_named = !paths.log.empty();
  if (storage::is_same_directory(paths.data, paths.log)) {
    paths.log.clear();  // Spelled in two ways it would be locked twice.
  }
  storage::PosixDisk disk;
  const auto report = storage::repair(disk, paths, server::run_in_parallel, act, is_log_named);
  if (!report) {
    std::fprintf(stderr, "quorate repair: %s\n", report.error().message.c_str());
    return exit_code_of(report.error());
  }
  std::fputs(report->text.c_str(), stdout);
  if (!report->done) {
    std::fputs("nothing was changed; run the same command with --yes to apply the repair\n", stdout);
  }
  return static_cast<int>(server::ExitCode::stopped);
}

}  // namespace

void add_repair(CLI::App& app, int& exit_code) {
  CLI::App* command =
      app.add_subcommand("repair",
                         "Truncate a standalone server's damaged log after its last valid entry. Acknowledged writes "
                         "may be lost; the removed data is kept in quarantine-<n>. Without --yes, only show the plan");
  auto paths = std::make_shared<storage::Paths>();
  auto act = std::make_shared<bool>(false);
  command->add_option("directory", paths->data, "The data directory (dataDir)")->required();
  command->add_option("--log-dir", paths->log, "The log directory, if separate (dataLogDir)");
  command->add_flag("--yes", *act, "Apply the repair");
  command->callback([paths, act, &exit_code] { exit_code = run_repair(*paths, *act); });
}

}  // namespace quorate::cli
