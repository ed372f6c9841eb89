#include <memory>
#include <optional>

#include "net/clock.hpp"
#include "server/admin/console/call_queue.hpp"
#include "server/admin/console/console_api.hpp"
#include "server/admin/console/history_call.hpp"
#include "server/admin/console/undo_call.hpp"

namespace quorate::server {
namespace {

// Reads the parameter `token`. Returns nullopt after refusing the call.
std::optional<history::Session> token_parameter(const ApiCall& call) {
  const std::optional<std::string_view> text = call.parameter("token");
  const history::Session session = history::Session::parse(text.value_or("")).value_or(history::Session());
  if (text && session.token == 0) {
    call.fail(400, "BadArguments", "The token must be one that the history has given, such as t3fa9c2d17b04e511.");
    return std::nullopt;
  }
  return session;
}

void queue_history(ConsoleApi& api, CallQueue& queue, const ApiCall& call) {
  const std::optional<std::string> path = call.path();
  const std::optional<history::Session> session = path ? token_parameter(call) : std::nullopt;
  if (!session) {
    return;
  }
  const history::Listing listing{
      .path = *path,
      .is_recursive = call.flag("recursive"),
      .session = *session,
      .author = std::string(call.parameter("author").value_or("")),
      .kind = history::parse_kind(call.flag("deletions") ? "deletes" : call.parameter("kind").value_or("")),
      .grouping = call.flag("entries") ? history::Grouping::entries : history::Grouping::deletes};
  queue.add(call, [&api, call, listing](MonoTime too_late) {
    if (net::monotonic_now() < too_late) {
      HistoryCall(api, call, listing).answer();
    } else {
      call.fail(503, "Busy", "The server is busy. Try again.");
    }
  });
}

std::optional<UndoCall::Wanted> undo_parameters(const ApiCall& call) {
  const auto given = [&call](std::string_view name) {
    return call.parameter(name) ? std::optional(call.integer(name)) : std::nullopt;
  };
  const std::optional<std::string> path = call.path();
  const std::optional<std::string> moved_to = path && call.parameter("moved_to") ? call.path("moved_to") : "";
  const std::optional<history::Session> session = path && moved_to ? token_parameter(call) : std::nullopt;
  if (!session) {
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
                .session = {.id = call.integer("session"), .token = session->token},
                .only = history::parse_kind(call.parameter("only").value_or("")),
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
