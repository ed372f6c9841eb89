// quorate undo (H-504).

#include "zookeeper/subtree/undo.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "programs/cli/connect/progress.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/history/change_text.hpp"
#include "programs/cli/history/commands.hpp"
#include "programs/cli/history/undo_command.hpp"
#include "programs/cli/past/history_reader.hpp"
#include "programs/cli/znodes/operation_runner.hpp"
#include "support/base/display/visible.hpp"
#include "support/base/text.hpp"
#include "zookeeper/history/entry_reader.hpp"
#include "zookeeper/history/undo/undo_search.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::cli {
namespace {

using history::Surroundings;
using history::UndoAction;
using history::UndoPlan;
using history::UndoScope;
using history::UndoSearch;

// The most lines that the text output shows of each list. The JSON output is not truncated.
constexpr std::size_t plan_lines_max = 50;

// What an undo has done.
struct UndoResult {
  bool is_applied = false;
  std::optional<history::Remainder> checked{};  // What still differs, by the history after the writes.
  std::vector<UndoScope> take_back{};
};

std::string action_text(const UndoAction& action) {
  if (action.target == nullptr) {
    return fmt::format("delete {}: {}", visible_name(action.path), short_value(*action.present));
  }
  std::string details =
      action.present == nullptr ? short_value(*action.target) : difference_text(*action.present, *action.target);
  if (action.present == nullptr && action.target->kind != zk::ZnodeKind::persistent) {
    append_item(details, zk::name_of(action.target->kind));
  }
  if (action.raises_counter()) {
    append_item(details, fmt::format("sequence counter {}", action.counter));
  }
  return fmt::format("{} {}: {}", action.verb(), visible_name(action.path), details);
}

std::vector<const UndoAction*> shown_actions(const UndoPlan& plan) {
  std::vector<const UndoAction*> shown;
  for (const std::vector<UndoAction>* actions : {&plan.removals, &plan.writes}) {
    for (const UndoAction& action : *actions) {
      if (action.is_shown()) {
        shown.push_back(&action);
      }
    }
  }
  return shown;
}

template <class Item, class Text>
void print_some(const std::vector<Item>& items, const Text& text) {
  for (const Item& item : std::span(items).first(std::min(items.size(), plan_lines_max))) {
    print_line(text(item));
  }
  if (items.size() > plan_lines_max) {
    print_line(fmt::format("... and {} more; --json lists all", items.size() - plan_lines_max));
  }
}

std::string plan_id(const UndoPlan& plan) {
  return hex_id(static_cast<std::int64_t>(plan.fingerprint()));
}

// Returns the command that applies this plan. It gives --to as a zxid, because an age such as 10m would mean another
// point when the command is run.
std::string apply_command(const UndoScope& scope, const UndoPlan& plan, const znodes::Arguments& arguments) {
  return fmt::format("{}{} --plan {} --yes", undo_command(scope, arguments.connection),
                     arguments.force            ? " --force"
                     : arguments.skip_conflicts ? " --skip-conflicts"
                                                : "",
                     plan_id(plan));
}

void print_left_out(const UndoSearch& search, const znodes::Arguments& arguments) {
  print_some(search.surroundings().left_out, [](const Surroundings::LeftOut& each) {
    return fmt::format("not undone {}: {}", visible_name(each.path), each.reason);
  });
  for (const std::string& note : search.notes()) {
    print_line("note: " + visible_message(note));
  }
  print_some(search.surroundings().wholes, [&arguments](const Surroundings::Whole& each) {
    return fmt::format("to undo all of {}, if all were a mistake: {}", visible_message(each.summary),
                       undo_command(each.scope, arguments.connection));
  });
}

// Prints the znodes that still differ from their state at --to. `lead` is the label: "after this plan" or "checked".
void print_remainder(std::string_view lead, const history::Remainder& remainder, const UndoScope& scope) {
  print_line(fmt::format("{}: {}{} within {}{} {} from {}", lead, counted_znodes(remainder.total),
                         remainder.is_exact ? "" : " or more", visible_name(scope.path),
                         scope.moved_to.empty() ? "" : " and " + visible_name(scope.moved_to),
                         remainder.total == 1 ? "differs" : "differ", hex_id(scope.to)));
  for (const history::Remainder::Group& group : remainder.groups) {
    print_line(fmt::format("  {}{}: {}", visible_name(group.example),
                           group.count > 1 ? fmt::format(" and {} more", group.count - 1) : "", group.reason));
  }
}

void print_plan(const UndoSearch& search, std::size_t requests, const znodes::Arguments& arguments) {
  const UndoPlan& plan = search.plan();
  const std::int64_t to = search.scope().to;
  print_some(shown_actions(plan), [](const UndoAction* action) { return action_text(*action); });
  print_some(plan.ancestors, [](std::string_view path) {
    return fmt::format("ancestor {}: the servers have deleted it, and it is created again", visible_name(path));
  });
  print_some(plan.left_alone, [](const history::UndoNote& note) {
    return fmt::format("leave  {}: {}", visible_name(note.path), note.reason);
  });
  print_some(plan.conflicts, [](const history::UndoNote& note) {
    return fmt::format("conflict {}: {}", visible_name(note.path), note.reason);
  });
  print_left_out(search, arguments);
  print_line("scope: " + visible_message(search.scope().text()));
  print_remainder("after this plan", search.remainder(), search.scope());
  const UndoPlan::Counts counts = plan.counts();
  if (counts.all() == 0) {
    const bool is_blocked = plan.is_partial || !plan.conflicts.empty() || !search.check_complete();
    print_line(is_blocked ? "no znode can be taken back" : fmt::format("nothing to undo since {}", hex_id(to)));
    return;
  }
  print_line(fmt::format("back to {}: {} to create, {} to change, {} to delete, {}", hex_id(to), counts.creates,
                         counts.changes, counts.deletes,
                         requests == 1
                             ? "in one transaction"
                             : fmt::format("in {} requests; this is not atomic, and can be run again", requests)));
  print_line("zxids, times and versions are not restored: a znode that is created again starts at version 0");
}

void print_plan_json(const UndoSearch& search, std::size_t requests, const UndoResult& result,
                     const znodes::Arguments& arguments) {
  const UndoPlan& plan = search.plan();
  const UndoPlan::Counts counts = plan.counts();
  const UndoScope& scope = search.scope();
  JsonWriter json = json_line().field("to", scope.to).field("applied", result.is_applied).field("requests", requests);
  json.field("creates", counts.creates).field("changes", counts.changes).field("deletes", counts.deletes);
  json.field("plan", plan_id(plan)).field("command", apply_command(scope, plan, arguments));
  json.key("actions").begin_array();
  for (const UndoAction* action : shown_actions(plan)) {
    json.value(json_line().field("action", action->verb()).field("path", action->path));
  }
  json.end();
  json.key("left_alone").begin_array();
  for (const history::UndoNote& note : plan.left_alone) {
    json.value(json_line().field("path", note.path).field("reason", note.reason));
  }
  json.end();
  json.key("left_out").begin_array();
  for (const Surroundings::LeftOut& each : search.surroundings().left_out) {
    json.value(json_line().field("path", each.path).field("reason", each.reason));
  }
  json.end();
  json.field("notes", std::vector(search.notes().begin(), search.notes().end()));
  json.key("conflicts").begin_array();
  for (const history::UndoNote& note : plan.conflicts) {
    json.value(note.path);
  }
  json.end();
  json.field("scope", scope.text()).field("ancestors", plan.ancestors).field("checked", result.checked.has_value());
  (result.checked ? *result.checked : search.remainder()).write(json);
  json.key("whole").begin_array();
  for (const Surroundings::Whole& whole : search.surroundings().wholes) {
    json.value(undo_command(whole.scope, arguments.connection));
  }
  json.end();
  json.key("take_back").begin_array();
  for (const UndoScope& each : result.take_back) {
    json.value(undo_command(each, arguments.connection));
  }
  json.end();
  print_line(json.finish());
}

std::string_view remedy_for(const zk::Error& error) {
  switch (error.code) {
    case zk::Code::bad_version:
    case zk::Code::node_exists:
      return "another client has changed it since the plan was made; make a new plan";
    case zk::Code::not_empty:
      return "it has a child that is new, or that an ACL hides from you; make a new plan, or log in";
    case zk::Code::no_node:
      return "it or its parent has been deleted; make a new plan, or undo a path further up";
    case zk::Code::invalid_acl:
      return "an ACL that keeps you from filling a znode can be restored only with a login; use --auth";
    case zk::Code::no_auth:
      return "run it again with --auth, as a user whom the ACL allows this or as the super user";
    case zk::Code::quota_exceeded:
      return "with --force, it deletes before it creates";
    default:
      return "make a new plan to see what is left";
  }
}

std::string_view remedy_for_conflict(const UndoSearch& search) {
  if (!search.scope().has_path(search.plan().obstacle.path)) {
    return "undo the delete of that ancestor first, or create it";
  }
  if (search.plan().obstacle.reason == history::only_copy_conflict) {
    return "undo the delete of the original first, keep the copy with --skip-conflicts, or lose it with --force";
  }
  if (search.plan().obstacle.reason == history::repeated_conflict) {
    return "leave such znodes as they are with --skip-conflicts, or restore them once more with --force";
  }
  return "undo the later changes first, keep them with --skip-conflicts, or overwrite them with --force";
}

zk::Result<void> apply_plan(znodes::OperationRunner& runner, subtree::Undo& undo, const UndoSearch& search) {
  for (const Surroundings::Whole& whole : search.surroundings().wholes | std::views::take(plan_lines_max)) {
    report("undo", fmt::format("warning: this undoes only a part of {}", whole.summary));
  }
  zk::Result<void> written = runner.run_to_end(undo);
  const subtree::Cause cause = runner.context().cause();
  if (!written && cause == subtree::Cause::conflict) {
    written.error().message += fmt::format("; {}", remedy_for_conflict(search));
  } else if (!written && cause != subtree::Cause::too_large && cause != subtree::Cause::upgrade_pending) {
    written.error().message +=
        fmt::format("; {}{}", undo.has_written() ? "the undo may be partly done: " : "", remedy_for(written.error()));
  }
  return written;
}

zk::Result<history::UndoRequest> request_from(const znodes::Arguments& arguments, past::HistoryReader& reader) {
  using enum history::OnConflict;
  history::UndoRequest request{.scope = {.path = arguments.path,
                                         .only = history::parse_kind(arguments.only.value_or("")),
                                         .moved_to = arguments.moved_to.value_or("")},
                               .on_conflict = arguments.force            ? force
                                              : arguments.skip_conflicts ? skip
                                                                         : stop};
  UndoScope& scope = request.scope;
  if (arguments.only && !scope.only) {
    return zk::error(zk::Code::bad_arguments, "--only takes creates, deletes, values or acls");
  }
  if (arguments.moved_to && !tree::is_valid_path(scope.moved_to)) {
    return zk::error(zk::Code::bad_arguments, "--moved-to takes the path of a znode");
  }
  const zk::Result<history::Session> session = session_flag(arguments.session);
  if (!session) {
    return std::unexpected(session.error());
  }
  scope.session = *session;
  if (arguments.action) {
    const std::string_view text = *arguments.action;
    request.action =
        text.starts_with("0x") ? parse_number<std::int64_t>(text.substr(2), 16) : parse_number<std::int64_t>(text);
    if (request.action.value_or(0) <= 0) {
      return zk::error(zk::Code::bad_arguments, "--action takes a zxid, such as 0x2f1");
    }
  }
  const zk::Result<std::int64_t> to = reader.find_point(arguments.to.value_or(""));
  const zk::Result<std::int64_t> through = to && arguments.through ? reader.find_point(*arguments.through) : to;
  if (!through) {
    return std::unexpected(through.error());
  }
  scope.to = *to;
  scope.through = arguments.through ? std::optional(*through) : std::nullopt;
  return request;
}

// Finds out what the undo has done since the zxid `planned_at`. `session` is the command's own.
UndoResult result_of(past::HistoryReader& reader, const UndoSearch& search, std::int64_t planned_at,
                     history::Session session, bool is_applied) {
  const zk::Result<std::int64_t> now = reader.zxid_of({});
  zk::Result<history::UndoOutcome> outcome = now ? search.check(*now) : std::unexpected(now.error());
  if (!outcome) {
    report("undo", "warning: the result could not be checked: " + outcome.error().message);
    const std::vector<std::string> tops = search.scope().tops();
    const std::string top(history::common_top(tops.front(), tops.back()));
    return {.is_applied = is_applied, .take_back = {{.path = top, .to = planned_at, .session = session}}};
  }
  if (!is_applied) {
    // The undo may have failed because another client made one of its writes first.
    std::erase_if(outcome->take_back, [&](const UndoScope& each) { return !each.session.is(session).value_or(true); });
    return {.take_back = outcome->take_back};
  }
  return {.is_applied = true, .checked = outcome->remainder, .take_back = outcome->take_back};
}

void print_result(const UndoResult& result, const UndoSearch& search, const znodes::Arguments& arguments) {
  if (result.checked) {
    print_remainder("checked", *result.checked, search.scope());
  }
  std::string lead = "done";
  if (!result.is_applied || search.plan().is_partial || !search.check_complete() || search.surroundings().has_unseen) {
    lead = "partly done";
  } else if (!search.surroundings().left_out.empty()) {
    lead = "done, but the session's other changes stay";
  }
  if (result.take_back.empty()) {
    print_line(lead);
  }
  lead += "; to take it back: ";
  for (const UndoScope& scope : result.take_back) {
    print_line(std::exchange(lead, "and then: ") + undo_command(scope, arguments.connection));
  }
}

history::UndoSource source_of(zk::Client& client, past::HistoryReader& reader, const znodes::Arguments& arguments) {
  const auto count_children = [&client](const std::string& path) {
    const auto stat = client.exists(path);
    return stat && *stat ? std::optional((*stat)->num_children) : std::nullopt;
  };
  return {.pages = reader.pages(),
          .count_children = count_children,
          .server_path = arguments.target.chroot().empty() ? "/zookeeper" : ""};
}

}  // namespace

zk::Result<void> run_undo(zk::Client& client, const znodes::Arguments& arguments) {
  const ProgressLine progress("undo");
  past::HistoryReader reader(client);
  const zk::Result<history::UndoRequest> request = request_from(arguments, reader);
  const zk::Result<std::int64_t> now = request ? reader.zxid_of({}) : std::unexpected(request.error());
  if (!now) {
    return znodes::outcome_of(now);
  }
  UndoSearch search(source_of(client, reader, arguments), *request,
                    {.memory_bytes_max = past::HistoryReader::memory_bytes_max,
                     .changes_max = past::HistoryReader::examined_changes_max});
  znodes::OperationRunner runner(client, "undo");
  subtree::Context& context = runner.context();
  if (auto searched = reader.explained(search.run(*now)); !searched) {
    return searched;
  }
  if (auto prepared = runner.run<void>([&context](auto done) { context.prepare(std::move(done)); }); !prepared) {
    return prepared;
  }
  const UndoPlan& plan = search.plan();
  const std::size_t requests =
      subtree::Undo::count_requests(plan, context.request_bytes_max(), context.chroot_bytes(), arguments.force);
  if (!arguments.json) {
    print_plan(search, requests, arguments);
  }
  zk::Result<void> result = flush_stdout();
  const bool is_other_plan = arguments.plan && *arguments.plan != plan_id(plan);
  UndoResult done;
  if (result && is_other_plan) {
    result = zk::error(zk::Code::bad_version,
                       "the plan is no longer the one that --plan names, so nothing was written; read the new one");
  } else if (result && arguments.yes) {
    const history::Session own{.id = client.session_id()};
    subtree::Undo undo(context, plan, arguments.force);
    result = apply_plan(runner, undo, search);
    if (result || undo.has_written()) {
      done = result_of(reader, search, *now, own, result.has_value());
    }
  }
  if (arguments.json) {
    print_plan_json(search, requests, done, arguments);
  } else if ((done.is_applied || !done.take_back.empty()) && plan.counts().all() > 0) {
    print_result(done, search, arguments);
  } else if (result && !plan.obstacle.path.empty()) {
    print_line(fmt::format("nothing was changed; {}", remedy_for_conflict(search)));
  } else if (!done.is_applied && (result || is_other_plan) && plan.counts().all() > 0) {
    print_line("nothing was changed; to apply this plan: " + apply_command(search.scope(), plan, arguments));
    remind_of_login("undo", arguments.connection);
  }
  return result ? search.check_complete() : result;
}

}  // namespace quorate::cli
