#include "sim/zookeeper/replica_server.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/ensure.hpp"
#include "sim/cluster/place.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t look_us = 50'000;        // Loops wake so often without a reason.
constexpr std::int64_t own_turn_us = 20;        // Until the replica's own loop comes to its clients.
constexpr std::uint64_t connections_step = 16;  // Ids of different servers never meet.

// Until a supervisor edits them all files are the same: spare machines are listed nowhere, and somebody has to ask for
// them.
std::vector<wire::ServerLine> server_lines(const Knobs& knobs, std::size_t machines,
                                           const std::optional<Deployment>& deployment) {
  std::vector<wire::ServerLine> lines;
  for (std::uint32_t id = 1; id <= machines; ++id) {
    if (deployment ? !deployment->listed.contains(NodeId{id}) : knobs.spares > 0 && id > knobs.servers) {
      continue;
    }
    const auto role = deployment || id <= knobs.servers ? raft::MemberRole::voter : raft::MemberRole::learner;
    const auto line = wire::parse_server_line(fmt::format("server.{}", id), place_of(NodeId{id}, role));
    ensure(line.has_value(), "a machine's place is a server line");
    lines.push_back(*line);
  }
  return lines;
}

}  // namespace

ReplicaServer::Handed::Handed(const replica::Submission& original)
    : submission(original), request(original.request), reads(original.reads) {
  words.reserve(2 * original.credentials.size());
  for (const tree::Identity& each : original.credentials) {
    const std::string& scheme = words.emplace_back(each.scheme);
    const std::string& id = words.emplace_back(each.id);
    credentials.push_back({.scheme = scheme, .id = id});
  }
  submission.request = request;
  submission.reads = reads;
  submission.credentials = credentials;
}

ReplicaServer::ReplicaServer(NodeId id, const Surroundings& around, const raft::Configuration& founding,
                             bool is_founder, std::uint64_t seed, const std::vector<ReplicaServer*>& all,
                             const Chronicle& chronicle)
    : Server(id, around, founding, is_founder, seed),
      all_(all),
      chronicle_(chronicle),
      chance_(seed + 1),
      last_connection_(raw(id)) {}

// ---- Its life.

std::unique_ptr<Program> ReplicaServer::boot(Counters& counters) {
  auto program =
      std::make_unique<ReplicaProgram>(id(), around(), chronicle_, counters, [this](std::size_t loop) { wake(loop); });
  program_ = program.get();
  loops_ = std::vector<Loop>(around().knobs.client_loops);
  listed_ = server_lines(around().knobs, all_.size(), deployment());
  listed_ids_ = replica::listed_ids(listed_);
  reports_files_ = !deployment() || !deployment()->is_old_release;
  listings_.emplace(id(), listed_);
  joiners_.emplace(listed_, around().knobs.timing.election_us / 1000);
  later(look_us, [this] { look_after_time(); });
  return program;
}

// Where the machine stands, its system closes what the process had open; without power there is silence.
void ReplicaServer::ended(bool power) {
  for (const Connection& connection : std::exchange(connections_, {})) {
    if (!power) {
      hang_up_on(connection);
    }
  }
}

void ReplicaServer::look_after_time() {
  later(clock().world_us(look_us), [this] { look_after_time(); });
  program_->reconnect();
  hear_strangers();
  admit();
  program_->replica().set_disk_space(is_low_on_space() ? replica::DiskSpace::low : replica::DiskSpace::enough,
                                     log_room());
  for (std::size_t loop = 0; loop < loops_.size(); ++loop) {
    program_->loops()[loop].front.tick(now());
    wake(loop);
  }
}

// Who is no member asks everybody whether it may be one, and says which data directory it has (server::PeerDesk).
void ReplicaServer::hear_strangers() {
  for (const ReplicaServer* other : all_) {
    if (other->twin() != 0) {
      hear_twin(other->id(), other->twin());
    }
    const raft::Member* member = raft::find_member(core().configuration(), other->id());
    const bool is_stranger = member == nullptr || member->incarnation_high != other->incarnation();
    const bool is_cut = around().network.is_cut(other->id(), id()) || around().network.is_cut(id(), other->id());
    if (is_stranger && !is_cut && other->is_serving() && !other->is_paused()) {
      const raft::Member it = other->as_member(raft::MemberRole::voter);
      program_->replica().set_candidate(it.id, {.high = it.incarnation_high, .low = it.incarnation_low});
      const paxos::Seat seat{.id = it.id, .incarnation = {.high = it.incarnation_high, .low = it.incarnation_low}};
      joiners_->asked(seat, false, now());
      joiners_->found_at_home(seat);
    }
  }
}

// F-702: it asks as everybody does, while the member of its number may be here.
void ReplicaServer::hear_twin(NodeId id, std::uint64_t incarnation) {
  const paxos::Seat seat{.id = id, .incarnation = {.high = incarnation, .low = raw(id)}};
  program_->replica().set_candidate(id, {.high = seat.incarnation.high, .low = seat.incarnation.low});
  joiners_->asked(seat, is_linked(id), now());
}

// Nobody who asks takes the place of a member that is here.
void ReplicaServer::judge_admission(const std::vector<raft::Member>& target) const {
  for (const raft::Member& member : core().configuration().members) {
    const auto same = std::ranges::find(target, member.id, &raft::Member::id);
    const bool stays = same != target.end() && same->incarnation_high == member.incarnation_high;
    if (!stays && !raft::is_awaited(member) && is_linked(member.id)) {
      around().judges.violate("F-702",
                              fmt::format("server {} is here, and another one takes its place", raw(member.id)));
    }
  }
}

// Who asks is taken in, and who lost its disk replaced, by the rule that servers have for it.
void ReplicaServer::admit() {
  if (core().role() != raft::Role::leader) {
    joiners_->pause();
    return;
  }
  const bool uses_files = around().knobs.is_managed_by_files && reports_files_;
  if (uses_files && manage_by_files()) {
    return;
  }
  const std::map<NodeId, std::string>& departed = program_->replica().departed();
  joiners_->set_departed(uses_files ? listings_->still_listed(departed) : departed);
  joiners_->set_refused(program_->replica().refused_joiners());
  std::optional<replica::Joiners::Step> step =
      joiners_->next(core().configuration(), [this](NodeId id) { return is_linked(id); }, now());
  if (!step) {
    return;
  }
  judge_admission(step->target);
  if (program_->replica().change_members(std::move(step->target))) {
    ++admissions_;
    around().trace.event(id(), "admits", step->words);
  } else {
    joiners_->put_off();
  }
}

// The leader's part of R-420, as in server::PeerDesk. Returns whether a retirement has begun.
bool ReplicaServer::manage_by_files() {
  if (std::exchange(led_term_, core().term()) != core().term()) {
    listings_->reset();
  }
  const auto report_of = [this](NodeId member) {
    const ReplicaServer& other = *all_[raw(member) - 1];
    const std::span<const raft::Progress> peers = core().peers();
    const auto peer = std::ranges::find(peers, member, &raft::Progress::id);
    return replica::MemberReport{.is_linked = is_linked(member),
                                 .has_acknowledged = peer != peers.end() && peer->match() > Index{},
                                 .listed = other.reports_files_ ? &other.listed_ids_ : nullptr};
  };
  listings_->observe(core().configuration(), report_of, now());
  paxos::Seats answering;  // Every machine is at the address of its id.
  for (const ReplicaServer* other : all_) {
    const bool is_cut = around().network.is_cut(other->id(), id()) || around().network.is_cut(id(), other->id());
    if (other->is_serving() && other->reports_files_ && !is_cut) {
      answering.push_back({.id = other->id(), .incarnation = {.high = other->incarnation(), .low = raw(other->id())}});
    }
  }
  for (const paxos::Seat& seat :
       listings_->recalled(core().configuration_at(core().commit_index()).configuration, answering)) {
    if (paxos::holds(answering, seat)) {
      all_[raw(seat.id) - 1]->recall();
    }
  }
  const std::optional<replica::Joiners::Step> step = listings_->retire(core().configuration());
  if (!step) {
    return false;
  }
  check_retirement(step->target);
  if (!program_->replica().change_members(step->target)) {
    return false;
  }
  ++retirements_;
  around().trace.event(id(), "retires", step->words);
  return true;
}

// R-420, against the files that the running processes have really read, including those that cannot report them.
void ReplicaServer::check_retirement(const std::vector<raft::Member>& target) const {
  const std::vector<raft::Member>& members = core().configuration().members;
  for (const raft::Member& gone : members) {
    const auto keeps_it = [&](const raft::Member& member) {
      const std::vector<NodeId>& ids = all_[raw(member.id) - 1]->listed_ids_;
      return is_linked(member.id) && (member.id == gone.id || std::ranges::find(ids, gone.id) != ids.end());
    };
    if (std::ranges::find(target, gone) == target.end() && std::ranges::any_of(members, keeps_it)) {
      around().judges.violate("R-420",
                              fmt::format("server {} is retired while it is reachable or listed", raw(gone.id)));
    }
  }
}

bool ReplicaServer::is_linked(NodeId member) const {
  const ReplicaServer& other = *all_[raw(member) - 1];
  const raft::Member* known = raft::find_member(core().configuration(), member);
  return known != nullptr && known->incarnation_high == other.incarnation() && other.is_serving() &&
         !around().network.is_cut(member, id()) && !around().network.is_cut(id(), member);
}

// ---- Client loops.

void ReplicaServer::wake(std::size_t loop) {
  if (!std::exchange(loops_[loop].is_due, true)) {
    later(loop == 0 ? own_turn_us : chance_.between(0, around().knobs.loop_lag_us), [this, loop] { serve(loop); });
  }
}

void ReplicaServer::serve(std::size_t number) {
  Loop& loop = loops_[number];
  loop.is_due = false;
  ReplicaProgram::ClientLoop& clients = program_->loops()[number];
  // Before the mail: a refusal is older than the answers to later writes.
  for (; !loop.refused.empty(); loop.refused.pop_front()) {
    clients.front.refused(loop.refused.front()->submission, loop.refused.front()->refusal);
  }
  for (const ReplicaProgram::Barrier& barrier : std::exchange(clients.barriers, {})) {
    if (barrier.has_passed) {
      clients.front.barrier_passed(barrier.id);
    } else {
      clients.front.barrier_refused(barrier.id);
    }
  }
  clients.front.set_leader_contact(program_->replica().leader_contact(), program_->replica().contact_while_flushing());
  if (clients.front.serve(clients.mail, now())) {
    wake(number);
  }
  if (const std::optional<replica::ReadBarrier> barrier = clients.front.take_barrier()) {
    later(number == 0 ? 0 : chance_.between(0, around().knobs.loop_lag_us), [this, number, id = *barrier] {
      program_->read_index(number, id, now());
      turn();
    });
  }
  clients.front.take_touches(touches_);
  for (const replica::Front::Touch& touch : touches_) {
    program_->replica().touch(touch.session, touch.at);
  }
  gather(number);
  answer(number);
  turn();
}

void ReplicaServer::gather(std::size_t number) {
  replica::Front& front = program_->loops()[number].front;
  Loop& loop = loops_[number];
  for (const replica::Submission& submission : front.submissions()) {
    if (!front.is_wanted(submission)) {
      continue;
    }
    if (number != 0) {
      loop.handed.push_back(std::make_unique<Handed>(submission));
    } else if (!program_->submit(0, submission)) {
      front.refused(submission, program_->replica().last_refusal());
    }
  }
  front.clear_submissions();
  if (!loop.handed.empty() && !std::exchange(loop.is_handing, true)) {
    later(chance_.between(0, around().knobs.loop_lag_us), [this, number] { submit_handed(number); });
  }
}

void ReplicaServer::submit_handed(std::size_t number) {
  Loop& loop = loops_[number];
  loop.is_handing = false;
  for (; !loop.handed.empty(); loop.handed.pop_front()) {
    if (!program_->submit(static_cast<std::uint32_t>(number), loop.handed.front()->submission)) {
      loop.handed.front()->refusal = program_->replica().last_refusal();
      loop.refused.push_back(std::move(loop.handed.front()));
      wake(number);
    }
  }
  turn();
}

void ReplicaServer::answer(std::size_t number) {
  replica::Front& front = program_->loops()[number].front;
  front.take_actions(actions_);
  for (const replica::Front::Action& action : actions_) {
    Connection* connection = find(number, action.connection);
    for (std::string_view bytes = front.outgoing(action.connection); !bytes.empty();
         bytes = front.outgoing(action.connection)) {
      connection->newest_out = std::max(connection->newest_out, after_us(around().scheduler.now(), draw_trip_us()));
      around().scheduler.at(connection->newest_out, [client = connection->client, id = connection->id,
                                                     copy = std::string(bytes)] { client->receive(id, copy); });
      front.sent(action.connection, bytes.size());
    }
    if (action.close) {
      hang_up_on(*connection);
      front.closed(action.connection);
      std::erase_if(connections_, [id = connection->id](const Connection& each) { return each.id == id; });
    }
  }
}

// ---- Connections.

ReplicaServer::Connection* ReplicaServer::find(ConnectionId id) {
  const auto at = std::ranges::find(connections_, id, &Connection::id);
  return at == connections_.end() ? nullptr : &*at;
}

ReplicaServer::Connection* ReplicaServer::find(std::size_t loop, replica::ConnectionRef ref) {
  const auto at = std::ranges::find_if(
      connections_, [&](const Connection& each) { return each.is_accepted && each.loop == loop && each.ref == ref; });
  return at == connections_.end() ? nullptr : &*at;
}

ConnectionId ReplicaServer::connect(ClientEnd& client) {
  if (!is_serving() || is_crowded()) {
    return ConnectionId{};
  }
  last_connection_ += connections_step;
  connections_.push_back(Connection{.id = ConnectionId{last_connection_},
                                    .client = &client,
                                    .loop = static_cast<std::size_t>(chance_.below(loops_.size())),
                                    .ref = {}});
  return ConnectionId{last_connection_};
}

void ReplicaServer::send(ConnectionId id, std::string bytes) {
  if (Connection* connection = find(id)) {
    send(*connection, Arrival{.bytes = std::move(bytes)});
  }
}

void ReplicaServer::hang_up(ConnectionId id) {
  if (Connection* connection = find(id)) {
    send(*connection, Arrival{.bytes = {}, .is_end = true});
  }
}

void ReplicaServer::send(Connection& connection, Arrival&& arrival) {
  connection.newest_in = std::max(connection.newest_in, after_us(around().scheduler.now(), draw_trip_us()));
  connection.under_way.push_back(std::move(arrival));
  schedule_arrival(connection.newest_in, connection.id);
}

// Of whatever is the next; it waits in the socket while the process stands still.
void ReplicaServer::schedule_arrival(MonoTime when, ConnectionId id) {
  around().scheduler.at(when, [this, id] {
    if (is_paused()) {
      schedule_arrival(paused_until(), id);
    } else {
      arrive(id);
    }
  });
}

void ReplicaServer::arrive(ConnectionId id) {
  Connection* connection = find(id);
  if (connection == nullptr) {
    return;
  }
  const Arrival arrival = std::move(connection->under_way.front());
  connection->under_way.pop_front();
  replica::Front& front = program_->loops()[connection->loop].front;
  if (!std::exchange(connection->is_accepted, true)) {
    connection->ref = front.open("10.0.0.1", 5000, now());
  }
  if (arrival.is_end) {
    front.closed(connection->ref);
    std::erase_if(connections_, [id](const Connection& each) { return each.id == id; });
    return;
  }
  front.receive(connection->ref, arrival.bytes, now());
  wake(connection->loop);
}

void ReplicaServer::hang_up_on(const Connection& connection) {
  const MonoTime when = std::max(connection.newest_out, after_us(around().scheduler.now(), draw_trip_us()));
  around().scheduler.at(when, [client = connection.client, id = connection.id] { client->hung_up(id); });
}

}  // namespace quorate::sim
