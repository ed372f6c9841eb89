#include "zookeeper/http_api/cluster/cluster_routes.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <fmt/format.h>
#include <optional>
#include <string>
#include <utility>

#include "replicated_log/formats/feature_level.hpp"
#include "replicated_log/node/state/clock_keeper.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/cluster_view.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/admin/cluster/load_history.hpp"
#include "zookeeper/admin/cluster/session_view.hpp"
#include "zookeeper/admin/cluster/traffic_view.hpp"
#include "zookeeper/admin/status.hpp"
#include "zookeeper/replica/front/caps/cap_table.hpp"
#include "zookeeper/replica/front/connections/traffic_sample.hpp"

namespace quorate::http_api {

namespace {

static_assert(load_seconds_max == admin::LoadHistory::seconds_max &&
              leader_changes_max == admin::LeaderHistory::changes_max && session_rows_max == admin::report_rows_max);

// The most sessions examined for one page of a listing. That takes about a millisecond.
constexpr std::size_t session_looks_max = 5000;
// Looking up every ancestor takes quadratic time, so longer paths are shown to the super user only.
constexpr std::size_t checked_path_bytes_max = 4096;
constexpr std::ptrdiff_t checked_path_depth_max = 32;
constexpr std::int64_t commit_ms_max = 10'000;
constexpr std::int64_t transfer_timeouts_max = 4;

// An operator is a login that may write /zookeeper/config, as for `quorate members transfer`. By default, only the
// super user may.
bool is_operator(const Caller& caller, const tree::Tree& tree) {
  const auto members = tree.find(tree::members_path);
  return caller.identity && members && caller.may(tree, tree::members_path, members->acl, tree::permission::write);
}

// Whether the caller could have found the path by listing from the root. A deleted ancestor counts as unreadable,
// because its ACL is unknown. A grant is needed only for the path itself.
bool could_list(const Caller& caller, const tree::Tree& tree, std::string_view path) {
  if (path.size() > checked_path_bytes_max || std::ranges::count(path, '/') > checked_path_depth_max) {
    return false;
  }
  for (std::size_t slash = 0; slash != std::string_view::npos; slash = path.find('/', slash + 1)) {
    const auto ancestor = tree.find(path.substr(0, std::max<std::size_t>(slash, 1)));
    if (!ancestor || !caller.may(tree, path, ancestor->acl, tree::permission::read)) {
      return false;
    }
  }
  return true;
}

// Turns a finished survey of the cluster into the call's answer. It runs on the main loop.
using SurveyWriter = std::function<void(const admin::Survey&, const admin::Viewer&)>;
void with_survey(ClusterLoop& loop, const ApiCall& call, const admin::Inquiry& inquiry, SurveyWriter write) {
  loop.cluster.survey(inquiry, [&replica = loop.replica, call, then = std::move(write)](const admin::Survey& survey) {
    const Caller& caller = call.caller();
    then(survey, {.sees_identities = is_operator(caller, replica.tree()), .sees_path = [&](std::string_view path) {
                    return caller.is_super() || could_list(caller, replica.tree(), path);
                  }});
  });
}

NodeId server_parameter(const ApiCall& call) {
  return node_id(static_cast<std::uint64_t>(call.integer("server")));
}

void get_cluster(ClusterLoop& loop, const ApiCall& call) {
  with_survey(
      loop, call, {.wants_member = true, .load_seconds = call.count("seconds")},
      [call](const admin::Survey& survey, const admin::Viewer&) { call.reply(admin::cluster_json(survey).finish()); });
}

void get_leader_changes(ClusterLoop& loop, const ApiCall& call) {
  with_survey(loop, call, {.wants_member = true, .wants_details = true},
              [call](const admin::Survey& survey, const admin::Viewer&) {
                call.reply(admin::leader_changes_json(survey, call.count("limit")).finish());
              });
}

admin::TrafficOrder order_parameter(const ApiCall& call) {
  constexpr auto names = std::to_array<std::string_view>({"requests", "bytes", "sessions", "cost"});
  return static_cast<admin::TrafficOrder>(std::ranges::find(names, call.parameter("sort").value_or("requests")) -
                                          names.begin());
}

// Writes the active rate caps, or null if the caller may not read /zookeeper/config.
void write_caps(JsonWriter& json, const Caller& caller, const tree::Tree& tree) {
  const auto members = tree.find(tree::members_path);
  if (!members || !caller.may(tree, tree::members_path, members->acl, tree::permission::read)) {
    json.field("caps", nullptr);
    return;
  }
  const auto rate = [](std::uint64_t number) { return number > 0 ? std::optional(number) : std::nullopt; };
  replica::CapTable table(tree);
  table.load();
  json.key("caps").begin_array();
  for (const replica::CapTable::Entry& entry : table.caps()) {
    const replica::Cap& cap = entry.cap;
    json.begin_object();
    json.field("scope", replica::cap_scope_names.at(std::to_underlying(cap.scope))).field("target", cap.target);
    json.field("requests", rate(cap.rates.requests)).field("bytes", rate(cap.rates.bytes));
    json.field("sessions", rate(cap.rates.sessions)).end();
  }
  json.end();
}

void get_traffic(ClusterLoop& loop, const ApiCall& call) {
  const admin::TrafficOrder order = order_parameter(call);
  with_survey(loop, call, {.wants_traffic = true, .path_depth = call.count("depth"), .traffic_order = order},
              [call, order, &replica = loop.replica](const admin::Survey& survey, const admin::Viewer& viewer) {
                JsonWriter json =
                    admin::traffic_json(survey, replica::TrafficSample::window_ms, call.count("limit"), order, viewer);
                write_caps(json, call.caller(), replica.tree());
                call.reply(json);
              });
}

void get_ended_sessions(ClusterLoop& loop, const ApiCall& call) {
  const std::size_t limit = call.count("limit");
  with_survey(loop, call, {.ended = limit, .with_closed = call.flag("closed")},
              [call, limit](const admin::Survey& survey, const admin::Viewer& viewer) {
                call.reply(admin::ended_sessions_json(survey, limit, viewer).finish());
              });
}

admin::LiveSession live_session(const tree::Tree& tree, const tree::Session& session) {
  return {.id = session.id,
          .owner = session.owner,
          .generation = session.generation,
          .timeout_ms = session.expiry_ms(),
          .ephemeral_count = tree.ephemeral_count(session.id),
          .is_revoked = session.is_revoked()};
}

admin::SessionPage session_page(const tree::Tree& tree, std::optional<SessionId> after, std::optional<NodeId> server,
                                std::size_t limit) {
  const tree::SessionTable& table = tree.sessions();
  admin::SessionPage page{.total = table.size()};
  const tree::Session* session = after ? table.find_after(*after) : table.find_first();
  for (std::size_t looks = 0; session != nullptr; ++looks, session = table.find_after(session->id)) {
    const bool matches = !server || session->owner == *server;
    if (looks == session_looks_max || (matches && page.sessions.size() == limit)) {
      page.next = after;
      break;
    }
    if (matches) {
      page.sessions.push_back(live_session(tree, *session));
    }
    after = session->id;
  }
  return page;
}

void get_sessions(ClusterLoop& loop, const ApiCall& call) {
  const auto after = call.parameter("after") ? std::optional(SessionId{call.integer("after")}) : std::nullopt;
  const auto server = call.parameter("server") ? std::optional(server_parameter(call)) : std::nullopt;
  admin::SessionPage found = session_page(loop.replica.tree(), after, server, call.count("limit"));
  admin::Inquiry inquiry{.sessions = std::vector<SessionId>(found.sessions.size())};
  std::ranges::transform(found.sessions, inquiry.sessions.begin(), &admin::LiveSession::id);
  with_survey(loop, call, inquiry,
              [call, page = std::move(found)](const admin::Survey& survey, const admin::Viewer& viewer) {
                call.reply(admin::sessions_json(survey, page, viewer).finish());
              });
}

void describe_session(const ApiCall& call, const tree::Tree& tree, SessionId id, const admin::Survey& survey,
                      const admin::Viewer& viewer) {
  std::optional<admin::LiveSession> live;
  if (const tree::Session* session = tree.sessions().find(id)) {
    admin::LiveSession& found = live.emplace(live_session(tree, *session));
    tree.for_each_ephemeral(
        id, [&found, budget = admin::GatherBudget(admin::report_rows_max)](std::string_view path) mutable {
          if (budget.spend(path.size())) {
            found.ephemerals.emplace_back(path);
          }
          return !budget.is_spent();
        });
    std::ranges::sort(found.ephemerals);
  }
  if (std::optional<JsonWriter> json = admin::session_json(survey, id, live, viewer)) {
    call.reply(*json);
  } else {
    call.fail(404, "NoSession",
              fmt::format("Session {} does not exist, and no reachable member remembers its end.", hex_id(raw(id))));
  }
}

void get_session(ClusterLoop& loop, const ApiCall& call) {
  const SessionId id{call.integer("id")};
  with_survey(loop, call, {.sessions = {id}, .wants_details = true},
              [call, id, &replica = loop.replica](const admin::Survey& survey, const admin::Viewer& viewer) {
                describe_session(call, replica.tree(), id, survey, viewer);
              });
}

// An operator's change in progress. Its outcome is sent as the answer and written to the audit log.
struct OperatorChange {
  Host& host;
  ApiCall call;
  std::string operation;

  void fail(int status, std::string_view code, std::string_view message) const {
    host.audit(call.caller(), operation, false, "");
    call.fail(status, code, message);
  }
  void succeed(JsonWriter& json) const {
    host.audit(call.caller(), operation, true, "");
    call.reply(json);
  }
  // Returns false after refusing the call.
  [[nodiscard]] bool may_begin(const ClusterLoop& loop) const {
    if (!is_operator(call.caller(), loop.replica.tree())) {
      fail(403, "NoAuth", "This needs the super user, or another login that may write /zookeeper/config.");
      return false;
    }
    if (!loop.cluster.has_room()) {
      fail(503, "Busy", "Too many requests are in progress. Try again.");
      return false;
    }
    return true;
  }
};

void end_session(Host& host, ClusterLoop& loop, const ApiCall& call) {
  const SessionId id{call.integer("id")};
  const OperatorChange change{.host = host, .call = call, .operation = "endSession:" + hex_id(raw(id))};
  if (!change.may_begin(loop)) {
    return;
  }
  replica::Replica& replica = loop.replica;
  const tree::Session* session = replica.tree().sessions().find(id);
  if (session == nullptr) {
    change.fail(404, "NoSession", fmt::format("Session {} does not exist.", hex_id(raw(id))));
    return;
  }
  // Without a leader the proposal would wait, and end the session at some surprising later time.
  if (replica.core().leader() == NodeId{} || !replica.close_for_operator(id, change.call.caller().credentials())) {
    change.fail(503, "Unavailable", "This server has no leader, or is refusing writes. The session was not ended.");
    return;
  }
  loop.cluster.await([&replica, change, id, generation = session->generation,
                      deadline = after_ms(change.host.now(), commit_ms_max)]() mutable {
    const tree::Session* present = replica.tree().sessions().find(id);
    if (present == nullptr) {
      change.succeed(JsonWriter().field("id", hex_id(raw(id))));
      return true;
    }
    if (change.host.now() >= deadline) {
      change.fail(unknown_outcome_status, "Timeout",
                  "The cluster has not committed the request in time. The session may still end.");
      return true;
    }
    // If the client has reconnected meanwhile, the proposal names an old generation and has no effect, so propose
    // again.
    if (present->generation != generation && replica.close_for_operator(id, change.call.caller().credentials())) {
      generation = present->generation;
    }
    return false;
  });
}

// Returns why the leader has not begun the transfer, or "" if it has.
std::string transfer_refusal(const admin::Survey& survey, NodeId leader) {
  const auto answer = std::ranges::find(survey.members, leader, &admin::MemberAnswer::server);
  if (answer == survey.members.end() || answer->report.transfer_refusal.empty()) {
    return {};
  }
  const std::string& why = answer->report.transfer_refusal;
  return fmt::format("The leader refused: {}.", why.substr(0, why.find(" (R-")));
}

void transfer_leadership(Host& host, ClusterLoop& loop, const ApiCall& call) {
  const NodeId successor = server_parameter(call);
  const OperatorChange change{
      .host = host, .call = call, .operation = fmt::format("transferLeadership:{}", raw(successor))};
  if (!change.may_begin(loop)) {
    return;
  }
  const raft::Core& core = loop.replica.core();
  if (!raft::is_voter(core.configuration(), successor)) {
    change.fail(409, "NotVoter", fmt::format("Server {} is not a voter of this cluster.", raw(successor)));
    return;
  }
  if (core.leader() == NodeId{}) {
    change.fail(503, "Unavailable", "There is no leader that could hand over.");
    return;
  }
  const MonoTime deadline =
      after_ms(change.host.now(), Surveyor::answer_ms_max + (transfer_timeouts_max * loop.election_ms));
  const auto is_over = [&core, change, successor, deadline] {
    if (core.leader() == successor) {
      change.succeed(JsonWriter().field("leader", std::to_string(raw(successor))));
      return true;
    }
    const bool is_late = change.host.now() >= deadline;
    if (is_late) {
      change.fail(unknown_outcome_status, "Timeout",
                  fmt::format("Server {} did not take over in time.", raw(successor)));
    }
    return is_late;
  };
  loop.cluster.survey({.transfer_to = successor, .transfer_term = core.term()},
                      [&cluster = loop.cluster, change, is_over, leader = core.leader()](const admin::Survey& survey) {
                        const std::string refusal = transfer_refusal(survey, leader);
                        if (refusal.empty()) {
                          cluster.await(is_over);
                        } else {
                          change.fail(409, "Refused", refusal);
                        }
                      });
}

// `error_ms` is how far the cluster's time was ahead. It is 0 if there was nothing to correct.
void answer_correction(const replica::Replica& replica, const OperatorChange& change, std::int64_t error_ms) {
  const tree::TimeCorrections& corrections = replica.tree().corrections();
  JsonWriter json;
  json.field("moved_ms", -error_ms).field("time_ms", raw(replica.node().clock().cluster_time()));
  json.field("feature_level", replica.node().state().feature_level());
  json.field("since_ms", error_ms == 0
                             ? std::nullopt
                             : std::optional(corrections.cluster_time_of(raw(corrections.all().back().since))));
  change.succeed(json);
}

// Returns how far the cluster's time is ahead of the voters' clocks. If no correction is needed or possible, it answers
// the call and returns nullopt.
std::optional<std::int64_t> error_to_correct(const replica::Replica& replica, const OperatorChange& change) {
  const std::optional<std::int64_t> error_ms = replica.node().clock().error_ms();
  // Without a leader the proposal would wait, and its time would be stale.
  if (replica.core().leader() == NodeId{} || !replica.node().is_serving()) {
    change.fail(503, "Unavailable", "This server has no leader. The time was not changed.");
  } else if (!error_ms) {
    change.fail(409, "Refused", "No majority of the voters' clocks agrees on the time. Synchronize the clocks first.");
  } else if (*error_ms == 0) {
    answer_correction(replica, change, 0);
  } else if (replica.tree().corrections().all().size() == tree::TimeCorrections::count_max) {
    change.fail(409, "Refused",
                fmt::format("The time cannot be corrected more than {} times.", tree::TimeCorrections::count_max));
  } else {
    return error_ms;
  }
  return std::nullopt;
}

void propose_correction(replica::Replica& replica, Surveyor& cluster, const OperatorChange& change, WallTime since) {
  const std::optional<std::int64_t> error_ms = error_to_correct(replica, change);
  if (!error_ms) {
    return;
  }
  if (!replica.correct_time(*replica.node().clock().agreed_time(), since)) {
    const std::string obstacle = replica.level_obstacle_for(wire::CommandKind::correct_time);
    change.fail(409, "Refused",
                obstacle.empty() ? "This server is refusing writes. The time was not changed."
                                 : "The time was not changed: " + formats::level_refusal(obstacle) + ".");
    return;
  }
  cluster.await([&replica, change, error = *error_ms, before = replica.tree().corrections().all().size(),
                 deadline = after_ms(change.host.now(), commit_ms_max)] {
    const bool is_done = replica.tree().corrections().all().size() > before;
    const bool is_late = change.host.now() >= deadline;
    if (is_done) {
      answer_correction(replica, change, error);
    } else if (is_late) {
      change.fail(unknown_outcome_status, "Timeout",
                  "The cluster has not committed the correction in time. Run the command again.");
    }
    return is_done || is_late;
  });
}

// If the cluster's time is ahead, it jumped forward at some point. This finds the jump, because only the entries after
// it have wrong times.
void correct_time(Host& host, ClusterLoop& loop, const ApiCall& call) {
  const OperatorChange change{.host = host, .call = call, .operation = "correctTime"};
  const auto error_ms = change.may_begin(loop) ? error_to_correct(loop.replica, change) : std::nullopt;
  if (!error_ms) {
    return;
  }
  const node::ClockKeeper& clock = loop.replica.node().clock();
  const auto earlier = loop.replica.tree().corrections().all();
  const history::TimeStep step{.length_ms = *error_ms,
                               .earliest = earlier.empty() ? 0 : raw(earlier.back().at),
                               .latest = raw(clock.log_time()) - *error_ms};
  const auto skips = clock.log_clock().skips();
  const auto skip = std::ranges::find_if(skips, [&step](const TimeSkip& each) {
    return raw(each.from) >= step.earliest &&
           std::abs(each.length_ms() - step.length_ms) < node::clock_tolerance_ms / 2;
  });
  if (*error_ms < 0 || skip != skips.end()) {
    propose_correction(loop.replica, loop.cluster, change, skip != skips.end() ? skip->to : WallTime{});
    return;
  }
  loop.find_step(step, [&replica = loop.replica, &cluster = loop.cluster, change](std::optional<std::int64_t> since) {
    propose_correction(replica, cluster, change, WallTime{since.value_or(0)});
  });
}

void get_migration(ClusterLoop& loop, const ApiCall& call) {
  JsonWriter json;
  if (loop.has_migration) {
    write_migration_summary(json, loop);
  } else {
    json.field("phase", nullptr);
  }
  call.reply(json);
}

// The data that a handler reads. `tree` includes the sessions, the history, and the ACLs that decide what a caller may
// see.
enum class LoopSource : std::uint8_t { tree, status };

// Returns a handler that runs `handle` on the main loop. It answers with status 503 if the main loop cannot take the
// work, or if the work needs the tree and that is incomplete.
Handler on_main_loop(ClusterHost& server, LoopSource source, std::function<void(ClusterLoop&, const ApiCall&)> handle) {
  return [&server, source, handle = std::move(handle)](const ApiCall& call) {
    const auto task = [source, handle, call](ClusterLoop& loop) {
      if (source == LoopSource::status || require_complete_tree(loop.replica, call)) {
        handle(loop, call);
      }
    };
    if (!server.post_to_cluster(task)) {
      call.fail(no_loop);
    }
  };
}

}  // namespace

void add_cluster_routes(Handlers& routes, Host& host, ClusterHost& server) {
  const auto with_host = [&host](auto change) { return std::bind_front(change, std::ref(host)); };
  routes.emplace("cluster", on_main_loop(server, LoopSource::status, get_cluster));
  routes.emplace("leader/changes", on_main_loop(server, LoopSource::status, get_leader_changes));
  routes.emplace("leader/transfer", on_main_loop(server, LoopSource::tree, with_host(transfer_leadership)));
  routes.emplace("sessions", on_main_loop(server, LoopSource::tree, get_sessions));
  routes.emplace("sessions/ended", on_main_loop(server, LoopSource::tree, get_ended_sessions));
  routes.emplace("session", on_main_loop(server, LoopSource::tree, get_session));
  routes.emplace("session/end", on_main_loop(server, LoopSource::tree, with_host(end_session)));
  routes.emplace("time/correct", on_main_loop(server, LoopSource::tree, with_host(correct_time)));
  routes.emplace("traffic", on_main_loop(server, LoopSource::tree, get_traffic));
  routes.emplace("migration", on_main_loop(server, LoopSource::status, get_migration));
}

}  // namespace quorate::http_api
