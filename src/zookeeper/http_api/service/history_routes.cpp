#include <functional>
#include <memory>
#include <optional>

#include "zookeeper/http_api/reads/history_call.hpp"
#include "zookeeper/http_api/service/service.hpp"
#include "zookeeper/http_api/sessions/undo_call.hpp"

namespace quorate::http_api {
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

void read_in_turn(Host& host, CallTurns& turns, const ApiCall& call, const std::function<void(bool is_late)>& read) {
  turns.add(call, [&host, read](const CallTurns::Turn& turn, bool is_late) {
    host.execute(Host::Work::history, [read, turn, is_late] { read(is_late); });
  });
}

void queue_history(ReadGate& gate, CallTurns& turns, const ApiCall& call) {
  const std::optional<history::Session> session = token_parameter(call);
  if (!session) {
    return;
  }
  const history::Listing listing{
      .path = call.text("path"),
      .is_recursive = call.flag("recursive"),
      .session = *session,
      .author = call.text("author"),
      .kind = history::parse_kind(call.flag("deletions") ? "deletes" : call.parameter("kind").value_or("")),
      .grouping = call.flag("entries") ? history::Grouping::entries : history::Grouping::deletes};
  read_in_turn(gate.host(), turns, call, [&gate, call, listing](bool is_late) {
    if (!is_late) {
      HistoryCall(gate, call, listing).answer();
    } else {
      call.fail(503, "Busy", "The server is busy. Try again.");
    }
  });
}

std::optional<history::UndoRequest> undo_parameters(const ApiCall& call) {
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
  return history::UndoRequest{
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

void add_history_routes(Handlers& routes, ReadGate& gate, Gateway& gateway) {
  const auto reads = std::make_shared<CallTurns>(gate.host());
  const auto undos = std::make_shared<CallTurns>(gate.host());
  routes.emplace("history", [&gate, reads](const ApiCall& call) { queue_history(gate, *reads, call); });
  routes.emplace("undo/plan", [&gate, reads](const ApiCall& call) {
    if (const std::optional<history::UndoRequest> wanted = undo_parameters(call)) {
      read_in_turn(gate.host(), *reads, call,
                   [&gate, call, wanted](bool is_late) { UndoPlanner(gate, call, *wanted).show_plan(is_late); });
    }
  });
  routes.emplace("undo", [&gate, &gateway, undos](const ApiCall& call) {
    if (const std::optional<history::UndoRequest> wanted = undo_parameters(call)) {
      gateway.submit(std::make_shared<UndoCall>(gate, call, *wanted), *undos);
    }
  });
}

}  // namespace quorate::http_api
