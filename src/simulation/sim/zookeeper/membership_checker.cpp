#include "simulation/sim/zookeeper/membership_checker.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/members/listings.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "replicated_log/raft/describe.hpp"
#include "simulation/sim/zookeeper/replica_server.hpp"

namespace quorate::sim {
namespace {

using MembershipChange = node::MembershipManager::Change;

bool has_host(const raft::Member& member, const std::string& host) {
  return member.address.starts_with(host + ":");
}

}  // namespace

const ReplicaServer& MembershipChecker::server(NodeId id) const {
  return *servers_[raw(id) - 1];
}

const raft::Configuration& MembershipChecker::current() const {
  return self_.core().configuration();
}

const std::vector<formats::ServerLine>& MembershipChecker::listed() const {
  return self_.peers().listed();
}

// Returns whether `id` is this server, or a running server that has a live connection to this server.
bool MembershipChecker::is_linked(NodeId id) const {
  return id == self_.id() ||
         (self_.peers().port().is_connected(id) && self_.transport().last_heard(id) && server(id).is_serving());
}

// Returns whether a member is linked, and is a voter or is to become one according to its own file.
bool MembershipChecker::has_say_on_voters(const raft::Member& member) const {
  if (!is_linked(member.id)) {
    return false;
  }
  const formats::ServerLine* const line = node::find_line(server(member.id).peers().listed(), member.id);
  return member.role != raft::MemberRole::learner || line == nullptr || !line->observer;
}

// Returns whether a member has reloaded its file, and this server has not read its report of that yet.
bool MembershipChecker::has_unread_report() const {
  return std::ranges::any_of(members_before_round_, [this](const raft::Member& member) {
    if (member.id == self_.id() || !is_linked(member.id)) {
      return false;
    }
    const formats::ListedServers* const read = self_.peers().port().listed_by(member.id);
    const auto& peers = server(member.id).peers();
    return read != nullptr && *read != node::report_of_lines(peers.listed(), peers.listed_groups());
  });
}

bool MembershipChecker::misdials(NodeId id) const {
  const auto peer = std::ranges::find(peers_, id, &node::Peer::id);
  return peer != peers_.end() && server(id).is_serving() && peer->host != server(id).host();
}

void MembershipChecker::on_peers(const node::PeerList& list) {
  peers_ = list.peers;
  check_addresses();
}

void MembershipChecker::before_round() {
  check_first_voters();
  if (self_.core().role() == raft::Role::leader) {
    members_before_round_ = current().members;
  }
}

void MembershipChecker::after_round(const node::MembershipManager::Round& round) {
  for (const MembershipChange& change : round.changes) {
    const bool is_outdated = around_.judges.reaches("changes beside an unread report of a file", has_unread_report());
    if (change.kind != MembershipChange::Kind::retirement ||
        !around_.judges.excuses("R-420", unless("unread-report", is_outdated))) {
      check_change(change);
    }
    if (!around_.judges.excuses("R-425", unless("unread-report", is_outdated))) {
      check_role_change(change);
      check_demotion(change);
    }
    if (change.is_accepted) {
      constexpr std::array events{"admits", "retires", "members", "members", "members", "members", "members"};
      ++counters_.membership_changes[std::to_underlying(change.kind)];
      around_.trace.event(self_.id(), events[std::to_underlying(change.kind)],
                          raft::describe(raft::Configuration{.members = change.target, .outgoing = {}, .removed = {}}));
    }
  }
}

// Checks that each removal in `change` is justified. A member must not be retired while a reachable member's
// configuration file lists it, nor be replaced while it is connected. An observer's file keeps only observers. The
// check looks directly at the file that each process has loaded, and not at what the leader has been told.
void MembershipChecker::check_change(const MembershipChange& change) const {
  const bool is_retirement = change.kind == MembershipChange::Kind::retirement;
  for (const raft::Member& member : members_before_round_) {
    const auto same = std::ranges::find(change.target, member.id, &raft::Member::id);
    if (same != change.target.end() && same->incarnation_high == member.incarnation_high) {
      continue;
    }
    const auto keeps_it = [&](const raft::Member& other) {
      if (!is_linked(other.id) || !is_retirement) {
        return is_linked(other.id) && other.id == member.id;
      }
      const formats::ServerLine* const line = node::find_line(server(other.id).peers().listed(), member.id);
      return line != nullptr &&
             (has_say_on_voters(other) || (line->observer && member.role == raft::MemberRole::learner));
    };
    if ((is_retirement ? around_.judges.checks("R-420") : around_.judges.checks("F-702")) &&
        std::ranges::any_of(members_before_round_, keeps_it)) {
      around_.judges.violate(
          is_retirement ? "R-420" : "F-702",
          fmt::format("server {} is {}", raw(member.id),
                      is_retirement ? "retired while a reachable member lists it" : "replaced while it is connected"));
    }
    if (change.is_accepted && is_linked(member.id)) {
      ++counters_.running_members_retired;
    }
  }
}

// a change of roles or groups must agree with the configuration file of every reachable voter, and
// with that of the member whose role changes.
void MembershipChecker::check_role_change(const MembershipChange& change) const {
  const auto has_other_groups = [this](const raft::Member& other) {
    return has_say_on_voters(other) && server(other.id).peers().listed_groups() != self_.peers().listed_groups();
  };
  if (change.kind == MembershipChange::Kind::groups && around_.judges.checks("R-425") &&
      std::ranges::any_of(members_before_round_, has_other_groups)) {
    around_.judges.violate("R-425", "the cluster gets groups that the file of a reachable member does not have");
  }
  if (change.kind != MembershipChange::Kind::role) {
    return;
  }
  const auto changed = std::ranges::mismatch(change.target, members_before_round_).in1;
  const bool observes = changed->role != raft::MemberRole::voter;
  const auto disputes = [&](const raft::Member& other) {
    if (other.id == changed->id ? !is_linked(other.id) : !has_say_on_voters(other)) {
      return false;
    }
    const formats::ServerLine* const line = node::find_line(server(other.id).peers().listed(), changed->id);
    return line == nullptr || line->observer != observes;
  };
  if (around_.judges.checks("R-425") && std::ranges::any_of(members_before_round_, disputes)) {
    around_.judges.violate(
        "R-425",
        fmt::format("server {} gets a role that the file of a reachable member does not name", raw(changed->id)));
  }
  const auto voters = std::ranges::count(change.target, raft::MemberRole::voter, &raft::Member::role);
  const auto voters_before = std::ranges::count(members_before_round_, raft::MemberRole::voter, &raft::Member::role);
  const auto wanted = std::ranges::count(listed(), false, &formats::ServerLine::observer);
  if (voters < voters_before &&
      around_.judges.checks("R-425", unless("most-voters", std::cmp_greater_equal(voters_before, raft::voters_max))) &&
      voters < wanted) {
    around_.judges.violate("R-425", fmt::format("server {} is demoted before its successor votes", raw(changed->id)));
  }
}

// without the agreement of all files, a voter loses its vote only if the file of a remaining voter omits it.
// Unless that is the only other voter, a second file must omit it too: that of a voter, or of an observer that is
// listed as a voter. While it is reachable, no reachable voter of their list may list it. An observer gains a vote in
// the same change only if its own file and that of a remaining voter say so.
void MembershipChecker::check_demotion(const MembershipChange& change) const {
  if (change.kind != MembershipChange::Kind::demotion) {
    return;
  }
  const auto lists = [this](NodeId reader, NodeId id) {
    return node::find_line(server(reader).peers().listed(), id) != nullptr;
  };
  const std::vector<NodeId> before = raft::incoming_quorums({.members = members_before_round_}).voters;
  const std::vector<NodeId> after = raft::incoming_quorums({.members = change.target}).voters;
  const auto names_voter = [this](NodeId reader, NodeId id) {
    const formats::ServerLine* const line = node::find_line(server(reader).peers().listed(), id);
    return line != nullptr && !line->observer;
  };
  // The checker reads a file from the running process. The leader may still act on the report of a process that has
  // just stopped, so the checker assumes that the file of a stopped server allows the change.
  const auto may_name_voter = [&](NodeId reader, NodeId id) {
    return !server(reader).is_serving() || names_voter(reader, id);
  };
  std::vector<NodeId> remaining;
  std::ranges::set_intersection(before, after, std::back_inserter(remaining));
  std::vector<NodeId> successors;
  for (const raft::Member& member : members_before_round_) {
    if (member.role == raft::MemberRole::voter) {
      continue;
    }
    if (may_name_voter(member.id, member.id) &&
        std::ranges::any_of(remaining, [&](NodeId reader) { return may_name_voter(reader, member.id); })) {
      successors.push_back(member.id);
    } else if (std::ranges::binary_search(after, member.id) && around_.judges.checks("R-425")) {
      around_.judges.violate(
          "R-425", fmt::format("server {} is promoted although the files do not list it as a voter", raw(member.id)));
    }
  }
  for (const NodeId voter : before) {
    if (std::ranges::binary_search(after, voter)) {
      continue;
    }
    const auto may_omit_it = [&](NodeId other) { return !server(other).is_serving() || !lists(other, voter); };
    const auto keeps_it = [&](NodeId other) {
      return is_linked(other) && lists(other, voter) &&
             std::ranges::all_of(after, [&](NodeId reader) { return !is_linked(reader) || lists(reader, other); });
    };
    const auto omitting_voters = std::ranges::count_if(remaining, may_omit_it);
    const bool is_dropped =
        omitting_voters > 0 &&
        (before.size() == 2 || omitting_voters + std::ranges::count_if(successors, may_omit_it) > 1);
    if (around_.judges.checks("R-425") && (!is_dropped || (is_linked(voter) && std::ranges::any_of(after, keeps_it)))) {
      around_.judges.violate(
          "R-425", fmt::format("server {} is demoted although the remaining voters have not dropped it", raw(voter)));
    }
  }
}

// F-706: if a server runs at another address than its log records for it, the log's addresses cannot be trusted. The
// server may then connect only to the addresses in its configuration file.
void MembershipChecker::check_addresses() const {
  const raft::Member* const self = raft::find_member(current(), self_.id());
  const bool is_relocated = self != nullptr && !has_host(*self, self_.host());
  counters_.relocated_rounds += is_relocated ? 1U : 0U;
  for (const node::Peer& peer : peers_) {
    const formats::ServerLine* const line = node::find_line(listed(), peer.id);
    if (peer.host.empty() || (line != nullptr && line->addresses.front().host == peer.host)) {
      continue;
    }
    counters_.logged_address_rounds += line != nullptr && self_.peers().port().is_reached(peer.id) ? 1U : 0U;
    if (around_.judges.checks("F-706") && is_relocated) {
      around_.judges.violate("F-706", fmt::format("server {} is relocated and dials {}, which its file does not list",
                                                  raw(self_.id()), peer.host));
    }
  }
}

// an imported or restored cluster starts with one voter, and must add all other configured voters in a single
// step. It must not serve clients before that.
void MembershipChecker::check_first_voters() const {
  counters_.forming_rounds += self_.node().is_forming() ? 1U : 0U;
  const auto voters = std::ranges::count_if(
      current().members, [this](const raft::Member& member) { return raft::is_voter(current(), member.id); });
  if ((around_.knobs.scenario == Scenario::imported || around_.knobs.scenario == Scenario::restored) &&
      around_.judges.checks("R-422", unless("replaced-member", !current().removed.empty())) &&
      voters < std::ssize(listed()) && (voters > 1 || self_.node().is_serving())) {
    around_.judges.violate("R-422", fmt::format("server {} {} {} of the {} listed voters", raw(self_.id()),
                                                voters > 1 ? "counts on" : "serves with", voters, listed().size()));
  }
}

std::string MembershipChecker::unfinished_work() const {
  const auto self = raw(self_.id());
  for (const raft::Member& member : current().members) {
    if (server(member.id).is_serving() && !has_host(member, server(member.id).host())) {
      return fmt::format("the log of server {} has a wrong address for server {}", self, raw(member.id));
    }
    if (misdials(member.id)) {
      return fmt::format("server {} dials a wrong address for server {}", self, raw(member.id));
    }
    if (around_.knobs.scenario == Scenario::files && node::find_line(listed(), member.id) == nullptr) {
      return fmt::format("server {} does not list server {}, which is still a member", self, raw(member.id));
    }
  }
  for (const formats::ServerLine& line : listed()) {
    const raft::Member* const member = raft::find_member(current(), node_id(line.id));
    if (around_.knobs.scenario == Scenario::files &&
        (member == nullptr || (member->role == raft::MemberRole::voter) == line.observer)) {
      return fmt::format("server {} lists server {}, which is not a member in that role", self, line.id);
    }
  }
  if (around_.knobs.scenario == Scenario::files && self_.peers().listed_groups() != current().groups) {
    return fmt::format("server {} lists other groups than the cluster has", self);
  }
  return {};
}

}  // namespace quorate::sim
