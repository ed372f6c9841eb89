// quorate cp and mv.

#include "zookeeper/subtree/copy.hpp"

#include <fmt/format.h>
#include <utility>

#include "programs/cli/connect/progress.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/edits/commands.hpp"
#include "programs/cli/edits/last_words.hpp"
#include "programs/cli/znodes/operation_runner.hpp"
#include "programs/cli/znodes/transfer.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/json_writer.hpp"
#include "zookeeper/dump/notation.hpp"
#include "zookeeper/subtree/move.hpp"

namespace quorate::cli::edits {
namespace {

using znodes::Arguments;

subtree::CopyOptions copy_options(const Arguments& arguments) {
  const subtree::Existing existing = arguments.overwrite ? subtree::Existing::overwritten : subtree::Existing::refused;
  return {.from = arguments.path,
          .to = arguments.destination,
          .with_acls = !arguments.no_acl,
          .drops_protection = arguments.drop_protection,
          .allows_inconsistent = arguments.allow_inconsistent,
          .import = {.destination = {.existing = existing, .creates_parents = arguments.parents},
                     .with_counters = !arguments.no_counters}};
}

std::string copy_command(const Arguments& arguments, const std::string& from, const std::string& to) {
  return fmt::format("`quorate cp -r --overwrite{}{}{} {} {}`", arguments.no_acl ? " --no-acl" : "",
                     arguments.no_counters ? " --no-counters" : "",
                     arguments.drop_protection ? " --drop-protection" : "", shell_word(from), shell_word(to));
}

std::string remove_command(const std::string& path) {
  return fmt::format("`quorate rm -r {}`", shell_word(path));
}

// Returns instructions for finishing an interrupted move. They repeat the copy, because the remaining source znodes may
// have changed since.
std::string how_to_finish(const Arguments& arguments) {
  return fmt::format(
      "stop the clients that write to either, and run {} and, only if that succeeds, {}, with the same connection "
      "flags",
      copy_command(arguments, arguments.path, arguments.destination), remove_command(arguments.path));
}

std::string incomplete_copy(const Arguments& arguments, const subtree::MoveState& state) {
  return fmt::format(
      "nothing was deleted from {}, and {} may hold an incomplete copy. Remove that with {}, and move again{}",
      arguments.path, arguments.destination, remove_command(arguments.destination),
      state.first_parent.empty()
          ? ""
          : fmt::format(". The parents that -p creates, from {} down, may exist too", state.first_parent));
}

// Returns the message for a move that stopped after the copy was complete. `deleted` is a phrase for how much of the
// source was deleted, or empty if nothing was.
std::string complete_copy(const Arguments& arguments, std::string_view deleted) {
  const std::string& from = arguments.path;
  const std::string& to = arguments.destination;
  return fmt::format(
      "{} got a complete copy of what was read, and {} deleted from {}. To finish, {}. To go back, run {}{}{}", to,
      deleted.empty() ? "nothing was" : deleted, from, how_to_finish(arguments),
      deleted.empty() ? "" : fmt::format("that cp, then {}, and then ", copy_command(arguments, to, from)),
      remove_command(to),
      arguments.no_acl && !deleted.empty() ? "; the deleted znodes do not get their ACLs back" : "");
}

// Describes what an unfinished move leaves behind. The number of deleted znodes is known only if `has_ended`.
std::string state_text(const Arguments& arguments, const subtree::MoveState& state, bool has_ended) {
  using enum subtree::MoveState::Stage;
  switch (state.stage) {
    case untouched:
      return "nothing was moved";
    case unconfirmed:
      return fmt::format(
          "the move is one transaction, which is complete if {} exists, and has changed nothing otherwise",
          arguments.destination);
    case copying:
      return incomplete_copy(arguments, state);
    case copied:
      return complete_copy(arguments, "");
    case deleting:
      return complete_copy(arguments,
                           has_ended ? fmt::format("{}{} of {} znodes were", state.may_have_deleted ? "at least " : "",
                                                   state.deleted, state.znodes)
                                     : "some znodes may have been");
    case moved:
      break;
  }
  return fmt::format("the znodes have been moved, but a quota may still be set on {}", arguments.path);
}

std::string after_failed_move(const Arguments& arguments, const subtree::MoveState& state, const zk::Error& error,
                              subtree::Cause cause) {
  if (cause == subtree::Cause::destination_exists) {
    return ". To finish a move there that has stopped halfway, " + how_to_finish(arguments);
  }
  if (state.stage == subtree::MoveState::Stage::copying && error.code == zk::Code::node_exists) {
    return fmt::format(
        "; nothing was deleted from {}, and {} may hold a part of the copy beside another client's znodes",
        arguments.path, arguments.destination);
  }
  return "; " + state_text(arguments, state, /*has_ended=*/true);
}

}  // namespace

zk::Result<void> run_cp(zk::Client& client, const Arguments& arguments) {
  if (zk::Result<void> valid = dump::check_path(arguments.destination); !valid) {
    return valid;
  }
  const ProgressLine progress("cp");
  const std::string partly =
      fmt::format("{} may be partly written; copy again with --overwrite to finish", arguments.destination);
  const LastWords last_words("cp", partly);
  znodes::OperationRunner runner(client, "cp");
  subtree::CopyOptions options = copy_options(arguments);
  options.is_recursive = arguments.recursive;
  subtree::Copy copy(runner.context(), std::move(options));
  zk::Result<void> copied = runner.run_to_end(copy);
  if (copied) {
    znodes::print_load_counts("cp", arguments.destination, arguments.json, copy.import()->counts(),
                              copy.skipped_ephemerals());
  } else if (runner.context().cause() == subtree::Cause::destination_exists) {
    copied.error().message += ". --overwrite replaces its data and its ACL, and copies into it";
  } else if (copy.import() && copy.import()->has_written()) {
    copied.error().message += "; " + partly;
  }
  return copied;
}

zk::Result<void> run_mv(zk::Client& client, const Arguments& arguments) {
  if (zk::Result<void> valid = dump::check_path(arguments.destination); !valid) {
    return valid;
  }
  const ProgressLine progress("mv");
  LastWords last_words("mv", state_text(arguments, {}, /*has_ended=*/false));
  znodes::OperationRunner runner(client, "mv");
  runner.set_move_listener(
      [&](const subtree::MoveState& state) { last_words.set(state_text(arguments, state, /*has_ended=*/false)); });
  subtree::Move move(runner.context(), copy_options(arguments));
  zk::Result<void> moved = runner.run_to_end(move);
  if (!moved) {
    moved.error().message += after_failed_move(arguments, move.state(), moved.error(), runner.context().cause());
  } else if (arguments.json) {
    print_line(json_line()
                   .field("path", arguments.destination)
                   .field("moved", move.state().znodes)
                   .field("atomic", move.is_atomic())
                   .finish());
  }
  return moved;
}

}  // namespace quorate::cli::edits
