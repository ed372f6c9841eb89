#include "sim/zookeeper/membership_driver.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

#include "sim/cluster/place.hpp"
#include "sim/zookeeper/replica_server.hpp"

namespace quorate::sim {
namespace {

using MembershipChange = node::MembershipManager::Change;

paxos::Seat machine_seat(NodeId id, std::uint64_t incarnation) {
  return {.id = id, .incarnation = {.high = incarnation, .low = raw(id)}};
}

std::string own_host(const Server& server) {
  return host_of(server.id(), server.deployment() && server.deployment()->moved.contains(server.id()));
}

bool has_host(const raft::Member& member, const std::string& host) {
  return member.address.starts_with(host + ":");
}

}  // namespace

MembershipDriver::MembershipDriver(const node::MembershipSettings& settings, const raft::Configuration& initial,
                                   node::Node& node, const std::vector<ReplicaServer*>& servers,
                                   const Surroundings& around, Counters& counters)
    : settings_(settings),
      listed_ids_(node::listed_ids(settings.listed)),
      host_(own_host(*servers[raw(settings.self.id) - 1])),
      node_(node),
      servers_(servers),
      around_(around),
      counters_(counters),
      manager_(settings, initial, node, *this) {}

// ---- The links.

ReplicaServer& MembershipDriver::server(NodeId id) const {
  return *servers_[raw(id) - 1];
}

bool MembershipDriver::is_reachable(const ReplicaServer& other) const {
  return other.is_serving() && other.is_of_successor() == server(settings_.self.id).is_of_successor() &&
         !around_.network.is_cut(other.id(), settings_.self.id) &&
         !around_.network.is_cut(settings_.self.id, other.id());
}

bool MembershipDriver::is_linked(const raft::Configuration& configuration, NodeId id) const {
  const raft::Member* const member = raft::find_member(configuration, id);
  return member != nullptr && member->incarnation_high == server(id).incarnation() && is_reachable(server(id));
}

bool MembershipDriver::misdials(NodeId id) const {
  const auto peer = std::ranges::find(peers_.peers, id, &node::Peer::id);
  return peer != peers_.peers.end() && server(id).is_serving() && peer->host != server(id).membership().host_;
}

node::PeerLinks::State MembershipDriver::state_of(NodeId peer) const {
  if (peer == settings_.self.id || !is_linked(current(), peer)) {
    return {};
  }
  const MembershipDriver& other = server(peer).membership();
  return {.is_connected = true,
          .is_reached = !misdials(peer),
          .feature_level = server(peer).version(),
          .protocol_version = formats::known_versions.highest,
          .announced_address = formats::address_digest(other.host_, peer_port),
          .listed = other.settings_.reconfig_enabled ? nullptr : &other.listed_ids_};
}

paxos::Seats MembershipDriver::strangers() const {
  paxos::Seats seats;
  for (const node::Peer& peer : peers_.peers) {
    const ReplicaServer& other = server(peer.id);
    if (is_reachable(other) && !other.is_paused() && !is_linked(current(), peer.id) && !misdials(peer.id)) {
      seats.push_back(machine_seat(peer.id, other.incarnation()));
    }
  }
  return seats;
}

void MembershipDriver::reload(const std::vector<formats::ServerLine>& file) {
  if (node::listed_ids(file) != listed_ids_) {
    reloaded_ = node::reloaded_lines(settings_.listed, file);
    settings_.listed = reloaded_;
    listed_ids_ = node::listed_ids(reloaded_);
    manager_.set_listed(reloaded_);
  }
}

void MembershipDriver::run_round(MonoTime now) {
  if (auto changed = manager_.follow_log()) {
    peers_ = *std::move(changed);
  }
  if (now >= next_tick_) {
    next_tick_ = after_ms(now, 1000);
    peers_ = manager_.tick(now);
    for (const NodeId id : manager_.is_leading() ? manager_.absent_servers() : std::vector<NodeId>()) {
      const paxos::Seat seat = machine_seat(id, server(id).incarnation());
      if (paxos::holds(strangers(), seat) && paxos::holds(peers_.removed, seat)) {
        manager_.on_found(seat);
      }
    }
  }
  for (const ReplicaServer* other : servers_) {
    around_.network.set_misdialed(settings_.self.id, other->id(), misdials(other->id()));
  }
  check_addresses();
  check_first_voters();
  check_feature_level();
  hear_joiners(now);
  const raft::Configuration before = current();
  const node::MembershipManager::Round round = manager_.manage(now);
  const auto lines = manager_.take_log_lines();
  for (const MembershipChange& change : round.changes) {
    check_change(change, before);
    if (change.is_accepted) {
      constexpr std::array events{"admits", "retires", "members", "members"};
      ++counters_.membership_changes[std::to_underlying(change.kind)];
      around_.trace.event(settings_.self.id, events[std::to_underlying(change.kind)],
                          lines.empty() ? "" : lines.back().text);
    }
  }
  for (const paxos::Seat& seat : round.recalled) {
    deliver_recall(seat);
  }
}

// Every running machine that is not a member asks every server that it reaches, and so does a twin (F-702).
void MembershipDriver::hear_joiners(MonoTime now) {
  for (const ReplicaServer* other : servers_) {
    if (other->id() == settings_.self.id) {
      continue;
    }
    if (other->twin() != 0) {
      manager_.on_join_request(machine_seat(other->id(), other->twin()), now);
    }
    const bool asks = is_reachable(*other) || (around_.judges.is_retired() && other->is_bootstrapping());
    if (asks && !other->is_paused() && !is_linked(current(), other->id())) {
      manager_.on_join_request(machine_seat(other->id(), other->incarnation()), now);
    }
  }
}

// A removed server learns of its recall when its greeting is rejected. Its own manager decides whether it resets.
void MembershipDriver::deliver_recall(const paxos::Seat& seat) {
  ReplicaServer& other = server(seat.id);
  const bool greets = other.incarnation() == seat.incarnation.high && is_reachable(other) && !other.is_paused();
  if (greets && paxos::holds(peers_.removed, seat) && !other.is_recalled() &&
      other.membership().manager_.must_reset({.is_recalled = true})) {
    other.recall();
    ++counters_.resets;
  }
}

// ---- The checks.

// The files are those that the running processes have read, including processes that cannot report them.
void MembershipDriver::check_change(const MembershipChange& change, const raft::Configuration& before) const {
  const bool is_retirement = change.kind == MembershipChange::Kind::retirement;
  for (const raft::Member& member : before.members) {
    const auto same = std::ranges::find(change.target, member.id, &raft::Member::id);
    const auto keeps_it = [&](const raft::Member& other) {
      return is_linked(before, other.id) &&
             (is_retirement ? node::find_line(server(other.id).membership().settings_.listed, member.id) != nullptr
                            : other.id == member.id);
    };
    const bool stays = same != change.target.end() && same->incarnation_high == member.incarnation_high;
    if (!stays && std::ranges::any_of(before.members, keeps_it)) {
      around_.judges.violate(
          is_retirement ? "R-420" : "F-702",
          fmt::format("server {} is {}", raw(member.id),
                      is_retirement ? "retired while a reachable member lists it" : "replaced while it is connected"));
    }
    counters_.running_members_retired += !stays && change.is_accepted && is_linked(before, member.id) ? 1U : 0U;
  }
}

// F-706: a server that is not where its log says dials nothing but the addresses in its file.
void MembershipDriver::check_addresses() const {
  const raft::Member* const self = raft::find_member(current(), settings_.self.id);
  const bool is_relocated = self != nullptr && !has_host(*self, host_);
  counters_.relocated_rounds += is_relocated ? 1U : 0U;
  for (const node::Peer& peer : peers_.peers) {
    const formats::ServerLine* const line = node::find_line(settings_.listed, peer.id);
    if (peer.host.empty() || (line != nullptr && line->addresses.front().host == peer.host)) {
      continue;
    }
    counters_.logged_address_rounds += line != nullptr && state_of(peer.id).is_reached ? 1U : 0U;
    if (is_relocated) {
      around_.judges.violate("F-706", fmt::format("server {} is relocated and dials {}, which its file does not list",
                                                  raw(settings_.self.id), peer.host));
    }
  }
}

// after an import, either one server votes and none serves, or all listed servers vote.
void MembershipDriver::check_first_voters() const {
  counters_.forming_rounds += node_.is_forming() ? 1U : 0U;
  const auto voters = std::ranges::count(current().members, raft::MemberRole::voter, &raft::Member::role);
  if ((around_.knobs.scenario == Scenario::imported || around_.knobs.scenario == Scenario::restored) &&
      current().removed.empty() && voters < std::ssize(listed_ids_) && (voters > 1 || node_.is_serving())) {
    around_.judges.violate("R-422", fmt::format("server {} {} {} of the {} listed voters", raw(settings_.self.id),
                                                voters > 1 ? "counts on" : "serves with", voters, listed_ids_.size()));
  }
}

// The level that this run's settings have a use for, if every member supports `supported`.
std::uint32_t MembershipDriver::level_due(std::uint32_t supported) const {
  if (around_.knobs.has_keeper_extensions && supported >= formats::keeper_level) {
    return formats::keeper_level;
  }
  return around_.knobs.scenario == Scenario::files ? formats::first_feature_level
                                                   : std::min(supported, formats::extended_ids_level);
}

// a raise ends the way back to the previous release, so it needs a reason. ReplicaWorkload checks that every
// member supports it.
void MembershipDriver::check_feature_level() const {
  const std::uint32_t level = node_.state().feature_level();
  const bool is_for_history = (level == formats::counters_level || level == formats::corrections_level ||
                               level == formats::imported_stats_level) &&
                              server(settings_.self.id).keeps_history();
  if (level > level_due(formats::known_feature_level()) && !is_for_history) {
    around_.judges.violate("R-121", fmt::format("feature level {} is in force, and no setting needs it", level));
  }
  counters_.held_level_rounds += manager_.is_leading() && level < level_due(settings_.supported_level) ? 1U : 0U;
}

std::string MembershipDriver::unfinished_work() const {
  const auto self = raw(settings_.self.id);
  std::uint32_t supported = formats::known_feature_level();
  for (const raft::Member& member : current().members) {
    if (!has_host(member, own_host(server(member.id)))) {
      return fmt::format("the log of server {} has a wrong address for server {}", self, raw(member.id));
    }
    if (misdials(member.id)) {
      return fmt::format("server {} dials a wrong address for server {}", self, raw(member.id));
    }
    if (around_.knobs.scenario == Scenario::files && node::find_line(settings_.listed, member.id) == nullptr) {
      return fmt::format("server {} does not list server {}, which is still a member", self, raw(member.id));
    }
    supported = std::min(supported, server(member.id).is_serving() ? server(member.id).version() : 0);
  }
  for (const NodeId id : listed_ids_) {
    if (around_.knobs.scenario == Scenario::files && !raft::is_voter(current(), id)) {
      return fmt::format("server {} lists server {}, which is not a voter", self, raw(id));
    }
  }
  return node_.state().feature_level() < level_due(supported) ? "the feature level is not raised" : "";
}

}  // namespace quorate::sim
