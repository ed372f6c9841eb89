// quorate rescue: a new cluster out of what one server of a lost one still has.

#include "server/startup/rescue.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/commands.hpp"
#include "cli/storage_exit.hpp"
#include "server/process/exit_codes.hpp"
#include "storage/posix_disk.hpp"

namespace quorate::cli {

namespace {

struct RescueOptions {
  storage::Paths from;
  std::string to;
  bool act = false;
};

int run_rescue(RescueOptions options) {
  if (storage::is_same_directory(options.from.data, options.from.log)) {
    options.from.log.clear();  // Spelled in two ways it would be locked twice.
  }
  storage::PosixDisk disk;
  const auto report = server::rescue(disk, options.from, options.to, options.act);
  if (!report) {
    std::fprintf(stderr, "quorate rescue: %s\n", report.error().message.c_str());
    return exit_code_of(report.error());
  }
  std::fputs(report->text.c_str(), stdout);
  if (!report->done) {
    std::fputs("nothing was written; run the same command with --yes to create the new cluster\n", stdout);
  }
  return static_cast<int>(server::ExitCode::stopped);
}

}  // namespace

void add_rescue(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand(
      "rescue",
      "Create a new cluster from one stopped server's data after a majority of the disks is permanently lost. "
      "Acknowledged writes may be lost. The old directory is not modified. Without --yes, only show the plan");
  auto options = std::make_shared<RescueOptions>();
  command->add_option("directory", options->from.data, "The surviving data directory (dataDir)")->required();
  command->add_option("new-directory", options->to, "The new cluster's first data directory; must not exist")
      ->required();
  command->add_option("--log-dir", options->from.log, "The surviving log directory, if separate (dataLogDir)");
  command->add_flag("--yes", options->act, "Write the new data directory");
  command->callback([options, &exit_code] { exit_code = run_rescue(*options); });
}

}  // namespace quorate::cli
