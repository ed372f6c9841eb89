#include "zookeeper/http_api/reads/undo_planner.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <ranges>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/history/entry_reader.hpp"
#include "zookeeper/http_api/reads/history_json.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/subtree/undo.hpp"

namespace quorate::http_api {
namespace {

constexpr std::size_t undo_memory_bytes_max = 128U << 20;
constexpr std::size_t undo_examined_changes_max = 500'000;
constexpr std::size_t undo_rows_max = 100;
constexpr std::size_t undo_data_bytes_max = 32U << 10;
constexpr std::int64_t undo_reading_ms_max = 10'000;

// Waits for `task`, which does not run if the tree is incomplete.
void run_on_loop(ReadGate& gate, const std::function<void(MainLoop&)>& task) {
  (void)gate.host().wait([&](const std::shared_ptr<void>& pending) {
    gate.enter(ReadLevel::session, [task, pending](const ReadGate::Entry& entry) {
      if (entry) {
        task(**entry);
      }
    });
  });
}

auto first_rows(const auto& all) {
  return all | std::views::take(undo_rows_max);
}

void write_undo_counts(JsonWriter& json, const history::UndoPlan& plan) {
  const history::UndoPlan::Counts counts = plan.counts();
  json.field("creates", counts.creates).field("deletes", counts.deletes).field("changes", counts.changes);
}

// Each note has a path and a reason.
void write_path_notes(JsonWriter& json, const auto& notes) {
  json.begin_array();
  for (const auto& note : first_rows(notes)) {
    json.begin_object();
    json.field("path", note.path).field("reason", note.reason).end();
  }
  json.end();
}

void write_left_out(JsonWriter& json, const history::UndoSearch& search) {
  const history::Surroundings& around = search.surroundings();
  write_path_notes(json.field("left_out_total", around.left_out.size()).key("left_out"), around.left_out);
  json.key("cut_actions").begin_array();
  for (const history::Surroundings::Whole& each : first_rows(around.wholes)) {
    json.begin_object();
    json.field("summary", each.summary).field("path", each.scope.path).field("to", hex_id(each.scope.to));
    write_undo_target(json.field("action", hex_id(each.scope.through.value_or(0))).key("undo"), each.scope);
    json.end();
  }
  json.end();
  json.field("notes", first_rows(search.notes()) | std::views::transform(as_sentence));
}

}  // namespace

void write_undo_target(JsonWriter& json, const history::UndoScope& scope) {
  json.begin_object();
  json.field("path", scope.path).field("to", hex_id(scope.to)).field("through", hex_id(scope.through.value_or(0)));
  if (scope.session.is_known()) {
    json.field(scope.session.id != 0 ? "session" : "token", scope.session.text());
  }
  json.field("only", scope.only ? history::kind_word(*scope.only) : "all").end();
}

UndoPlanner::UndoPlanner(ReadGate& gate, ApiCall call, const history::UndoRequest& wanted)
    : gate_(gate),
      call_(std::move(call)),
      path_(wanted.scope.path),
      search_({.pages = [this](const std::string& path, const zk::ChangeQuery& query) { return page(path, query); },
               .count_children = [this](const std::string& path) { return count_children(path); }},
              wanted, {.memory_bytes_max = undo_memory_bytes_max, .changes_max = undo_examined_changes_max}) {}

zk::Result<zk::ChangePage> UndoPlanner::page(const std::string& path, const zk::ChangeQuery& query) {
  if (gate_.host().now() >= deadline_) {
    return zk::error(zk::Code::limit_reached, "");
  }
  zk::Result<zk::ChangePage> page =
      await_changes(gate_, call_, {.path = path, .query = query}, /*may_refuse=*/!is_applied_);
  has_failed_read_ = has_failed_read_ || !page;
  return page;
}

std::optional<std::int32_t> UndoPlanner::count_children(const std::string& path) {
  const auto count = std::make_shared<std::atomic<std::int32_t>>(-1);
  run_on_loop(gate_, [count, path, caller = call_.caller()](MainLoop& loop) {
    if (const std::optional<tree::ZnodeView> znode = loop.replica().tree().find(path);
        znode && caller.may_know(loop.replica().tree(), path)) {
      *count = znode->stat.num_children;
    }
  });
  return *count < 0 ? std::nullopt : std::optional(count->load());
}

bool UndoPlanner::make_plan(bool is_late) {
  deadline_ = after_ms(gate_.host().now(), is_late ? 0 : undo_reading_ms_max);
  const zk::Result<zk::ChangePage> end = page(path_, {.max_bytes = 0});
  zk::Result<void> planned = end ? search_.run(end->next.zxid - 1) : subtree::outcome_of(end);
  if (planned && search_.plan().counts().all() == 0 &&
      subtree::code_of(search_.check_complete()) == zk::Code::no_auth) {
    planned = search_.check_complete();
  }
  switch (subtree::code_of(planned)) {
    case zk::Code::ok:
    case zk::Code::cancelled:  // The call has been refused already.
      break;
    case zk::Code::limit_reached:
      call_.fail(413, "TooLarge", "This undo takes too long or too much memory for the console. Use quorate undo.");
      break;
    case zk::Code::history_gap:
      call_.fail(410, "HistoryGap",
                 "This server lacks some of the changes since then. Try another server, or a backup.");
      break;
    case zk::Code::no_auth:
      call_.fail(403, "NoAuth", as_sentence(planned.error().message));
      break;
    default:
      call_.fail(400, "BadArguments", as_sentence(planned.error().message));
  }
  // Any failed read has already refused the call, even if the plan did not depend on it.
  return planned && !has_failed_read_;
}

void UndoPlanner::show_plan(bool is_late) {
  if (!make_plan(is_late)) {
    return;
  }
  const history::UndoPlan& plan = search_.plan();
  const auto level = std::make_shared<std::atomic<std::uint32_t>>(0);
  run_on_loop(gate_, [level](MainLoop& loop) { *level = loop.replica().node().state().feature_level(); });
  const std::size_t requests = subtree::Undo::count_requests(plan, gate_.host().settings().request_bytes_max,
                                                             /*chroot_bytes=*/0, /*is_forced=*/false);
  JsonWriter json;
  json.field("plan", hex_id(static_cast<std::int64_t>(plan.fingerprint())));
  write_undo_counts(json, plan);
  json.field("requests", requests).field("raises_level", false).field("level", level->load());
  write_left_out(json, search_);
  json.key("actions").begin_array();
  std::size_t rows = 0;
  for (const std::vector<history::UndoAction>* actions : {&plan.removals, &plan.writes}) {
    for (const history::UndoAction& action : *actions) {
      if (action.is_shown() && rows++ < undo_rows_max) {
        json.begin_object();
        json.field("action", action.verb()).field("path", action.path);
        write_sides(json, action.present, action.target, undo_data_bytes_max);
        json.end();
      }
    }
  }
  json.end();
  write_path_notes(json.field("left_alone_total", plan.left_alone.size()).key("left_alone"), plan.left_alone);
  json.field("conflicts_total", plan.conflicts.size());
  json.field("conflicts", first_rows(plan.conflicts) | std::views::transform(&history::UndoNote::path));
  write_path_notes(json.key("conflict_reasons"), plan.conflicts);
  json.field("ancestors", first_rows(plan.ancestors));
  search_.remainder().write(json.field("scope", search_.scope().text()));
  call_.reply(json);
}

void UndoPlanner::write_outcome(JsonWriter& json) {
  write_undo_counts(json, search_.plan());
  is_applied_ = true;
  deadline_ = after_ms(gate_.host().now(), undo_reading_ms_max);
  const zk::Result<zk::ChangePage> end = page(path_, {.max_bytes = 0});
  const zk::Result<history::UndoOutcome> outcome =
      end ? search_.check(end->next.zxid - 1) : std::unexpected(end.error());
  (outcome ? outcome->remainder : search_.remainder()).write(json.field("checked", outcome.has_value()));
  json.key("take_back").begin_array();
  for (const history::UndoScope& scope : outcome ? outcome->take_back : std::vector<history::UndoScope>()) {
    write_undo_target(json, scope);
  }
  json.end();
}

}  // namespace quorate::http_api
