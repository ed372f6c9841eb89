// quorate load. It checks the whole input, and compares it with what exists, before its first write.

#include <algorithm>
#include <fmt/format.h>
#include <new>
#include <optional>
#include <string_view>
#include <unistd.h>
#include <utility>

#include "programs/cli/connect/progress.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/text.hpp"
#include "programs/cli/input/input_file.hpp"
#include "programs/cli/znodes/commands.hpp"
#include "programs/cli/znodes/operation_runner.hpp"
#include "programs/cli/znodes/transfer.hpp"
#include "support/base/json_writer.hpp"
#include "zookeeper/dump/dump_images.hpp"

namespace quorate::cli::znodes {

namespace {

constexpr std::size_t dump_bytes_max = 1U << 30;

zk::Result<dump::DumpImages> read_dump(const Arguments& arguments, std::size_t request_bytes_max) {
  Result<InputFile> input = InputFile::open(arguments.file, InputFile::Content::text, dump_bytes_max);
  if (!input) {
    return input_error(input.error());
  }
  progress_step("reading the dump", "bytes");
  const auto next_piece = [&input] {
    Result<std::string> piece = input->read();
    progress_add(piece ? piece->size() : 0);
    return piece;
  };
  const std::new_handler handler = std::set_new_handler(nullptr);
  zk::Result<dump::DumpImages> images;
  try {
    images = dump::read_images(next_piece, {.root = arguments.path,
                                            .with_acls = !arguments.no_acl,
                                            .checks_hashes = !arguments.raw_acl,
                                            .with_counters = !arguments.no_counters,
                                            .with_stats = arguments.keep_stats,
                                            .request_bytes_max = request_bytes_max});
  } catch (const std::bad_alloc&) {
    images = zk::error(zk::Code::bad_arguments, "the dump does not fit into memory; dump and load smaller subtrees");
  }
  std::set_new_handler(handler);
  if (images && !images->not_a_hash.empty()) {
    return zk::error(zk::Code::bad_arguments, images->not_a_hash + ". To copy it as it is, use --raw-acl");
  }
  if (images && images->has_stats && !arguments.keep_stats) {
    report("load", "warning: the dump's versions and times are ignored without --keep-stats");
  }
  return images;
}

subtree::ImportOptions load_options_of(const Arguments& arguments) {
  using enum subtree::Existing;
  const subtree::Existing existing = arguments.overwrite ? overwritten : equal_or_blank;
  return {.destination = {.existing = arguments.keep_stats ? only_root : existing, .creates_parents = true},
          .with_counters = !arguments.no_counters,
          .keeps_stats = arguments.keep_stats};
}

zk::Result<void> write_import(OperationRunner& runner, subtree::Import& import) {
  if (auto prepared = runner.run<void>([&import](auto done) { import.prepare(std::move(done)); }); !prepared) {
    return prepared;
  }
  return runner.run<void>([&import](auto done) { import.write(std::move(done)); });
}

}  // namespace

void print_load_counts(std::string_view command, const std::string& path, bool as_json,
                       const subtree::Import::Counts& counts, std::size_t skipped_ephemerals) {
  if (as_json) {
    print_line(json_line()
                   .field("path", path)
                   .field("created", counts.created)
                   .field("updated", counts.updated)
                   .field("skipped_ephemerals", skipped_ephemerals)
                   .finish());
  } else if (skipped_ephemerals > 0) {
    report(command, fmt::format("ephemeral znodes were skipped: {}", skipped_ephemerals));
  }
}

zk::Result<void> run_load(zk::Client& client, const Arguments& arguments) {
  std::optional<ProgressLine> progress;
  if (arguments.file != "-" || ::isatty(STDIN_FILENO) == 0) {  // A progress line would overwrite typed input.
    progress.emplace("load");
  }
  OperationRunner runner(client, "load");
  const auto prepare = [&runner] {
    return runner.run<void>([&](auto done) { runner.context().prepare(std::move(done)); });
  };
  zk::Result<void> result = prepare();
  const std::size_t request_bytes_max = runner.context().facts().request_bytes_max.value_or(0);
  zk::Result<dump::DumpImages> images =
      result ? read_dump(arguments, request_bytes_max) : std::unexpected(result.error());
  if (!images || images->znodes.empty()) {
    if (images) {
      print_load_counts("load", arguments.path, arguments.json, {}, images->skipped_ephemerals);
    }
    return outcome_of(images);
  }
  subtree::Import import(runner.context(), std::move(images->znodes), load_options_of(arguments));
  // Prepare again, because reading the dump may have taken a long time.
  const zk::Result<void> prepared = prepare();
  result = prepared ? write_import(runner, import) : prepared;
  if (result) {
    print_load_counts("load", arguments.path, arguments.json, import.counts(), images->skipped_ephemerals);
  } else if (import.has_written() && arguments.keep_stats) {
    report("load", "the subtree may be partly loaded; remove the cause below, delete what was loaded, and load again");
  } else if (import.has_written()) {
    report("load", "the subtree may be partly loaded; remove the cause below and load again with --overwrite");
  }
  return result;
}

}  // namespace quorate::cli::znodes
