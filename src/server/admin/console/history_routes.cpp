#include <cstddef>
#include <memory>
#include <utility>

#include "base/text.hpp"
#include "history/runs.hpp"
#include "net/clock.hpp"
#include "server/admin/console/call_queue.hpp"
#include "server/admin/console/console_api.hpp"
#include "server/admin/console/history_json.hpp"
#include "server/admin/console/undo_call.hpp"

namespace quorate::server {
namespace {

using PageState = zk::ChangePage::State;

struct HistoryListing {
  wire::ChangesRequest request;
  bool only_deletions = false;
  std::size_t rows_max = 0;
};

void write_run(JsonWriter& json, const history::Run& run, std::size_t data_bytes_max) {
  json.begin_object();
  write_change(json, run.newest, data_bytes_max);
  json.field("who", history::author_text(run.newest)).field("count", run.count);
  json.field("top", run.top).field("top_deleted", run.is_top_deleted);
  json.field("first_zxid", hex_id(run.first.zxid)).field("undo_to", hex_id(run.first.zxid - 1));
  json.end();
}

// If time runs out before the first change of a run (a group of related changes) is read, the run is left out, because
// undoing it would restore only a part.
void list_history(ConsoleApi& api, const ApiCall& call, HistoryListing listing) {
  constexpr std::int64_t reading_ms_max = 5000;
  constexpr std::size_t data_bytes_max = 16U << 20;  // The total for all rows.
  const MonoTime deadline = after_ms(net::monotonic_now(), reading_ms_max);
  history::RunGrouper grouper;
  JsonWriter json(JsonStyle::compact);
  json.key("rows").begin_array();
  std::size_t rows = 0;
  std::size_t gaps = 0;
  bool is_incomplete = false;
  bool has_more = true;
  while (has_more && rows < listing.rows_max && net::monotonic_now() < deadline) {
    std::optional<zk::ChangePage> page = await_changes(api, call, listing.request);
    if (!page) {
      return;
    }
    for (zk::Change& change : page->changes) {
      grouper.add(std::move(change));
    }
    if (page->state != PageState::more) {
      grouper.close_all();
    }
    has_more = page->state == PageState::more || (page->state == PageState::not_kept && page->next.zxid > 0);
    gaps += has_more && page->state == PageState::not_kept ? 1U : 0U;
    is_incomplete = is_incomplete || page->is_incomplete;
    listing.request.query.from = page->next;
    while (const std::optional<history::Run> run = grouper.take()) {
      if ((!listing.only_deletions || !run->newest.after) && rows++ < listing.rows_max) {
        write_run(json, *run, data_bytes_max / 2 / listing.rows_max);
      }
    }
  }
  json.end();
  call.reply(
      json.field("more", has_more || rows > listing.rows_max).field("gaps", gaps).field("incomplete", is_incomplete));
}

void queue_history(ConsoleApi& api, CallQueue& queue, const ApiCall& call) {
  if (const std::optional<std::string> path = call.path()) {
    const HistoryListing listing{
        .request = {.path = *path,
                    .query = {.recursive = call.flag("recursive"), .backwards = true, .with_data = true}},
        .only_deletions = call.flag("deletions"),
        .rows_max = static_cast<std::size_t>(call.integer("limit"))};
    queue.add(call, [&api, call, listing](MonoTime too_late) {
      if (net::monotonic_now() < too_late) {
        list_history(api, call, listing);
      } else {
        call.fail(503, "Busy", "The server is busy. Try again.");
      }
    });
  }
}

std::optional<UndoCall::Wanted> undo_parameters(const ApiCall& call) {
  const auto given = [&call](std::string_view name) {
    return call.parameter(name) ? std::optional(call.integer(name)) : std::nullopt;
  };
  const std::optional<std::string> path = call.path();
  const std::optional<std::string> moved_to = path && call.parameter("moved_to") ? call.path("moved_to") : "";
  if (!path || !moved_to) {
    return std::nullopt;
  }
  if (given("session") == 0) {
    call.fail(400, "BadArguments", "No session has the id 0. Leave out session to undo the changes of all sessions.");
    return std::nullopt;
  }
  return UndoCall::Wanted{
      .scope = {.path = *path,
                .to = call.integer("to"),
                .through = given("through"),
                .session = given("session"),
                .only = history::parse_only(call.parameter("only").value_or("")),
                .moved_to = *moved_to},
      .action = given("action"),
      .on_conflict = call.flag("skip_conflicts") ? history::OnConflict::skip : history::OnConflict::stop};
}

}  // namespace

void add_history_routes(ConsoleApi& api) {
  const auto reads = std::make_shared<CallQueue>("console-history");
  const auto undos = std::make_shared<CallQueue>("console-undo");
  api.add("history", [&api, reads](const ApiCall& call) { queue_history(api, *reads, call); });
  api.add("undo/plan", [&api, reads](const ApiCall& call) {
    if (const std::optional<UndoCall::Wanted> wanted = undo_parameters(call)) {
      reads->add(call, [&api, call, wanted](MonoTime too_late) { UndoCall(api, call, *wanted).show_plan(too_late); });
    }
  });
  api.add("undo", [&api, undos](const ApiCall& call) {
    if (const std::optional<UndoCall::Wanted> wanted = undo_parameters(call)) {
      undos->add(call, [&api, call, wanted](MonoTime too_late) {
        UndoCall(api, call, *wanted).apply(too_late, static_cast<std::uint64_t>(call.integer("plan")));
      });
    }
  });
}

}  // namespace quorate::server
