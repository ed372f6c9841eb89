// quorate cp and mv.

#include <algorithm>
#include <fmt/format.h>
#include <ranges>
#include <utility>
#include <vector>

#include "base/json_writer.hpp"
#include "base/text.hpp"
#include "cli/connect/progress.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/edits/commands.hpp"
#include "cli/past/history_reader.hpp"
#include "cli/znodes/pipeline.hpp"
#include "cli/znodes/subtree.hpp"
#include "cli/znodes/transfer.hpp"
#include "cli/znodes/tree_source.hpp"
#include "dump/notation.hpp"
#include "history/net_changes.hpp"
#include "tree/common/path.hpp"

namespace quorate::cli::edits {
namespace {

using znodes::Arguments;
using znodes::outcome_of;

constexpr std::size_t copied_bytes_max = 1U << 30;
constexpr std::size_t atomic_move_znodes_max = 2500;  // A multi is applied in one piece, and others wait meanwhile.

struct CopySource {
  std::vector<dump::DumpedZnode> records;
  std::vector<zk::Op> removals;  // One for each record, at the version that was read.
};

std::string path_below(const std::string& root, const std::string& relative) {
  return relative == "/" ? root : child_path(root, std::string_view(relative).substr(1));
}

zk::Result<void> check_destination(zk::Client& client, const Arguments& arguments) {
  const std::string& to = arguments.destination;
  if (zk::Result<void> valid = dump::check_path(to); !valid) {
    return valid;
  }
  if (history::is_within(to, arguments.path)) {
    return zk::error(zk::Code::bad_arguments, fmt::format("{} is inside {}", to, arguments.path));
  }
  const zk::Result<void> synced = client.sync();
  const zk::Result<zk::Stat> parent =
      synced ? znodes::stat_of(client, std::string(tree::parent_of(to))) : std::unexpected(synced.error());
  if (!parent && parent.error().code == zk::Code::no_node && !arguments.parents) {
    return std::unexpected(znodes::missing_parent_error(client, to, "-p creates missing parents"));
  }
  return parent || parent.error().code == zk::Code::no_node || parent.error().code == zk::Code::no_auth
             ? zk::Result<void>()
             : outcome_of(parent);
}

zk::Result<CopySource> read_source(zk::Client& client, const Arguments& arguments, bool is_move) {
  CopySource source;
  std::size_t bytes = 0;
  const auto take = [&](dump::DumpedZnode record, const zk::Stat& stat) -> zk::Result<void> {
    std::string path = path_below(arguments.path, record.path);
    bytes += sizeof(record) + (2 * path.size()) + record.data.size();
    if (bytes > copied_bytes_max) {
      return zk::error(zk::Code::limit_reached, "the subtree takes more than 1 GiB; do it in parts");
    }
    if (!is_move && !arguments.recursive && stat.num_children > 0) {
      return zk::error(zk::Code::not_empty, path + " has children; -r copies them too");
    }
    if (record.is_ephemeral && (is_move || source.records.empty())) {
      return zk::error(zk::Code::invalid_state,
                       path + " is ephemeral and belongs to its session, so nothing was changed");
    }
    source.records.push_back(std::move(record));
    source.removals.push_back(zk::Op::remove(std::move(path), stat.version));
    return {};
  };
  zk::Result<void> read = check_destination(client, arguments);
  read = read ? znodes::read_records(znodes::TreeSource(&client, arguments), arguments, take) : read;
  return read ? zk::Result<CopySource>(std::move(source)) : std::unexpected(read.error());
}

Arguments at_destination(Arguments arguments) {
  arguments.path = arguments.destination;
  arguments.raw_acl = true;  // The cluster already holds these entries.
  return arguments;
}

// The whole move as one multi. Empty if that would be too large.
std::vector<zk::Op> atomic_move(const CopySource& source, const Arguments& arguments) {
  constexpr std::size_t operation_bytes = 40;
  std::vector<zk::Op> operations;
  std::size_t bytes = 0;
  const auto add = [&](zk::Op operation) {
    bytes += operation_bytes + arguments.target.chroot().size() + operation.path.size() + operation.data.size();
    for (const zk::AclEntry& entry : operation.options.acl.empty() ? zk::Acl(1) : operation.options.acl) {
      bytes += (3 * sizeof(std::int32_t)) + entry.scheme.size() + entry.id.size();
    }
    if (bytes <= arguments.target.client_options().max_request_bytes) {
      operations.push_back(std::move(operation));
    }
  };
  for (const dump::DumpedZnode& record : source.records) {
    add(zk::Op::create(path_below(arguments.destination, record.path), record.data,
                       {.acl = record.acl, .null_data = record.is_null}));
  }
  for (const dump::DumpedZnode& record : source.records) {
    if (record.counter > 0 && !arguments.no_counters) {
      add(zk::Op::raise_counter(path_below(arguments.destination, record.path), record.counter));
    }
  }
  std::ranges::for_each(std::views::reverse(source.removals), add);
  const bool fits =
      bytes <= arguments.target.client_options().max_request_bytes && source.records.size() <= atomic_move_znodes_max;
  return fits ? operations : std::vector<zk::Op>();
}

zk::Result<void> move_atomically(zk::Client& client, const Arguments& arguments, std::vector<zk::Op> operations) {
  const auto is_raise = [](const zk::Op& each) { return each.kind == zk::Op::Kind::raise_counter; };
  zk::Result<bool> has_counters = std::ranges::any_of(operations, is_raise) ? past::can_raise_counters(client) : true;
  zk::Result<void> moved = has_counters && arguments.parents ? znodes::create_parents(client, arguments.destination)
                                                             : outcome_of(has_counters);
  if (moved && *has_counters) {
    moved = outcome_of(client.multi(operations));
    const std::size_t failed = moved ? operations.size() : moved.error().failed_operation.value_or(operations.size());
    if (failed < operations.size() && is_raise(operations[failed])) {  // It needs the admin permission.
      has_counters = false;
      moved = {};
    }
  }
  if (moved && !*has_counters) {
    report("mv",
           "warning: sequence counters cannot be kept, so sequential znodes may get numbers that were used before");
    std::erase_if(operations, is_raise);
    moved = outcome_of(client.multi(operations));
  }
  if (!moved && moved.error().outcome == zk::Outcome::not_executed) {
    moved.error().message += "; nothing was moved";
  }
  return moved;
}

// A znode that has changed or has got a child since it was read is not deleted, so that change is not lost.
zk::Result<void> move_in_steps(zk::Client& client, const Arguments& arguments, CopySource source) {
  // Its last operation fails, so this only asks whether the root may be deleted.
  const auto trial = client.multi({source.removals.front(), zk::Op::check(arguments.path)});
  if (!trial && trial.error().failed_operation == 0U && trial.error().code != zk::Code::not_empty) {
    return outcome_of(trial);
  }
  if (const auto copied = znodes::write_records(client, "mv", at_destination(arguments), std::move(source.records));
      !copied) {
    return outcome_of(copied);
  }
  std::ranges::reverse(source.removals);
  progress_step("deleting", "znodes", source.removals.size());
  zk::Result<void> removed = znodes::pipeline<void>(
      source.removals.size(), znodes::pipeline_depth,
      [&](std::size_t at, auto done) {
        return client.remove_async(source.removals[at].path, source.removals[at].version, std::move(done));
      },
      [](std::size_t, const zk::Result<void>& result) {
        progress_add();
        return result;
      });
  if (!removed) {
    removed.error().message += fmt::format("; {} has all that was read, and what is left of {} was not deleted",
                                           arguments.destination, arguments.path);
  }
  return removed;
}

}  // namespace

zk::Result<void> run_cp(zk::Client& client, const Arguments& arguments) {
  const ProgressLine progress("cp");
  zk::Result<CopySource> source = read_source(client, arguments, /*is_move=*/false);
  const Arguments destination = at_destination(arguments);
  const zk::Result<znodes::LoadCounts> counts =
      source ? znodes::write_records(client, "cp", destination, std::move(source->records))
             : std::unexpected(source.error());
  if (counts) {
    znodes::print_load_counts("cp", destination, *counts);
  }
  return outcome_of(counts);
}

zk::Result<void> run_mv(zk::Client& client, const Arguments& arguments) {
  if (arguments.target.chroot().empty() && history::is_within(arguments.path, "/zookeeper")) {
    return zk::error(zk::Code::bad_arguments, "/zookeeper belongs to the servers");
  }
  const ProgressLine progress("mv");
  zk::Result<CopySource> source = read_source(client, arguments, /*is_move=*/true);
  const zk::Result<std::optional<zk::Stat>> existing =
      source ? client.exists(arguments.destination) : std::unexpected(source.error());
  if (!existing || *existing) {
    return existing ? zk::error(zk::Code::node_exists,
                                arguments.destination + " exists; name the znode's new path, and not its new parent")
                    : outcome_of(existing);
  }
  const std::size_t count = source->records.size();
  std::vector<zk::Op> operations = atomic_move(*source, arguments);
  const bool is_atomic = !operations.empty();
  zk::Result<void> moved = is_atomic ? move_atomically(client, arguments, std::move(operations))
                                     : move_in_steps(client, arguments, std::move(*source));
  if (moved && arguments.json) {
    print_line(
        json_line().field("path", arguments.destination).field("moved", count).field("atomic", is_atomic).finish());
  }
  return moved;
}

}  // namespace quorate::cli::edits
