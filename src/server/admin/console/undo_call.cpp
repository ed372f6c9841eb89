#include "server/admin/console/undo_call.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <ranges>
#include <utility>

#include "base/text.hpp"
#include "net/clock.hpp"
#include "server/admin/console/history_json.hpp"
#include "server/admin/console/step_writer.hpp"

namespace quorate::server {
namespace {

constexpr std::size_t undo_memory_bytes_max = 128U << 20;
constexpr std::size_t undo_rows_max = 100;
constexpr std::size_t undo_data_bytes_max = 32U << 10;
constexpr std::int64_t undo_reading_ms_max = 10'000;

void write_undo_counts(JsonWriter& json, const history::UndoPlan& plan) {
  const history::UndoPlan::Counts counts = plan.counts();
  json.field("creates", counts.creates).field("deletes", counts.deletes).field("changes", counts.changes);
}

}  // namespace

UndoCall::UndoCall(ConsoleApi& api, ApiCall call, Wanted wanted)
    : api_(api), call_(std::move(call)), wanted_(std::move(wanted)), changes_(wanted_.session) {}

bool UndoCall::make_plan(MonoTime too_late) {
  const MonoTime deadline =
      net::monotonic_now() < too_late ? after_ms(net::monotonic_now(), undo_reading_ms_max) : too_late;
  wire::ChangesRequest request{.path = wanted_.path,
                               .query = {.recursive = true, .with_data = true, .from = zk::Position{wanted_.to + 1}}};
  for (bool has_more = true; has_more;) {
    if (net::monotonic_now() >= deadline || changes_.bytes() > undo_memory_bytes_max) {
      call_.fail(413, "TooLarge", "This undo takes too long or too much memory for the console. Use quorate undo.");
      return false;
    }
    std::optional<zk::ChangePage> page = await_changes(api_, call_, request);
    if (!page) {
      return false;
    }
    if (page->state == zk::ChangePage::State::not_kept) {
      call_.fail(410, "HistoryGap",
                 "This server lacks some of the changes since then. Try another server, or a backup.");
      return false;
    }
    for (zk::Change& change : page->changes) {
      changes_.add(std::move(change));
    }
    if (page->is_incomplete || changes_.lacks_authors()) {
      call_.fail(403, "NoAuth", "Some changes since then are hidden from you by an ACL, or by history.exclude.");
      return false;
    }
    request.query.from = page->next;
    has_more = page->state == zk::ChangePage::State::more;
  }
  plan_ = history::plan_undo(changes_);
  if (!plan_.hidden_acl.empty()) {
    call_.fail(403, "NoAuth", fmt::format("Restoring the ACL of {} needs the admin permission.", plan_.hidden_acl));
  }
  return plan_.hidden_acl.empty();
}

std::vector<history::UndoStep> UndoCall::steps(bool with_counters) const {
  return history::undo_steps(
      plan_, {.request_bytes_max = api_.router().config().frame_bytes_max, .with_counters = with_counters});
}

void UndoCall::show_plan(MonoTime too_late) {
  if (!make_plan(too_late)) {
    return;
  }
  JsonWriter json;
  json.field("plan", hex_id(static_cast<std::int64_t>(plan_.fingerprint())));
  write_undo_counts(json, plan_);
  json.field("requests", steps(true).size());
  json.key("actions").begin_array();
  std::size_t rows = 0;
  for (const std::vector<history::UndoAction>* actions : {&plan_.removals, &plan_.writes}) {
    for (const history::UndoAction& action : *actions) {
      if (action.is_shown() && rows++ < undo_rows_max) {
        json.begin_object();
        json.field("action", action.verb()).field("path", action.path);
        write_image(json, "before", action.present, undo_data_bytes_max);
        write_image(json, "after", action.target, undo_data_bytes_max);
        json.end();
      }
    }
  }
  json.end();
  json.field("left_alone_total", plan_.left_alone.size()).key("left_alone").begin_array();
  for (const history::UndoNote& note : plan_.left_alone | std::views::take(undo_rows_max)) {
    json.begin_object();
    json.field("path", note.path).field("reason", note.reason).end();
  }
  json.end();
  json.field("conflicts_total", plan_.conflicts.size()).key("conflicts").begin_array();
  for (const std::string_view path : plan_.conflicts | std::views::take(undo_rows_max)) {
    json.value(path);
  }
  json.end();
  call_.reply(json);
}

void UndoCall::apply(MonoTime too_late, std::uint64_t fingerprint) {
  LocalSession session(api_.router().loop());
  bool is_done = false;
  bool has_counters = true;
  // The new session has been through the log, so this server has all that was acknowledged before.
  if (net::monotonic_now() >= too_late || !session.open(call_.caller())) {
    call_.fail(503, "Unavailable",
               "This server takes no changes now: it has no quorum, is degraded, or is at a limit.");
  } else if (make_plan(too_late)) {
    std::vector<history::UndoStep> requests = steps(true);
    if (plan_.fingerprint() != fingerprint) {
      call_.fail(409, "PlanChanged", "The znodes have changed since the plan was made. Review the new plan.");
    } else if (!plan_.conflicts.empty()) {
      call_.fail(409, "Conflict", fmt::format("Another session has changed {} since.", plan_.conflicts.front()));
    } else {
      has_counters = !history::raises_counters(requests) || can_raise_counters(session);
      is_done = write_steps(session, call_, has_counters ? requests : steps(false),
                            {.frame_bytes_max = api_.router().config().frame_bytes_max,
                             .unconfirmed = "The undo was not confirmed. Plan it again to see what is left.",
                             .partly_done = " A part of the undo is done. Plan it again for the rest."});
    }
  }
  api_.audit(call_.caller(), "undo", is_done, wanted_.path);
  if (is_done) {
    JsonWriter json;
    write_undo_counts(json, plan_);
    call_.reply(json.field("counters_restored", has_counters));
  }
}

}  // namespace quorate::server
