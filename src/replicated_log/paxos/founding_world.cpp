#include "replicated_log/paxos/founding_world.hpp"

#include <algorithm>
#include <utility>

#include "support/base/generic/collect.hpp"

namespace quorate::paxos {
namespace {

constexpr std::size_t packets_max = 300;
// The most events that heal() runs. Its time limit is not enough, because the clock advances only when no write or
// packet is pending.
constexpr int heal_events_max = 200'000;
// The operator waits this long between two wipes, so that the other servers can enrol again.
constexpr std::int64_t operator_patience_us = 1'000'000;

std::size_t majority(std::size_t of) {
  return of / 2 + 1;
}

}  // namespace

FoundingWorld::FoundingWorld(unsigned servers, std::uint64_t seed) : prng_(seed) {
  std::vector<unsigned> everyone;
  for (unsigned id = 1; id <= servers; ++id) {
    ids_.push_back(NodeId{id});
    everyone.push_back(id);
  }
  for (const NodeId id : ids_) {
    list(id, everyone);
  }
}

void FoundingWorld::tell(FoundingEvent::Kind kind, NodeId server) const {
  if (watcher_) {
    watcher_(FoundingEvent{.kind = kind, .server = server});
  }
}

void FoundingWorld::tell(FoundingEvent::Kind kind, NodeId server, const Packet& packet) const {
  if (watcher_) {
    watcher_(FoundingEvent{.kind = kind,
                           .server = server,
                           .other = server == packet.from ? packet.to : packet.from,
                           .message = &packet.message});
  }
}

void FoundingWorld::list(NodeId id, const std::vector<unsigned>& ids) {
  std::vector<Listed>& listed = servers_[id].listed;
  listed.clear();
  for (const unsigned each : ids) {
    listed.push_back(Listed{.id = NodeId{each}, .address = "server" + std::to_string(each) + ":2888:3888"});
  }
}

void FoundingWorld::start(NodeId id, bool is_told_to_found) {
  Server& server = servers_.at(id);
  if (server.founding) {
    return;
  }
  if (!server.incarnation) {
    server.incarnation = Incarnation{.high = prng_.next_u64(), .low = prng_.next_u64()};
    ++server.incarnations;
  }
  is_operator_in_error_ = is_operator_in_error_ || (is_told_to_found && server.incarnations > 1);
  has_lost_state_ = has_lost_state_ || is_told_to_found;
  was_told_to_found_ = was_told_to_found_ || is_told_to_found;
  server.is_told_to_found = is_told_to_found;
  const ClusterId random{.high = prng_.next_u64(), .low = prng_.next_u64()};
  const std::optional<Backup>& backup = server.disk.restore.backup;
  const FoundingConfig config{.self = id,
                              .incarnation = *server.incarnation,
                              .fresh_cluster_id = backup ? restored_cluster_id(*backup, random.high) : random,
                              .listed = server.listed,
                              .is_told_to_found = is_told_to_found,
                              .found_patience_us = 1'000'000};
  server.founding.emplace(config, server.disk, Prng(prng_.next_u64()));
  tell(FoundingEvent::Kind::start, id);
  if (server.disk.cluster) {
    server.founding->set_members(ledger_.at(server.disk.cluster->id).members);
  }
  server.founding->tick(now_);
  collect(id);
}

void FoundingWorld::crash(NodeId id, std::size_t kept) {
  Server& server = servers_.at(id);
  if (server.founding) {
    server.founding.reset();
    tell(FoundingEvent::Kind::crash, id);
  }
  for (std::size_t i = 0; i < std::min(kept, server.writes.size()); ++i) {
    store(id, server.writes[i].state);
  }
  server.writes.clear();
}

void FoundingWorld::wipe(NodeId id) {
  Server& server = servers_.at(id);
  server.founding.reset();
  server.writes.clear();
  server.incarnation.reset();
  const FoundingState lost = std::exchange(server.disk, {});
  has_lost_state_ = has_lost_state_ || lost.cluster || lost.restore.vote || !lost.enrolled.empty();
  tell(FoundingEvent::Kind::wipe, id);
}

void FoundingWorld::restore(NodeId id, const Backup& backup) {
  wipe(id);
  has_restored_ = true;
  store(id, FoundingState{.enrolled = {}, .decree = {}, .cluster = {}, .restore = {.backup = backup}});
}

bool FoundingWorld::is_excused() const {
  return is_operator_in_error_ || (has_restored_ && has_lost_state_);
}

// Tells the members whether their cluster has a leader, which matters only for a restore. Raft is not simulated here. A
// leader is assumed if a majority of the servers are running members. The server that created a cluster alone also
// counts as its leader until a majority has been admitted.
void FoundingWorld::tell_leaders() {
  std::map<ClusterId, std::size_t> running;
  for (const auto& [id, server] : servers_) {
    if (server.founding && server.disk.cluster) {
      ++running[server.disk.cluster->id];
    }
  }
  for (auto& [id, server] : servers_) {
    if (server.founding && server.disk.cluster) {
      const Cluster& cluster = *server.disk.cluster;
      const Seats& members = ledger_.at(cluster.id).members;
      const bool is_only_voter = members.size() < majority(ids_.size()) &&
                                 seats_of(cluster) == Seats{{.id = id, .incarnation = incarnation(id)}};
      server.founding->set_led(is_only_voter || running[cluster.id] >= majority(ids_.size()));
    }
  }
}

void FoundingWorld::cut(NodeId id, bool is_cut) {
  if (std::exchange(servers_.at(id).is_cut, is_cut) != is_cut) {
    tell(is_cut ? FoundingEvent::Kind::cut : FoundingEvent::Kind::mend, id);
  }
}

bool FoundingWorld::admit(NodeId id) {
  Server& server = servers_.at(id);
  if (!server.founding || server.founding->report().standing != Standing::joining) {
    return false;
  }
  Facts& facts = ledger_.at(*server.founding->report().cluster);
  const Cluster& cluster = facts.cluster;
  const auto members = static_cast<std::size_t>(std::ranges::count_if(cluster.founders, [&](const Founder& founder) {
    const auto found = servers_.find(founder.seat.id);
    return found != servers_.end() && found->second.disk.cluster && found->second.disk.cluster->id == cluster.id;
  }));
  if (members < majority(cluster.founders.size())) {
    return false;
  }
  std::erase_if(facts.members, [id](const Seat& seat) { return seat.id == id; });
  facts.members.push_back(Seat{.id = id, .incarnation = *server.incarnation});
  std::ranges::sort(facts.members);
  tell(FoundingEvent::Kind::admit, id);
  for (auto& [each, member] : servers_) {
    if (member.founding && member.founding->cluster() != nullptr && member.founding->cluster()->id == cluster.id) {
      member.founding->set_members(facts.members);
    }
  }
  return true;
}

void FoundingWorld::tick(std::int64_t microseconds) {
  now_ = after_us(now_, microseconds);
  if (has_restored_) {
    tell_leaders();
  }
  for (const NodeId id : ids_) {
    if (is_up(id)) {
      servers_.at(id).founding->tick(now_);
      collect(id);
    }
  }
}

bool FoundingWorld::deliver(std::size_t packet, bool is_repeated) {
  const Packet chosen = is_repeated ? network_.at(packet) : take(packet);
  const auto to = servers_.find(chosen.to);
  if (to == servers_.end() || !to->second.founding || to->second.is_cut || servers_.at(chosen.from).is_cut) {
    tell(FoundingEvent::Kind::lose, chosen.from, chosen);
    return false;
  }
  tell(FoundingEvent::Kind::receive, chosen.to, chosen);
  to->second.founding->step(chosen.from, chosen.message);
  collect(chosen.to);
  return true;
}

void FoundingWorld::lose(std::size_t packet) {
  const Packet lost = take(packet);
  tell(FoundingEvent::Kind::lose, lost.from, lost);
}

FoundingWorld::Packet FoundingWorld::take(std::size_t packet) {
  const auto at = network_.begin() + static_cast<std::ptrdiff_t>(packet);
  Packet taken = std::move(*at);
  network_.erase(at);
  return taken;
}

bool FoundingWorld::finish_write(NodeId id) {
  Server& server = servers_.at(id);
  if (!server.founding || server.writes.empty()) {
    return false;
  }
  const Write write = std::move(server.writes.front());
  server.writes.pop_front();
  store(id, write.state);
  for (const FoundingEnvelope& envelope : write.then_send) {
    post(id, envelope);
  }
  server.founding->persisted(write.token);
  collect(id);
  return true;
}

void FoundingWorld::calm_event() {
  for (const NodeId id : ids_) {
    if (finish_write(id)) {
      return;
    }
  }
  if (!network_.empty()) {
    deliver(0);
  } else {
    tick(20'000);
  }
}

// Returns the server that the operator should wipe after a restore, according to the report of server `id`. Returns
// NodeId{} if there is none.
NodeId FoundingWorld::find_server_to_empty(NodeId id) {
  const Report said = report(id);
  if (said.objection == Objection::different_backups) {
    ++marks_["refused another backup"];
    return said.other;
  }
  if (said.objection == Objection::unrelated_cluster) {
    ++marks_["refused another backup"];
    return id;
  }
  const bool is_held_up = said.standing == Standing::restoring || said.objection == Objection::two_clusters ||
                          said.objection == Objection::restore_under_way;
  return is_excused() && is_held_up && !said.told.empty() ? said.told.back().first : NodeId{};
}

// Takes one action that a report asks of the operator. Returns whether there was one.
bool FoundingWorld::follow_reports() {
  for (const NodeId id : ids_) {
    if (report(id).objection == Objection::majority_lost) {
      ++marks_["found most of a founding gone"];
      wipe(id);
      start(id);
      return true;
    }
    if (const NodeId emptied = has_restored_ ? find_server_to_empty(id) : NodeId{}; emptied != NodeId{}) {
      wipe(emptied);
      start(emptied);
      return true;
    }
  }
  return false;
}

bool FoundingWorld::is_healed() const {
  std::set<ClusterId> known;
  bool has_member = false;
  bool all_know_of_conflict = true;
  for (const NodeId id : ids_) {
    const Report report = servers_.at(id).founding->report();
    all_know_of_conflict = all_know_of_conflict && report.objection == Objection::two_clusters;
    has_member = has_member || report.standing == Standing::member;
    known.insert(report.cluster.value_or(ClusterId{}));
    if (!servers_.at(id).writes.empty()) {
      return false;
    }
    if (report.standing != Standing::member && report.standing != Standing::joining) {
      known.insert(ClusterId{});
    }
  }
  return (has_member && known.size() == 1) || (is_operator_in_error_ && all_know_of_conflict);
}

bool FoundingWorld::heal(std::int64_t bound_us) {
  const std::vector<unsigned> everyone =
      vector_of(ids_, [](const NodeId id) { return static_cast<unsigned>(raw(id)); });
  for (const NodeId id : ids_) {
    Server& server = servers_.at(id);
    cut(id, false);
    if (server.listed.size() != everyone.size()) {
      crash(id, server.writes.size());
      list(id, everyone);
    }
    start(id);
  }
  MonoTime since = now_;
  for (int event = 0; event < heal_events_max && elapsed_us(since, now_) < bound_us && violation_.empty(); ++event) {
    if (is_healed()) {
      marks_["two clusters met"] += report(ids_.front()).objection == Objection::two_clusters ? 1U : 0U;
      return true;
    }
    if (elapsed_us(since, now_) > operator_patience_us && follow_reports()) {
      since = now_;
    }
    calm_event();
  }
  return false;
}

void FoundingWorld::collect(NodeId id) {
  Server& server = servers_.at(id);
  FoundingOutput output;
  while (server.founding->has_output()) {
    server.founding->take_output(output);
    for (const FoundingEnvelope& envelope : output.send) {
      post(id, envelope);
    }
    if (output.token) {
      server.writes.push_back(
          Write{.token = *output.token, .state = *output.persist, .then_send = output.send_after_sync});
    } else if (!output.send_after_sync.empty()) {
      violated("a deferred message has no write to wait for");
    }
  }
  if (server.founding->cluster() != nullptr && server.disk.cluster != *server.founding->cluster()) {
    violated("membership is reported before it is durable");
  }
}

void FoundingWorld::post(NodeId id, const FoundingEnvelope& envelope) {
  judge_statement(id, envelope.message);
  network_.push_back(Packet{.from = id, .to = envelope.to, .message = envelope.message});
  tell(FoundingEvent::Kind::send, id, network_.back());
  if (network_.size() > packets_max) {
    lose(prng_.below(network_.size()));
  }
}

// Checks that a message reports only state that is on the sender's disk (R-118, L-102, L-104).
void FoundingWorld::judge_statement(NodeId id, const FoundingMessage& message) {
  const FoundingState& disk = servers_.at(id).disk;
  if (const auto* answer = std::get_if<Answer>(&message.content)) {
    if (!answer->enrolled.empty() && answer->enrolled != disk.enrolled) {
      violated("an enrolment is reported before it is durable");
    }
    if (answer->cluster && answer->cluster != disk.cluster) {
      violated("a membership is reported before it is durable");
    }
    if (answer->restore != RestoreState{} && answer->restore != disk.restore) {
      violated("a vote is reported before it is durable (R-421)");
    }
  } else if (const auto* deliberation = std::get_if<Deliberation>(&message.content)) {
    const auto* promise = std::get_if<Promise>(&deliberation->message);
    const auto* accepted = std::get_if<Accepted>(&deliberation->message);
    if (promise == nullptr && accepted == nullptr) {
      return;
    }
    const Ballot ballot = promise != nullptr ? promise->ballot : accepted->ballot;
    if (disk.enrolled != deliberation->seats || disk.decree.promised < ballot) {
      violated("a promise leaves before it is durable");
    }
  }
}

void FoundingWorld::store(NodeId id, const FoundingState& state) {
  const FoundingState before = std::exchange(servers_.at(id).disk, state);
  tell(FoundingEvent::Kind::store, id);
  if (!before.enrolled.empty() && !state.enrolled.empty() && before.enrolled != state.enrolled) {
    ++marks_["left a founding for another"];
  }
  const bool is_same_founding = !before.enrolled.empty() && before.enrolled == state.enrolled;
  if (is_same_founding &&
      (state.decree.promised < before.decree.promised || (before.decree.accepted && !state.decree.accepted))) {
    violated("a promise is taken back (L-109)");
  }
  if (!before.cluster && state.cluster) {
    const bool was_in = before.enrolled == seats_of(*state.cluster);
    const bool is_founder = holds(seats_of(*state.cluster), Seat{.id = id, .incarnation = incarnation(id)});
    ++marks_[!is_founder                      ? "was admitted"
             : was_in || state.restore.backup ? "founded"
                                              : "returned to a founding that it had left"];
    if (is_founder && state.cluster->founders.size() == 1 && ids_.size() > 1 && !state.restore.backup) {
      ++marks_["founded alone"];
    }
  }
  judge_restore(id, before);
  if (state.cluster) {
    const auto found = ledger_.find(state.cluster->id);
    if (found == ledger_.end()) {
      judge_founded(*state.cluster);
    } else if (found->second.cluster != *state.cluster) {
      violated("one id, two clusters");
    }
  }
  judge_disks();
}

// Checks R-421: creating a cluster from a backup takes the durable votes of a majority, and a server discards its
// backup only to join a cluster that has that data.
void FoundingWorld::judge_restore(NodeId id, const FoundingState& before) {
  const Server& server = servers_.at(id);
  const RestoreState& restore = server.disk.restore;
  if (restore.vote) {
    votes_[*restore.vote].insert(id);
  }
  if (before.restore.vote && !server.disk.cluster && restore.vote != before.restore.vote) {
    ++marks_["took back a vote for a backup"];
  }
  if (restore.backup && !server.disk.enrolled.empty()) {
    violated("a restored server takes part in the bootstrap of an empty cluster (R-421)");
  }
  if (!restore.backup || before.cluster || !server.disk.cluster) {
    return;
  }
  const Cluster& cluster = *server.disk.cluster;
  if (!continues(cluster.id, *restore.backup)) {
    violated("a backup is given up for a cluster of other data (R-421)");
  }
  if (seats_of(cluster) != Seats{{.id = id, .incarnation = incarnation(id)}}) {
    ++marks_["joined the cluster of its backup"];
    return;
  }
  const std::size_t votes = before.restore.vote ? votes_[*before.restore.vote].size() : 1;
  ++marks_[votes >= majority(server.listed.size()) ? "restored by a majority" : "restored alone"];
  if (votes < majority(server.listed.size()) && !server.is_told_to_found) {
    violated("a backup becomes a cluster without the votes of a majority (R-421)");
  }
}

// Checks that a cluster which may have served clients is not replaced while one of its initial members still has its
// disk. That disk may hold the last copy of the data.
void FoundingWorld::judge_founded(const Cluster& cluster) {
  for (const auto& [id, facts] : ledger_) {
    for (const Founder& founder : facts.cluster.founders) {
      const auto server = servers_.find(founder.seat.id);
      const bool is_alive = server != servers_.end() && server->second.incarnation == founder.seat.incarnation;
      if (facts.has_served && is_alive && !is_excused()) {
        violated("a second cluster is founded though a founder of the first lives");
      }
    }
  }
  if (!ledger_.empty()) {
    ++marks_["founded after all was lost"];
  }
  ledger_.emplace(cluster.id, Facts{.cluster = cluster, .members = seats_of(cluster)});
}

// A cluster serves clients only once a majority of the listed voters has joined. That holds even for a cluster that a
// single server created, because the creator adds all listed voters at once.
bool FoundingWorld::serves(const ClusterId& id) const {
  const Facts& facts = ledger_.at(id);
  const auto has_joined = [&](const Seat& seat) {
    const Server& server = servers_.at(seat.id);
    return server.incarnation == seat.incarnation && server.disk.cluster && server.disk.cluster->id == id;
  };
  const std::size_t listed = servers_.at(facts.cluster.founders.front().seat.id).listed.size();
  return static_cast<std::size_t>(std::ranges::count_if(facts.members, has_joined)) >= majority(listed);
}

void FoundingWorld::judge_disks() {
  std::set<ClusterId> present;
  for (const auto& [id, server] : servers_) {
    if (server.disk.cluster) {
      present.insert(server.disk.cluster->id);
    }
  }
  if (present.size() > 1 && !is_excused()) {
    violated("two clusters exist");
  }
  // Losing a disk during a restore may lose a vote, so a second cluster can be created. But unless --found was used,
  // only one of the clusters may serve clients.
  if (!was_told_to_found_ && std::ranges::count_if(present, [this](const ClusterId& id) { return serves(id); }) > 1) {
    violated("two clusters serve (R-422)");
  }
  for (auto& [id, facts] : ledger_) {
    const auto alive = static_cast<std::size_t>(std::ranges::count_if(facts.cluster.founders, [&](const Founder& each) {
      const auto server = servers_.find(each.seat.id);
      return server != servers_.end() && server->second.incarnation == each.seat.incarnation &&
             server->second.disk.cluster && server->second.disk.cluster->id == id;
    }));
    facts.has_served = facts.has_served || alive >= majority(facts.cluster.founders.size());
  }
}

void FoundingWorld::violated(const std::string& law) {
  if (violation_.empty()) {
    violation_ = law + "\n" + describe();
  }
}

std::string FoundingWorld::describe() const {
  std::string lines;
  for (const auto& [id, server] : servers_) {
    lines += "server " + std::to_string(raw(id)) + (server.incarnation ? " " : " empty") +
             (server.incarnation ? paxos::describe(*server.incarnation).substr(0, 4) : "") + " enrolled [" +
             paxos::describe(server.disk.enrolled) + "] cluster " +
             (server.disk.cluster ? paxos::describe(server.disk.cluster->id).substr(0, 4) : "none") + ": " +
             (server.founding ? paxos::describe(server.founding->report()) : "down") + "\n";
  }
  return lines;
}

}  // namespace quorate::paxos
