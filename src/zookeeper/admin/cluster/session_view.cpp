#include "zookeeper/admin/cluster/session_view.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <functional>
#include <map>
#include <ranges>
#include <string_view>
#include <utility>

#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/hold_view.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/admin/cluster/outage_view.hpp"

namespace quorate::admin {
namespace {

using EndsByZxid = std::map<Zxid, const EndReport*, std::greater<>>;

// Every member applies the same session ends. Prefer the report of the leader that decided an expiry, because only it
// knows when the client was last heard.
EndsByZxid merge_ends(const Survey& survey) {
  EndsByZxid ends;
  for (const MemberAnswer& answer : survey.members) {
    for (const EndReport& end : answer.report.ends) {
      const EndReport*& best = ends[end.zxid];
      best = best == nullptr || end.heard_ms > best->heard_ms ? &end : best;
    }
  }
  return ends;
}

// Returns the session's latest reported connection, but only if it was to `owner`, the session's last server.
const ClientReport* client_at(const Survey& survey, SessionId session, NodeId owner) {
  const ClientReport* client = latest_client(survey, session);
  return client != nullptr && client->server == owner ? client : nullptr;
}

std::string explain_disconnect(const ClientReport& client) {
  if (client.close_reason.empty()) {
    return fmt::format("Its connection to server {} was closed by the client or the network", raw(client.server));
  }
  return fmt::format("Server {} closed its connection ({})", raw(client.server), client.close_reason);
}

void write_paths(JsonWriter& json, const std::vector<std::string>& paths, const Viewer& viewer) {
  json.key("ephemerals").begin_array();
  for (const std::string& path : paths) {
    if (viewer.sees_path(path)) {
      json.value(path);
    }
  }
  json.end();
}

std::string explain_live(const Survey& survey, const LiveSession& session, const ClientReport* client) {
  const bool is_connected = client != nullptr && client->closed_ms == 0;
  if (const std::string outage = is_connected ? "" : present_outage(survey); !outage.empty()) {
    return outage + " No session expires without a quorum, and its timeout starts again when there is one.";
  }
  if (session.is_revoked) {
    return fmt::format(
        "It {}, and cannot be resumed. It keeps its ephemeral znodes until its timeout of {} has passed.",
        session.owner == NodeId{} ? "dates from before a recovery" : "is revoked",
        duration_text(static_cast<std::uint64_t>(session.timeout_ms)));
  }
  if (client == nullptr) {
    return fmt::format("Its client was last connected to server {}, which has reported no connection for it.",
                       raw(session.owner));
  }
  if (client->closed_ms == 0) {
    return fmt::format("Its client is connected to server {}.", raw(client->server));
  }
  return fmt::format("{}. The session expires unless the client returns within its timeout of {}.",
                     explain_disconnect(*client), duration_text(static_cast<std::uint64_t>(session.timeout_ms)));
}

void write_live(JsonWriter& json, const LiveSession& session, const ClientReport* client, const Viewer& viewer) {
  const ClientReport none;
  const ClientReport& known = client != nullptr ? *client : none;
  json.field("id", hex_id(raw(session.id)));
  json.field("state", client == nullptr ? "unknown" : (client->closed_ms == 0 ? "connected" : "disconnected"));
  server_field(json, "server", session.owner);
  client_fields(json, known.address, known.identities, viewer);
  json.field("timeout_ms", session.timeout_ms);
  time_field(json, "connected_ms", known.opened_ms);
  time_field(json, "last_heard_ms", known.heard_ms);
  json.field("ephemeral_count", session.ephemeral_count);
  if (client != nullptr) {
    json.field("watch_count", client->watch_count);
    json.field("packets", client->requests);
  } else {
    json.field("watch_count", nullptr);
    json.field("packets", nullptr);
  }
}

void write_end(JsonWriter& json, const Survey& survey, const EndReport& end, const Viewer& viewer) {
  constexpr auto causes = std::to_array<std::string_view>({"closed", "expired", "operator", "unknown"});
  const bool is_closed = end.cause == SessionCause::closed;
  const ClientReport none;
  const ClientReport* client = is_closed ? nullptr : client_at(survey, end.session, end.owner);
  const ClientReport& known = client != nullptr ? *client : none;
  json.field("id", hex_id(raw(end.session)));
  json.field("state", "ended");
  server_field(json, "server", end.owner);
  client_fields(json, is_closed ? end.closer_ip : known.address, is_closed ? end.closer_identities : known.identities,
                viewer);
  json.field("timeout_ms", end.timeout_ms);
  json.field("cause", causes.at(std::min<std::size_t>(std::to_underlying(end.cause), causes.size() - 1)));
  const std::optional<ServerFault> fault = fault_behind(survey, end, client);
  json.field("reason", fault ? fault->reason : explain(end, client, viewer.sees_identities));
  json.text_or_null("fault", fault ? fault->kind : "");
  json.field("ended_ms", end.time_ms);
  json.field("zxid", hex_id(raw(end.zxid)));
  time_field(json, "last_heard_ms", client != nullptr ? client->heard_ms : end.heard_ms);
  time_field(json, "disconnected_ms", known.outlasted_session ? 0 : known.closed_ms);
  json.field("ephemeral_count", end.ephemeral_count);
  write_paths(json, end.ephemerals, viewer);
}

// A report of an earlier connection says nothing about the session's present one.
const ClientReport* present_client(const Survey& survey, const LiveSession& session) {
  const ClientReport* client = latest_client(survey, session.id);
  return client != nullptr && client->generation >= session.generation ? client : nullptr;
}

}  // namespace

std::string explain(const EndReport& end, const ClientReport* client, bool with_identities) {
  const std::string timeout = duration_text(end.timeout_ms);
  switch (end.cause) {
    case SessionCause::closed:
      return "Its client closed it.";
    case SessionCause::by_operator: {
      const std::string name = end.closer_identities.substr(0, end.closer_identities.find('\n'));
      return fmt::format("An operator{} ended it through server {}.",
                         with_identities && !name.empty() ? fmt::format(" ({})", name) : "", raw(end.ended_on));
    }
    case SessionCause::expired:
      if (end.owner == NodeId{}) {
        return fmt::format("It dated from before a recovery, and kept its ephemeral znodes for its timeout of {}.",
                           timeout);
      }
      if (client == nullptr) {
        return fmt::format(
            "No server heard from its client for its timeout of {}. It was last connected to server {}, which is "
            "unreachable or has no record of the connection.",
            timeout, raw(end.owner));
      }
      if (client->closed_ms == 0 || client->outlasted_session) {
        return fmt::format(
            "Its client was silent on server {} for its timeout of {}. The connection stayed open, so the client was "
            "probably paused or cut off from the network.",
            raw(client->server), timeout);
      }
      return fmt::format("{}, and the client did not return within its timeout of {}.", explain_disconnect(*client),
                         timeout);
  }
  return "A member with a newer release recorded the cause; ask that member.";
}

JsonWriter sessions_json(const Survey& survey, const SessionPage& page, const Viewer& viewer) {
  JsonWriter json;
  survey_fields(json, survey);
  json.field("servers", std::views::transform(survey.members, [](const MemberAnswer& answer) {
               return std::to_string(raw(answer.server));
             }));
  json.field("total", page.total);
  json.text_or_null("next", page.next ? hex_id(raw(*page.next)) : "");
  json.key("sessions").begin_array();
  for (const LiveSession& session : page.sessions) {
    json.begin_object();
    write_live(json, session, present_client(survey, session), viewer);
    json.end();
  }
  return json;
}

JsonWriter ended_sessions_json(const Survey& survey, std::size_t limit, const Viewer& viewer) {
  JsonWriter json;
  survey_fields(json, survey);
  json.key("sessions").begin_array();
  for (const auto& [zxid, end] : merge_ends(survey)) {
    if (limit-- == 0) {
      break;
    }
    json.begin_object();
    write_end(json, survey, *end, viewer);
    json.end();
  }
  return json;
}

std::optional<JsonWriter> session_json(const Survey& survey, SessionId id, const std::optional<LiveSession>& live,
                                       const Viewer& viewer) {
  JsonWriter json;
  survey_fields(json, survey);
  json.key("session").begin_object();
  for (const auto& [zxid, end] : merge_ends(survey)) {
    if (end->session == id) {  // Report the end even if this server has not applied it yet.
      write_end(json, survey, *end, viewer);
      return json;
    }
  }
  if (!live) {
    return std::nullopt;
  }
  const ClientReport* client = present_client(survey, *live);
  write_live(json, *live, client, viewer);
  json.field("reason", explain_live(survey, *live, client) + explain_holds(survey, id, viewer));
  write_paths(json, live->ephemerals, viewer);
  json.key("watches").begin_array();
  for (std::size_t i = 0; client != nullptr && i < client->watches.size(); ++i) {
    if (const WatchReport& watch = client->watches[i]; viewer.sees_path(watch.path)) {
      json.begin_object();
      json.field("path", watch.path);
      json.field("kind", watch.kind);
      json.end();
    }
  }
  return json;
}

}  // namespace quorate::admin
