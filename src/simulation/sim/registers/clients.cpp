#include "simulation/sim/registers/clients.hpp"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t patience_us = 3'000'000;
constexpr std::int64_t retry_us = 20'000;

}  // namespace

Clients::Clients(const Surroundings& around, const std::vector<RegisterServer*>& servers, Replay& replay,
                 const Group& group, Prng prng)
    : around_(around), servers_(servers), replay_(replay), group_(group), prng_(prng), last_mark_(group.first_mark) {
  for (unsigned key = 0; key < group.keys; ++key) {
    keys_.push_back(history_.key("r" + std::to_string(group.first_key + key)));
  }
  clients_.resize(group.clients);
  for (Client& client : clients_) {
    client.id = ClientId{++last_id_};
    client.target = draw_server();
    client.seen.assign(group.keys, 0);
  }
}

void Clients::begin() {
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    think(i);
  }
}

std::size_t Clients::waiting() const {
  return static_cast<std::size_t>(std::ranges::count_if(clients_, &Client::is_waiting));
}

NodeId Clients::draw_server() {
  return servers_[prng_.below(servers_.size())]->id();
}

void Clients::think(std::size_t number) {
  const std::int64_t mean = static_cast<std::int64_t>(clients_.size()) * 1'000'000 / group_.requests_per_second;
  around_.scheduler.after(prng_.between(0, 2 * mean), [this, number] {
    if (!stopped_) {
      call(number);
    }
  });
}

void Clients::call(std::size_t number) {
  Client& client = clients_[number];
  const auto key = static_cast<std::uint32_t>(prng_.below(keys_.size()));
  client.write =
      RegisterWrite{.mark = 0, .key = group_.first_key + key, .value = static_cast<std::int64_t>(++last_mark_)};
  if (prng_.below(100) < around_.knobs.reads_percent) {
    client.kind = Operation::Kind::read;
    client.position = history_.read(client.id, keys_[key], now());
  } else if (prng_.chance(1, 5)) {
    client.kind = Operation::Kind::compare_and_set;
    client.write.is_compare_and_set = true;
    client.write.expected = client.seen[key];
    client.position = history_.compare_and_set(client.id, keys_[key], client.write.expected, client.write.value, now());
  } else {
    client.kind = Operation::Kind::write;
    client.position = history_.write(client.id, keys_[key], client.write.value, now());
  }
  client.is_waiting = true;
  client.is_open = false;
  client.floor = replay_.floor();
  client.deadline = after_us(around_.scheduler.now(), patience_us);
  if (!client.is_watched) {
    watch(number);
  }
  attempt(number);
}

// Schedules the timeout. There is one timer per client instead of one per call, because calls rarely time out.
void Clients::watch(std::size_t number) {
  clients_[number].is_watched = true;
  around_.scheduler.at(clients_[number].deadline, [this, number] {
    Client& client = clients_[number];
    client.is_watched = false;
    if (client.is_waiting && client.deadline > around_.scheduler.now()) {
      watch(number);
    } else if (client.is_waiting) {
      timed_out(number);
    }
  });
}

// Sends the client's current call. Every attempt gets a new id (`mark`), so that the checker can verify that a refused
// attempt never reaches the log (I-204).
void Clients::attempt(std::size_t number) {
  Client& client = clients_[number];
  client.write.mark = ++last_mark_;
  ++client.attempt;
  const Ticket ticket{.client = static_cast<std::uint32_t>(number), .attempt = client.attempt};
  around_.scheduler.after(draw_trip_us(), [this, ticket] {
    if (is_awaited(ticket)) {
      ask(ticket.client, [this, ticket](const Answer& answer) {
        around_.scheduler.after(draw_trip_us(), [this, ticket, answer] {
          if (is_awaited(ticket)) {
            answered(ticket.client, answer);
          }
        });
      });
    }
  });
}

bool Clients::is_awaited(Ticket ticket) const {
  return clients_[ticket.client].is_waiting && clients_[ticket.client].attempt == ticket.attempt;
}

void Clients::ask(std::size_t number, const Reply& reply) {
  Client& client = clients_[number];
  const auto at = std::ranges::find(servers_, client.target, &RegisterServer::id);
  ensure(at != servers_.end(), "a client's target is one of the servers");
  if (!(*at)->is_serving()) {
    reply(Answer{.kind = Answer::Kind::refused});  // The server is down and refuses the connection.
  } else if (client.kind != Operation::Kind::read) {
    client.is_open = true;
    (*at)->write(client.write, reply);
  } else if (group_.level == ReadLevel::sequential) {
    (*at)->read_here(client.write.key, client.known, reply);
  } else {
    (*at)->read(client.write.key, reply);
  }
}

void Clients::answered(std::size_t number, const Answer& answer) {
  Client& client = clients_[number];
  client.is_open = false;
  if (answer.kind == Answer::Kind::refused) {
    if (client.kind != Operation::Kind::read) {
      around_.judges.refused(client.write.mark);
    }
    retry_elsewhere(number, answer.leader);
    return;
  }
  client.is_waiting = false;
  ++answered_;
  hold_against_log(client, answer);
  client.known = std::max(client.known, answer.index);
  seen_.push_back({.index = answer.index, .position = client.position});
  std::int64_t& seen = client.seen[client.write.key - group_.first_key];
  history_.done(client.position, now(), client.kind == Operation::Kind::write ? 0 : answer.value);
  if (client.kind == Operation::Kind::read) {
    seen = answer.value;
  } else if (client.kind == Operation::Kind::write || answer.value == 1) {
    seen = client.write.value;
  }
  think(number);
}

// Checks a reply against the log (I-502). A sequential read only has to be as new as what its own client has seen.
void Clients::hold_against_log(const Client& client, const Answer& answer) {
  const bool is_strict = group_.level == ReadLevel::linearizable;
  const std::string wrong = client.kind == Operation::Kind::read
                                ? replay_.judge_read(client.write.key, answer.value, answer.index,
                                                     is_strict ? client.floor : client.known, is_strict)
                                : replay_.judge_write(client.write, answer.index, answer.value == 1, client.floor);
  if (around_.judges.checks("I-502", around_.judges.unless_rolled_back()) && !wrong.empty()) {
    around_.judges.violate("I-502", wrong);
  }
}

void Clients::retry_elsewhere(std::size_t number, NodeId hint) {
  Client& client = clients_[number];
  client.target = raw(hint) != 0 && hint != client.target ? hint : draw_server();
  const Ticket ticket{.client = static_cast<std::uint32_t>(number), .attempt = ++client.attempt};
  around_.scheduler.after(prng_.between(1, retry_us), [this, ticket] {
    if (is_awaited(ticket)) {
      attempt(ticket.client);
    }
  });
}

// A write that is still in flight has an unknown outcome, so its client continues under a new id. Any other call had no
// effect, and is recorded as failed.
void Clients::timed_out(std::size_t number) {
  Client& client = clients_[number];
  client.is_waiting = false;
  ++unanswered_;
  if (client.kind == Operation::Kind::read || !client.is_open) {
    history_.failed(client.position, now());
  } else {
    lost_.push_back({.mark = client.write.mark, .position = client.position});
    client.id = ClientId{++last_id_};
  }
  client.target = draw_server();
  think(number);
}

// Sorts by log index. At each index the write comes first, followed by the reads in the order of their calls.
std::vector<History::Position> Clients::logged_order() const {
  std::vector<Seen> all = seen_;
  for (const Lost& lost : lost_) {
    if (const Index index = replay_.index_of(lost.mark); index != Index{}) {
      all.push_back({.index = index, .position = lost.position});
    }
  }
  std::ranges::sort(all, {}, [this](const Seen& seen) {
    const bool is_read = history_.operations()[seen.position].kind == Operation::Kind::read;
    return std::tuple(seen.index, is_read, seen.position);
  });
  std::vector<History::Position> order;
  std::ranges::transform(all, std::back_inserter(order), &Seen::position);
  return order;
}

}  // namespace quorate::sim
