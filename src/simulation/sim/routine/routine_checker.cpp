#include "simulation/sim/routine/routine_checker.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/members/listings.hpp"
#include "replicated_log/raft/describe.hpp"
#include "simulation/sim/zookeeper/replica_server.hpp"
#include "zookeeper/recovery/diagnosis/advice.hpp"
#include "zookeeper/recovery/diagnosis/next_step.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t service_timeouts_max = 30;  // The bound of I-411, in election timeouts.
constexpr std::int64_t lease_timeouts_max = 10;    // The bound of I-415.

}  // namespace

bool RoutineChecker::serves_within(std::int64_t timeouts, const MachineSet& servers) {
  const Index before = judges_.committed();
  const auto serves = [&](NodeId id) {
    const Server& server = fleet_.at(id);
    return server.is_serving() && server.takes_clients() && server.core().applied_index() > before;
  };
  return fleet_.wait_until(timeouts * fleet_.around().knobs.timing.election_us, [&] {
    check_resyncs();
    return fleet_.leader() != nullptr && std::ranges::all_of(fleet_.ids_of(servers), serves);
  });
}

void RoutineChecker::expect_service(const MachineSet& servers) {
  if (!serves_within(service_timeouts_max, servers) && !fleet_.has_failed()) {
    judges_.violate("I-411", "nothing is lost, and yet some servers do not serve:" + describe_servers());
  }
  judges_.checks("I-411");
}

bool RoutineChecker::has_members(const Layout& layout) const {
  const std::vector<const raft::Configuration*> open = judges_.open_configurations(fleet_.at(NodeId{1}).founding());
  const raft::Configuration& committed = *open.front();
  const auto is_wanted = [&](const raft::Member& member) {
    return layout.members.contains(member.id) && member.role == layout.role_of(member.id) &&
           member.incarnation_high == fleet_.at(member.id).incarnation();
  };
  return open.size() == 1 && !raft::is_joint(committed) && committed.members.size() == layout.members.size() &&
         std::ranges::all_of(committed.members, is_wanted);
}

void RoutineChecker::expect_members(const Layout& layout) {
  const bool has_them = fleet_.wait_until(service_timeouts_max * fleet_.around().knobs.timing.election_us, [&] {
    check_resyncs();
    return has_members(layout);
  });
  if (judges_.checks("I-411") && !has_them) {
    judges_.violate("I-411", "the cluster does not get the members that the operator wants:" + describe_servers());
  }
  expect_service(layout.members);
}

void RoutineChecker::expect_health() {
  expect_members(fleet_.layout());
  for (const NodeId id : fleet_.ids_of(fleet_.layout().members)) {
    check_history(id);
  }
  check_lease();
  check_doctor();
}

std::string RoutineChecker::describe_servers() const {
  std::string words;
  for (const NodeId id : fleet_.all()) {
    const Server& server = fleet_.at(id);
    if (server.is_serving()) {
      raft::Configuration shown = server.core().configuration();
      shown.removed.clear();
      words += fmt::format("\n  {}, members {}", raft::describe(server.core()), raft::describe(shown));
    } else if (fleet_.is_on(id)) {
      words += fmt::format("\n  server {} {}", raw(id), server.is_bootstrapping() ? "waits to join" : "is down");
    }
  }
  return words;
}

// I-412: every directory in these runs is current, so no server has a reason to give up its data.
void RoutineChecker::check_resyncs() {
  for (const NodeId id : fleet_.all()) {
    if (judges_.checks("I-412") && fleet_.at(id).counters().resyncs > 0) {
      judges_.violate("I-412", fmt::format("server {} has set its current data aside", raw(id)));
    }
  }
}

// Reading the history passes each page to the history's checkers, which report any gap that a restart or a move has
// left (H-304).
void RoutineChecker::check_history(NodeId id) {
  const auto* const server = dynamic_cast<const ReplicaServer*>(&fleet_.at(id));
  if (!fleet_.has_failed() && server != nullptr && server->keeps_history()) {
    server->history().read_all();
  }
}

// I-415: a mistyped election timeout is less than half of the correct timeout, so a lease that the mistake still
// shortens fails this check.
void RoutineChecker::check_lease() {
  const Surroundings& around = fleet_.around();
  const auto holds_lease = [&] {
    Server* const leader = fleet_.leader();
    const MonoTime later = after_us(around.scheduler.now(), around.knobs.timing.election_us / 2);
    return leader != nullptr && leader->core().holds_lease(leader->clock().monotonic(later));
  };
  if (around.knobs.has_leases && judges_.checks("I-415") &&
      !fleet_.wait_until(lease_timeouts_max * around.knobs.timing.election_us, holds_lease)) {
    judges_.violate("I-415", "all members have the right election timeout, and the leader has no lease of that length");
  }
}

// Describes the doctor's step, or returns an empty string if there is none. The doctor goes by the server lines that a
// server has loaded, so this function asks a server whose lines are current.
std::string RoutineChecker::ask_doctor() {
  constexpr std::int64_t answers_us = 300'000;
  const Fleet::Ids members = fleet_.ids_of(fleet_.layout().members);
  const auto asked = std::ranges::find_if(members, [&](NodeId id) {
    return fleet_.at(id).is_serving() && node::listed_ids(fleet_.at(id).peers().listed()) == members;
  });
  if (fleet_.has_failed() || asked == members.end()) {
    return {};
  }
  Server& server = fleet_.at(*asked);
  server.ask_for_reports();
  fleet_.wait(answers_us);
  host::ServerReports reports = server.reports();
  // A member sends no report to a server that the member's file does not list yet. The real doctor learns from its
  // survey that such a member serves, but the survey is not simulated.
  const host::ServerReport own = *std::ranges::find(reports, *asked, &host::ServerReport::server);
  for (host::ServerReport& report : reports) {
    const Server& other = fleet_.at(report.server);
    if (other.is_serving() && node::find_line(other.peers().listed(), *asked) == nullptr) {
      report.state = own.state;
      report.directory = own.directory;
      report.end.cluster = own.end.cluster;
    }
  }
  const recovery::Step step = recovery::next_step(reports, {});
  if (step.kind == recovery::Step::Kind::none) {
    return {};
  }
  const recovery::Advice advice = recovery::advise(reports, step, {});
  return fmt::format("the doctor on server {} has the step {}: {}", raw(*asked), advice.id, advice.reason);
}

// I-416: servers that have just started may not have reached each other yet, so the operator asks more than once.
void RoutineChecker::check_doctor() {
  constexpr int questions_max = 10;
  std::string step = ask_doctor();
  for (int count = 1; count < questions_max && !step.empty(); ++count) {
    step = ask_doctor();
  }
  if (judges_.checks("I-416") && !step.empty()) {
    judges_.violate("I-416", "all members serve, and " + step);
  }
}

}  // namespace quorate::sim
