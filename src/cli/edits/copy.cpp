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
#include "cli/edits/last_words.hpp"
#include "cli/edits/move_source.hpp"
#include "cli/history/change_text.hpp"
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
  std::vector<MoveSource::Znode> znodes;  // One for each record.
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
  if (arguments.target.chroot().empty() && history::is_within(to, "/zookeeper")) {
    return zk::error(zk::Code::bad_arguments, "/zookeeper belongs to the servers");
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
    source.znodes.push_back({.path = std::move(path), .stat = stat, .is_open = record.acl == zk::Acl{zk::AclEntry{}}});
    source.records.push_back(std::move(record));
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

// The ancestors of the destination that -p creates, from the top.
zk::Result<std::vector<std::string>> missing_parents(zk::Client& client, const Arguments& arguments) {
  std::vector<std::string> missing;
  for (std::string_view path = tree::parent_of(arguments.destination); arguments.parents && path != "/";
       path = tree::parent_of(path)) {
    const zk::Result<zk::Stat> stat = znodes::stat_of(client, std::string(path));
    if (stat || stat.error().code == zk::Code::no_auth) {
      break;
    }
    if (stat.error().code != zk::Code::no_node) {
      return std::unexpected(stat.error());
    }
    missing.emplace_back(path);
  }
  std::ranges::reverse(missing);
  return missing;
}

std::string copy_command(const Arguments& arguments, const std::string& from, const std::string& to) {
  return fmt::format("`quorate cp -r --overwrite{} {} {}`", arguments.no_acl ? " --no-acl" : "", shell_word(from),
                     shell_word(to));
}

std::string remove_command(const std::string& path) {
  return fmt::format("`quorate rm -r {}`", shell_word(path));
}

// The copy carries over what has changed in the rest of the source.
std::string how_to_finish(const Arguments& arguments) {
  return fmt::format("stop the clients that write to either, and run {} and then {}",
                     copy_command(arguments, arguments.path, arguments.destination), remove_command(arguments.path));
}

std::string incomplete_copy(const Arguments& arguments, const std::vector<std::string>& parents) {
  return fmt::format(
      "nothing was deleted from {}, and {} may hold an incomplete copy. Remove that with {}, and move again{}",
      arguments.path, arguments.destination, remove_command(arguments.destination),
      parents.empty() ? ""
                      : fmt::format(". The parents that -p creates, from {} down, may exist too", parents.front()));
}

// `deleted` says how much of the source is gone; empty: nothing.
std::string complete_copy(const Arguments& arguments, std::string_view deleted) {
  const std::string& from = arguments.path;
  const std::string& to = arguments.destination;
  return fmt::format(
      "{} has a complete copy of what was read, and {} deleted from {}. To finish, {}. To go back, run {}{}{}", to,
      deleted.empty() ? "nothing was" : deleted, from, how_to_finish(arguments),
      deleted.empty() ? "" : fmt::format("that cp, then {}, and then ", copy_command(arguments, to, from)),
      remove_command(to),
      arguments.no_acl && !deleted.empty() ? "; the deleted znodes do not get their ACLs back" : "");
}

zk::Result<void> with_state(zk::Result<void> result, std::string_view state) {
  if (!result) {
    result.error().message += fmt::format("; {}", state);
  }
  return result;
}

// The whole move as one multi. Empty if that would be too large.
std::vector<zk::Op> atomic_move(const CopySource& source, const Arguments& arguments,
                                const std::vector<std::string>& parents) {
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
  for (const std::string& parent : parents) {
    add(zk::Op::create(parent));
  }
  for (const dump::DumpedZnode& record : source.records) {
    add(zk::Op::create(path_below(arguments.destination, record.path), record.data,
                       {.acl = record.acl, .null_data = record.is_null}));
  }
  for (const dump::DumpedZnode& record : source.records) {
    if (record.counter > 0 && !arguments.no_counters) {
      add(zk::Op::raise_counter(path_below(arguments.destination, record.path), record.counter));
    }
  }
  for (const MoveSource::Znode& znode : std::views::reverse(source.znodes)) {
    add(zk::Op::remove(znode.path, znode.stat.version));
  }
  const bool fits =
      bytes <= arguments.target.client_options().max_request_bytes && source.records.size() <= atomic_move_znodes_max;
  return fits ? operations : std::vector<zk::Op>();
}

zk::Result<void> move_atomically(zk::Client& client, const Arguments& arguments, MoveSource& source,
                                 std::vector<zk::Op> operations, LastWords& last_words) {
  const auto is_raise = [](const zk::Op& each) { return each.kind == zk::Op::Kind::raise_counter; };
  const std::string unconfirmed =
      fmt::format("the move is one transaction, which is complete if {} exists, and has changed nothing otherwise",
                  arguments.destination);
  bool is_unconfirmed = false;
  const auto send = [&]() -> zk::Result<void> {
    if (zk::Result<void> unchanged = source.check_unchanged(); !unchanged) {
      return unchanged;
    }
    last_words.set(unconfirmed);
    zk::Result<void> sent = outcome_of(client.multi(operations));
    is_unconfirmed = !sent && sent.error().outcome != zk::Outcome::not_executed;
    return sent;
  };
  zk::Result<bool> has_counters = std::ranges::any_of(operations, is_raise) ? past::can_raise_counters(client) : true;
  zk::Result<void> moved = outcome_of(has_counters);
  if (moved && *has_counters) {
    moved = send();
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
    moved = send();
  }
  return with_state(std::move(moved), is_unconfirmed ? unconfirmed : "nothing was moved");
}

zk::Result<void> copy_for_move(zk::Client& client, const Arguments& arguments, std::vector<dump::DumpedZnode> records,
                               const std::vector<std::string>& parents, LastWords& last_words) {
  const std::string incomplete = incomplete_copy(arguments, parents);
  last_words.set(incomplete);
  zk::Result<void> copied =
      outcome_of(znodes::write_records(client, "mv", at_destination(arguments), std::move(records)));
  if (!copied && copied.error().code == zk::Code::node_exists) {
    return with_state(
        std::move(copied),
        fmt::format("nothing was deleted from {}, and {} may hold a part of the copy beside another client's znodes",
                    arguments.path, arguments.destination));
  }
  return with_state(std::move(copied), incomplete);
}

// A change during the copy is found before the first delete, which leaves the source whole.
zk::Result<void> delete_after_copy(const Arguments& arguments, MoveSource& source, LastWords& last_words) {
  last_words.set(complete_copy(arguments, ""));
  if (zk::Result<void> unchanged = source.check_unchanged(); !unchanged) {
    return with_state(std::move(unchanged), complete_copy(arguments, ""));
  }
  last_words.set(complete_copy(arguments, "some znodes may have been"));
  zk::Result<void> removed = source.remove();
  if (const std::vector<std::string>& gone = source.deleted_by_others(); !gone.empty()) {
    report("mv",
           fmt::format("warning: znodes that others deleted during the move, such as {}: {}. Their copies in {} stay",
                       gone.front(), gone.size(), arguments.destination));
  }
  const bool is_unconfirmed = !removed && removed.error().outcome == zk::Outcome::unknown;
  const std::string deleted =
      fmt::format("{}{} of {} znodes were", is_unconfirmed ? "at least " : "", source.deleted(), source.size());
  return with_state(std::move(removed),
                    complete_copy(arguments, source.deleted() > 0 || is_unconfirmed ? deleted : ""));
}

// `advice` is for a destination that exists.
zk::Result<void> check_is_new(zk::Client& client, const std::string& path, std::string_view advice) {
  const zk::Result<zk::Stat> stat = znodes::stat_of(client, path);
  if (stat) {
    return zk::error(zk::Code::node_exists,
                     fmt::format("{} exists; name the znode's new path, and not its new parent. {}", path, advice));
  }
  return stat.error().code == zk::Code::no_node ? zk::Result<void>() : outcome_of(stat);
}

}  // namespace

zk::Result<void> run_cp(zk::Client& client, const Arguments& arguments) {
  const ProgressLine progress("cp");
  LastWords last_words("cp", "nothing was copied");
  zk::Result<CopySource> source = read_source(client, arguments, /*is_move=*/false);
  zk::Result<void> ready =
      source && !arguments.overwrite
          ? check_is_new(client, arguments.destination, "--overwrite replaces its data and its ACL, and copies into it")
          : outcome_of(source);
  if (!ready) {
    return ready;
  }
  last_words.set(fmt::format("{} may be partly written; copy again with --overwrite to finish", arguments.destination));
  const Arguments destination = at_destination(arguments);
  const zk::Result<znodes::LoadCounts> counts =
      znodes::write_records(client, "cp", destination, std::move(source->records));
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
  LastWords last_words("mv", "nothing was moved");
  zk::Result<CopySource> read = read_source(client, arguments, /*is_move=*/true);
  const zk::Result<void> ready =
      read ? check_is_new(client, arguments.destination,
                          "To finish a move there that has stopped halfway, " + how_to_finish(arguments))
           : outcome_of(read);
  const zk::Result<std::vector<std::string>> parents =
      ready ? missing_parents(client, arguments) : std::unexpected(ready.error());
  if (!parents) {
    return outcome_of(parents);
  }
  std::vector<zk::Op> operations = atomic_move(*read, arguments, *parents);
  const bool is_atomic = !operations.empty();
  MoveSource source(client, std::move(read->znodes), arguments.target.client_options().max_request_bytes,
                    arguments.target.chroot().size());
  zk::Result<void> moved;
  if (is_atomic) {
    moved = move_atomically(client, arguments, source, std::move(operations), last_words);
  } else {
    moved = with_state(source.check_permissions(), "nothing was moved");
    moved = moved ? copy_for_move(client, arguments, std::move(read->records), *parents, last_words) : moved;
    moved = moved ? delete_after_copy(arguments, source, last_words) : moved;
  }
  if (moved && arguments.json) {
    print_line(json_line()
                   .field("path", arguments.destination)
                   .field("moved", source.size())
                   .field("atomic", is_atomic)
                   .finish());
  }
  return moved;
}

}  // namespace quorate::cli::edits
