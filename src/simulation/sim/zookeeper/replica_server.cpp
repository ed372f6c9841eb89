#include "simulation/sim/zookeeper/replica_server.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/replica/sessions/session_expirer.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t look_us = 50'000;        // The interval at which idle client loops wake up.
constexpr std::int64_t own_turn_us = 20;        // The wake-up delay of loop 0, which shares the replica's thread.
constexpr std::uint64_t connections_step = 16;  // Keeps the connection ids of different servers distinct.

}  // namespace

ReplicaServer::ReplicaServer(NodeId id, const Surroundings& around, raft::Configuration& founding, bool is_founder,
                             std::uint64_t seed, const std::vector<ReplicaServer*>& all, const Chronicle& chronicle)
    : Server(id, around, founding, is_founder, seed),
      all_(all),
      chronicle_(chronicle),
      chance_(seed + 1),
      last_connection_(raw(id)) {}

// ---- The process's life cycle.

const formats::ContentFormat& ReplicaServer::format() const {
  return wire::content_format;
}

void ReplicaServer::boot(host::StartOptions& options, Counters& counters) {
  if (history_ != nullptr) {
    options.before_log = [this](const storage::DataDirectory& directory, std::uint64_t last_run) {
      history_->prepare(directory.identity(), last_run);
    };
  }
  zookeeper_.emplace(id(), around(), chronicle_, counters, history_, [this](std::size_t loop) { wake(loop); });
  loops_ = std::vector<Loop>(around().knobs.client_loops);
  eviction_ = {};
  is_evicting_ = false;
  contact_ = {};
  later(look_us, [this, &counters] { look_after_time(counters); });
}

node::Node& ReplicaServer::begin(Restart restart, Counters& counters) {
  // A server that an operator has restored from a copy of its directory may show that copy's older state (F-706).
  read_floor_.on_start(incarnation(), restart.stored.log.loss && !wear().is_copy);
  zookeeper_->begin(std::move(restart));
  membership_.emplace(*this, all_, around(), counters);
  return zookeeper_->replica().node();
}

MonoTime ReplicaServer::deadline(MonoTime now) const {
  const MonoTime regular = Server::deadline(now);
  return node().is_ready_leader() ? zookeeper_->replica().expirer().next_deadline(regular) : regular;
}

void ReplicaServer::observe_output(const node::Output& /*output*/) {
  if (time_checker_ != nullptr) {
    time_checker_->after_turn(zookeeper_->replica(), ticked_at());
  }
}

void ReplicaServer::before_snapshot() {
  if (history_ != nullptr) {
    history_->seal();
  }
}

void ReplicaServer::before_snapshot_is_written() {
  if (history_ != nullptr) {
    history_->flush();
  }
}

void ReplicaServer::after_installation() {
  if (history_ != nullptr) {
    history_->installed();
  }
  for (std::size_t loop = 0; loop < loops_.size(); ++loop) {
    wake(loop);
  }
}

// If only the process ends, the kernel closes its connections. After a power failure the clients are not notified.
void ReplicaServer::ended(bool power) {
  if (on_end_) {
    on_end_();
  }
  if (membership_) {  // `membership_` is empty after a failed start, which leaves no replica to query.
    const raft::Core& raft_core = zookeeper_->replica().core();
    const Index flushed = std::min(raft_core.applied_index(), raft_core.durable_index());
    read_floor_.on_end(zookeeper_->replica().tree().last_zxid(),
                       static_cast<std::int64_t>(raw(raft_core.applied_index()) - raw(flushed)));
  }
  membership_.reset();
  zookeeper_.reset();
  if (history_ != nullptr) {
    history_->end(power);
  }
  for (const Connection& connection : std::exchange(connections_, {})) {
    if (!power) {
      hang_up_on(connection);
    }
  }
}

void ReplicaServer::look_after_time(Counters& counters) {
  later(clock().world_us(look_us), [this, &counters] { look_after_time(counters); });
  if (history_ != nullptr) {
    history_->tick();
  }
  const replica::Replica& state = zookeeper_->replica();
  is_evicting_ = eviction_.update(is_low_on_space() && takes_clients(), core().log().last().index,
                                  state.stats().newest_foreign_write, now());
  counters.eviction_rounds += is_evicting_ ? 1U : 0U;
  for (std::size_t loop = 0; loop < loops_.size(); ++loop) {
    zookeeper_->loops()[loop].front.tick(now());
    wake(loop);
  }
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
  ReplicaProcess::ClientLoop& clients = zookeeper_->loops()[number];
  // `news` holds refusals of writes, and `mail` holds replies. Take `news` first, so that a refusal reaches the client
  // before the replies to later writes.
  clients.front.take_news(clients.news);
  const node::Node& state = node();
  if (!is_evicting_ && !state.is_forming()) {
    contact_ = state.contact().last_contact();
  }
  clients.front.set_leader_contact(contact_);
  const replica::FrontStats& stats = clients.front.stats();
  const auto [requests, sessions] = std::pair(stats.requests_delayed_by_caps, stats.sessions_delayed_by_caps);
  const std::uint64_t saved = stats.barriers_saved;
  if (clients.front.serve(clients.mail, now())) {
    wake(number);
  }
  barriers_saved_ += stats.barriers_saved - saved;
  delayed_requests_ += stats.requests_delayed_by_caps - requests;
  delayed_sessions_ += stats.sessions_delayed_by_caps - sessions;
  set_alarm(number);
  clients.front.take_output(output_);
  const bool needs_turn = number == 0 && output_.concerns_replica();
  if (number == 0) {
    hand_over(0, output_);
  } else if (output_.concerns_replica()) {
    loop.handed.push_back(output_.detach());
    if (!std::exchange(loop.is_handing, true)) {
      later(chance_.between(0, around().knobs.loop_lag_us), [this, number] { take_handed(number); });
    }
  }
  answer(number);
  if (clients.front.has_waiting_events()) {
    wake(number);
  }
  if (needs_turn) {
    turn();
  }
}

void ReplicaServer::set_alarm(std::size_t number) {
  MonoTime& alarm = loops_[number].alarm;
  const MonoTime latest = alarm > now() ? alarm : after_us(now(), look_us);
  if (const MonoTime due = zookeeper_->loops()[number].front.next_turn(latest); due < latest && due > now()) {
    alarm = due;
    later(clock().world_us(elapsed_us(now(), due)) + 1, [this, number] { wake(number); });
  }
}

void ReplicaServer::hand_over(std::size_t number, const replica::FrontOutput& output) {
  zookeeper_->take(number, output, now());
  if (!zookeeper_->loops()[number].news.empty()) {
    wake(number);
  }
  for (const replica::HistoryRequest& request : output.history_requests) {
    later(chance_.between(0, around().knobs.loop_lag_us), [this, number, request] {
      zookeeper_->loops()[number].front.answer_history(request.connection, history_->answer(request));
      wake(number);
    });
  }
}

void ReplicaServer::take_handed(std::size_t number) {
  Loop& loop = loops_[number];
  loop.is_handing = false;
  for (; !loop.handed.empty(); loop.handed.pop_front()) {
    hand_over(number, loop.handed.front());
  }
  turn();
}

void ReplicaServer::answer(std::size_t number) {
  replica::Front& front = zookeeper_->loops()[number].front;
  for (const replica::Front::Action& action : output_.actions) {
    Connection* connection = find(number, action.connection);
    for (std::string_view bytes = front.outgoing(action.connection); !bytes.empty();
         bytes = front.outgoing(action.connection)) {
      connection->newest_out = std::max(connection->newest_out, after_us(around().scheduler.now(), draw_trip_us()));
      around().scheduler.at(connection->newest_out, [client = connection->client, id = connection->id,
                                                     copy = std::string(bytes)] { client->receive(id, copy); });
      front.sent(action.connection, bytes.size());
    }
    if (action.close) {
      connection->client->closing(connection->id, action.abort ? replica::CloseReason::none : action.reason);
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

ConnectionId ReplicaServer::connect(ClientEnd& client, std::vector<replica::VerifiedIdentity> identities) {
  if (!is_serving() || is_crowded() || (around().judges.is_retired() && !client.outlives_loss())) {
    return ConnectionId{};
  }
  last_connection_ += connections_step;
  connections_.push_back(Connection{.id = ConnectionId{last_connection_},
                                    .client = &client,
                                    .loop = static_cast<std::size_t>(chance_.below(loops_.size())),
                                    .ref = {},
                                    .identities = std::move(identities)});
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

// Schedules the delivery of the connection's next data. While the process is paused, the data waits in the socket.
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
  replica::Front& front = zookeeper_->loops()[connection->loop].front;
  if (!std::exchange(connection->is_accepted, true)) {
    connection->ref = front.open("10.0.0.1", 5000, now());
    for (const replica::VerifiedIdentity& identity : connection->identities) {
      (void)front.add_identity(connection->ref, identity);  // On failure, the front closes the connection.
    }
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
