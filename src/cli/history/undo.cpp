// quorate undo (H-504).

#include "subtree/undo.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <ranges>
#include <span>
#include <utility>
#include <vector>

#include "base/text.hpp"
#include "cli/connect/progress.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/history/change_text.hpp"
#include "cli/history/commands.hpp"
#include "cli/history/undo_command.hpp"
#include "cli/past/history_reader.hpp"
#include "cli/znodes/operation_runner.hpp"

namespace quorate::cli {
namespace {

using history::UndoAction;
using history::UndoPlan;
using history::UndoScope;
using history::UndoSearch;

constexpr std::size_t plan_lines_max = 50;  // Of each list. The JSON is complete.

std::string action_text(const UndoAction& action) {
  if (action.target == nullptr) {
    return fmt::format("delete {}: {}", action.path, short_value(*action.present));
  }
  std::string details =
      action.present == nullptr ? short_value(*action.target) : difference_text(*action.present, *action.target);
  if (action.present == nullptr && action.target->kind != zk::ZnodeKind::persistent) {
    append_item(details, zk::name_of(action.target->kind));
  }
  if (action.raises_counter()) {
    append_item(details, fmt::format("sequence counter {}", action.counter));
  }
  return fmt::format("{} {}: {}", action.verb(), action.path, details);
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

// It has the point as a zxid, because the same age would be another point by the time that it is run.
std::string apply_command(const UndoScope& scope, const UndoPlan& plan, const znodes::Arguments& arguments) {
  return fmt::format("{}{} --plan {} --yes", undo_command(scope, arguments.connection),
                     arguments.force ? " --force" : "", plan_id(plan));
}

void print_left_out(const UndoSearch& search, const znodes::Arguments& arguments) {
  print_some(search.left_out(),
             [](const UndoSearch::LeftOut& each) { return fmt::format("not undone {}: {}", each.path, each.reason); });
  for (const std::string& doubt : search.doubts()) {
    print_line("note: " + doubt);
  }
  print_some(search.cut_actions(), [&arguments](const UndoSearch::CutAction& each) {
    return fmt::format("to undo all of {}: {}", each.summary, undo_command(each.whole, arguments.connection));
  });
}

void print_plan(const UndoSearch& search, std::int64_t to, const subtree::Undo::Forecast& forecast,
                const znodes::Arguments& arguments) {
  const UndoPlan& plan = search.plan();
  print_some(shown_actions(plan), [](const UndoAction* action) { return action_text(*action); });
  print_some(plan.left_alone,
             [](const history::UndoNote& note) { return fmt::format("leave  {}: {}", note.path, note.reason); });
  print_some(plan.conflicts, [](std::string_view path) {
    return fmt::format("conflict {}: another session has changed it since, or a later request has", path);
  });
  print_left_out(search, arguments);
  const UndoPlan::Counts counts = plan.counts();
  if (counts.all() == 0) {
    print_line(fmt::format("nothing to undo since {}", hex_id(to)));
    return;
  }
  print_line(
      fmt::format("back to {}: {} to create, {} to change, {} to delete, {}", hex_id(to), counts.creates,
                  counts.changes, counts.deletes,
                  forecast.requests == 1
                      ? "in one transaction"
                      : fmt::format("in {} requests; this is not atomic, and can be run again", forecast.requests)));
  print_line("zxids, times and versions are not restored: a znode that is created again starts at version 0");
  if (forecast.raises_level && !arguments.yes) {
    print_line("applying it raises the cluster to feature level 6, so that it can no longer be downgraded to 0.1.0");
  }
}

void print_plan_json(const UndoSearch& search, const UndoScope& scope, std::size_t requests, bool is_applied,
                     const znodes::Arguments& arguments) {
  const UndoPlan& plan = search.plan();
  const UndoPlan::Counts counts = plan.counts();
  JsonWriter json = json_line().field("to", scope.to).field("applied", is_applied).field("requests", requests);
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
  for (const UndoSearch::LeftOut& each : search.left_out()) {
    json.value(json_line().field("path", each.path).field("reason", each.reason));
  }
  json.end();
  json.field("notes", std::vector(search.doubts().begin(), search.doubts().end()));
  print_line(json.field("conflicts", plan.conflicts).finish());
}

std::string_view remedy_for(const zk::Error& error) {
  switch (error.code) {
    case zk::Code::bad_version:
    case zk::Code::node_exists:
    case zk::Code::not_empty:
      return "another client has changed it since the plan was made; make a new plan";
    case zk::Code::no_node:
      return "it or its parent has been deleted; make a new plan, or undo a path further up";
    case zk::Code::invalid_acl:
      return "an ACL that keeps you from filling a znode can be restored only with a login; use --auth";
    case zk::Code::quota_exceeded:
      return "with --force, it deletes before it creates";
    default:
      return "make a new plan to see what is left";
  }
}

zk::Result<void> apply_plan(znodes::OperationRunner& runner, const UndoSearch& search, bool is_forced) {
  for (const UndoSearch::CutAction& cut : search.cut_actions() | std::views::take(plan_lines_max)) {
    report("undo", fmt::format("warning: this undoes only a part of {}", cut.summary));
  }
  subtree::Undo undo(runner.context(), search.plan(), is_forced);
  zk::Result<void> written = runner.run_to_end(undo);
  const subtree::Cause cause = runner.context().cause();
  if (!written && cause != subtree::Cause::conflict && cause != subtree::Cause::too_large) {
    written.error().message +=
        fmt::format("; {}{}", undo.has_written() ? "the undo may be partly done: " : "", remedy_for(written.error()));
  }
  return written;
}

zk::Result<UndoScope> scope_from(const znodes::Arguments& arguments, past::HistoryReader& reader) {
  UndoScope scope{.path = arguments.path};
  if (arguments.session) {
    const zk::Result<std::int64_t> session = past::parse_session("--session", *arguments.session);
    if (!session) {
      return std::unexpected(session.error());
    }
    scope.session = *session;
  }
  if (arguments.action) {
    const std::string_view text = *arguments.action;
    scope.action =
        text.starts_with("0x") ? parse_number<std::int64_t>(text.substr(2), 16) : parse_number<std::int64_t>(text);
    if (scope.action.value_or(0) <= 0) {
      return zk::error(zk::Code::bad_arguments, "--action takes a zxid, such as 0x2f1");
    }
  }
  const zk::Result<std::int64_t> to = reader.find_point(arguments.to.value_or(""));
  scope.to = to.value_or(0);
  return to ? zk::Result<UndoScope>(scope) : std::unexpected(to.error());
}

// The narrowest scope that takes back the undo that this session has just made after `before`. That of an action is
// the only one that needs no admin permission and leaves other clients' changes alone.
UndoScope scope_of_own_writes(zk::Client& client, past::HistoryReader& reader, const UndoScope& scope,
                              const UndoPlan& plan, std::int64_t before) {
  const UndoAction& first = *shown_actions(plan).front();
  const zk::Result<zk::ChangePage> page = reader.page(std::string(first.path), {.from = zk::Position{before + 1}});
  UndoScope own{.path = scope.path, .to = before};
  if (!page || page->changes.empty()) {
    return own;
  }
  history::ActionFinder finder(reader.pages(), past::HistoryReader::examined_changes_max);
  const auto action = finder.find(std::string(first.path), page->changes.front().position.zxid);
  const auto is_own = [&](const history::Transaction& each) { return each.is_attributed; };
  const auto own_transactions = static_cast<std::size_t>(std::ranges::count_if(finder.burst().transactions, is_own));
  if (action && action->changes >= plan.counts().all() && own_transactions <= action->transactions.size()) {
    return history::scope_of(*action);
  }
  own.session = page->changes.front().author ? std::optional(client.session_id()) : std::nullopt;
  return own;
}

}  // namespace

zk::Result<void> run_undo(zk::Client& client, const znodes::Arguments& arguments) {
  const ProgressLine progress("undo");
  past::HistoryReader reader(client);
  const zk::Result<UndoScope> scope = scope_from(arguments, reader);
  const zk::Result<std::int64_t> now = scope ? reader.zxid_of({}) : std::unexpected(scope.error());
  if (!now) {
    return znodes::outcome_of(now);
  }
  UndoSearch search(reader.pages(), *scope, arguments.target.chroot().empty() ? "/zookeeper" : "",
                    {.memory_bytes_max = past::HistoryReader::memory_bytes_max,
                     .changes_max = past::HistoryReader::examined_changes_max});
  znodes::OperationRunner runner(client, "undo");
  subtree::Context& context = runner.context();
  zk::Result<void> result = reader.explained(search.run(*now));
  result = result ? runner.run<void>([&context](auto done) { context.prepare(std::move(done)); }) : result;
  if (!result) {
    return result;
  }
  const UndoPlan& plan = search.plan();
  const auto forecast = subtree::Undo::forecast(plan, context.facts(), context.chroot_bytes(), arguments.force);
  if (!arguments.json) {
    print_plan(search, scope->to, forecast, arguments);
  }
  result = flush_stdout();
  const bool is_other_plan = arguments.plan && *arguments.plan != plan_id(plan);
  if (result && is_other_plan) {
    result = zk::error(zk::Code::bad_version,
                       "the plan is no longer the one that --plan names, so nothing was written; read the new one");
  } else if (result && arguments.yes) {
    result = apply_plan(runner, search, arguments.force);
  }
  if (arguments.json) {
    print_plan_json(search, *scope, forecast.requests, result && arguments.yes, arguments);
  } else if (result && arguments.yes && plan.counts().all() > 0) {
    print_line("done; to take it back: " +
               undo_command(scope_of_own_writes(client, reader, *scope, plan, *now), arguments.connection));
  } else if (result && !plan.conflicts.empty() && !arguments.force) {
    print_line("nothing was changed; undo the later changes first, or make the plan with --force to overwrite them");
  } else if ((result || is_other_plan) && plan.counts().all() > 0) {
    print_line("nothing was changed; to apply this plan: " + apply_command(*scope, plan, arguments));
    remind_of_login("undo", arguments.connection);
  }
  return result;
}

}  // namespace quorate::cli
