// quorate undo (H-504).

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/text.hpp"
#include "cli/connect/progress.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/history/change_text.hpp"
#include "cli/history/commands.hpp"
#include "cli/past/history_reader.hpp"
#include "cli/znodes/pipeline.hpp"
#include "history/undo_steps.hpp"

namespace quorate::cli {
namespace {

using history::UndoAction;
using history::UndoPlan;
using history::UndoStep;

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

void print_plan(const UndoPlan& plan, std::int64_t to, std::size_t requests) {
  print_some(shown_actions(plan), [](const UndoAction* action) { return action_text(*action); });
  print_some(plan.left_alone,
             [](const history::UndoNote& note) { return fmt::format("leave  {}: {}", note.path, note.reason); });
  print_some(plan.conflicts, [](std::string_view path) {
    return fmt::format("conflict {}: another session has changed it since", path);
  });
  const UndoPlan::Counts counts = plan.counts();
  if (counts.all() == 0) {
    print_line(fmt::format("nothing to undo since {}", hex_id(to)));
    return;
  }
  print_line(fmt::format("back to {}: {} to create, {} to change, {} to delete, {}", hex_id(to), counts.creates,
                         counts.changes, counts.deletes,
                         requests == 1
                             ? "in one transaction"
                             : fmt::format("in {} requests; this is not atomic, and can be run again", requests)));
  print_line("zxids, times and versions are not restored: a znode that is created again starts at version 0");
}

void print_plan_json(const UndoPlan& plan, std::int64_t to, std::size_t requests, bool is_applied) {
  const UndoPlan::Counts counts = plan.counts();
  JsonWriter json = json_line().field("to", to).field("applied", is_applied).field("requests", requests);
  json.field("creates", counts.creates).field("changes", counts.changes).field("deletes", counts.deletes);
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
  print_line(json.field("conflicts", plan.conflicts).finish());
}

// A znode of the largest size does not fit into a multi.
zk::Result<void> write_multi(zk::Client& client, const std::vector<zk::Op>& operations) {
  const zk::Op& first = operations.front();
  if (operations.size() == 1 && first.kind == zk::Op::Kind::create) {
    return znodes::outcome_of(client.create(first.path, first.data, first.options));
  }
  if (operations.size() == 1 && first.kind == zk::Op::Kind::set && !first.options.null_data) {
    return znodes::outcome_of(client.set(first.path, first.data, first.version));
  }
  return znodes::outcome_of(client.multi(operations));
}

// Tells whether the znodes that a plan changes are still those that it saw. Their versions cannot, because a znode that
// is deleted and created again starts at version 0.
class IdentityCheck {
 public:
  IdentityCheck(const UndoPlan& plan, bool is_forced) {
    for (const auto& [actions, seen] : {std::pair(&plan.removals, &removed_), std::pair(&plan.writes, &written_)}) {
      for (const UndoAction& action : *actions) {
        if (action.present != nullptr && !is_forced) {
          seen->emplace(action.path, action.present->czxid);
        }
      }
    }
  }

  // Errors: bad_version, and those of the client.
  [[nodiscard]] zk::Result<void> before(zk::Client& client, std::span<const UndoStep> steps) const {
    std::vector<Seen::value_type> checked;
    const auto add = [&checked](const Seen& seen, std::string_view path) {
      if (const auto found = seen.find(path); found != seen.end()) {
        checked.emplace_back(*found);
      }
    };
    for (const UndoStep& step : steps) {
      add(written_, step.path);
      for (const zk::Op& operation : step.operations) {
        add(operation.kind == zk::Op::Kind::remove ? removed_ : written_, operation.path);
      }
    }
    return znodes::pipeline<std::optional<zk::Stat>>(
        checked.size(), znodes::pipeline_depth,
        [&](std::size_t at, auto done) { return client.exists_async(checked[at].first, std::move(done)); },
        [&](std::size_t at, const zk::Result<std::optional<zk::Stat>>& stat) -> zk::Result<void> {
          if (stat && *stat && (*stat)->czxid != checked[at].second) {
            return zk::error(zk::Code::bad_version,
                             fmt::format("{}: it was deleted and created again", checked[at].first));
          }
          // An earlier step may have taken the permission to read it.
          return stat || stat.error().code == zk::Code::no_auth ? zk::Result<void>() : znodes::outcome_of(stat);
        });
  }

 private:
  using Seen = std::map<std::string_view, std::int64_t>;  // The czxid of each path.
  Seen removed_;
  Seen written_;
};

// A multi waits for the one before it, on which it may depend. The setACL requests in a row do not.
zk::Result<void> write_undo_steps(zk::Client& client, std::span<const UndoStep> steps, const IdentityCheck& check) {
  progress_step("writing", "requests", steps.size());
  while (!steps.empty()) {
    const auto multi = std::ranges::find_if(steps, [](const UndoStep& step) { return !step.operations.empty(); });
    const auto acls = static_cast<std::size_t>(multi - steps.begin());
    if (zk::Result<void> same = check.before(client, steps.first(std::max<std::size_t>(acls, 1))); !same) {
      return same;
    }
    zk::Result<void> written = acls == 0 ? write_multi(client, steps.front().operations)
                                         : znodes::pipeline<zk::Stat>(
                                               acls, znodes::pipeline_depth,
                                               [&](std::size_t at, auto done) {
                                                 return client.set_acl_async(steps[at].path, steps[at].acl,
                                                                             steps[at].aversion, std::move(done));
                                               },
                                               [](std::size_t, const zk::Result<zk::Stat>& result) {
                                                 progress_add();
                                                 return znodes::outcome_of(result);
                                               });
    if (!written) {
      return written;
    }
    progress_add(acls == 0 ? 1 : 0);
    steps = steps.subspan(std::max<std::size_t>(acls, 1));
  }
  return {};
}

std::string_view remedy_for(const zk::Error& error) {
  switch (error.code) {
    case zk::Code::bad_version:
    case zk::Code::node_exists:
    case zk::Code::not_empty:
      return "another client has changed it since the plan was made; run the command again for a new plan";
    case zk::Code::no_node:
      return "it or its parent has been deleted; run the command again, or undo a path further up";
    case zk::Code::invalid_acl:
      return "an ACL that keeps you from filling a znode can be restored only with a login; use --auth";
    default:
      return "run the command again to see what is left";
  }
}

zk::Result<void> apply_plan(zk::Client& client, const UndoPlan& plan, history::UndoOptions options,
                            std::vector<UndoStep> steps) {
  const zk::Result<bool> has_counters = history::raises_counters(steps) ? past::can_raise_counters(client) : true;
  if (!has_counters) {
    return znodes::outcome_of(has_counters);
  }
  if (!*has_counters) {
    options.with_counters = false;
    steps = history::undo_steps(plan, options);
    report("undo",
           "warning: sequence counters are not restored, so sequential znodes may get numbers that were used "
           "before. Run the command again when all members are up and run a release with history");
  }
  zk::Result<void> written = write_undo_steps(client, steps, IdentityCheck(plan, options.is_forced));
  if (!written) {
    written.error().message +=
        fmt::format("; {}{}", steps.size() > 1 ? "the undo may be partly done: " : "", remedy_for(written.error()));
  }
  return written;
}

}  // namespace

zk::Result<void> run_undo(zk::Client& client, const znodes::Arguments& arguments) {
  const ProgressLine progress("undo");
  past::HistoryReader reader(client, arguments.target);
  const zk::Result<std::int64_t> session = past::parse_session("--session", arguments.session.value_or("0"));
  const zk::Result<std::int64_t> to = session ? reader.find_point(arguments.to.value_or("")) : session;
  const zk::Result<std::int64_t> now = to ? reader.zxid_of({}) : to;
  if (!now) {
    return znodes::outcome_of(now);
  }
  history::NetChanges changes(arguments.session ? std::optional(*session) : std::nullopt);
  if (zk::Result<void> read = reader.read(arguments.path, {.recursive = true, .with_data = true}, *to, *now, changes);
      !read) {
    return read;
  }
  const std::string chroot = arguments.target.chroot();
  const UndoPlan plan = history::plan_undo(changes, chroot.empty() ? "/zookeeper" : "");
  if (!plan.hidden_acl.empty()) {
    return zk::error(zk::Code::no_auth,
                     fmt::format("{}: restoring its ACL needs the admin permission; use --auth", plan.hidden_acl));
  }
  const history::UndoOptions options{.request_bytes_max = arguments.target.client_options().max_request_bytes,
                                     .chroot_bytes = chroot.size(),
                                     .is_forced = arguments.force};
  std::vector<UndoStep> steps = history::undo_steps(plan, options);
  const std::size_t requests = steps.size();
  if (!arguments.json) {
    print_plan(plan, *to, requests);
  }
  zk::Result<void> result = flush_stdout();
  if (result && arguments.yes && !plan.conflicts.empty() && !arguments.force) {
    result = zk::error(zk::Code::bad_version,
                       fmt::format("{}: another session has changed it since, so nothing was written; "
                                   "--force overwrites that change",
                                   plan.conflicts.front()));
  } else if (result && arguments.yes) {
    result = apply_plan(client, plan, options, std::move(steps));
  }
  if (arguments.json) {
    print_plan_json(plan, *to, requests, result && arguments.yes);
  } else if (result && plan.counts().all() > 0) {
    print_line(arguments.yes ? fmt::format("done; to take it back: quorate undo {} --to {}", shell_word(arguments.path),
                                           hex_id(*now))
                             : "nothing was changed; run the same command with --yes to apply the plan");
  }
  return result;
}

}  // namespace quorate::cli
