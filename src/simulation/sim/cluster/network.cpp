#include "simulation/sim/cluster/network.hpp"

#include <algorithm>
#include <bit>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/cluster/place.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

// Approximates an exponential distribution with integers only. Half of the results lie within the first half-life, a
// quarter within the second, and so on.
std::int64_t draw_exponential(std::int64_t average, Prng& prng) {
  const std::int64_t half_life = average * 693 / 1000;
  const int half_lives = std::countr_zero(prng.next_u64() | (std::uint64_t{1} << 20U));
  return half_life * half_lives + prng.between(0, half_life);
}

std::string address_text(NodeId id, unsigned generation, bool is_second_host) {
  return fmt::format("10.{}.{}.{}", generation % 256, is_second_host ? 1 : 0, raw(id));
}

}  // namespace

Network::Network(Scheduler& scheduler, Trace& trace, Prng prng)
    : scheduler_(scheduler),
      trace_(trace),
      prng_(prng),
      are_cuts_silent_(prng_.chance(1, 2)),
      cuts_messages_only_(prng_.chance(2, 3)) {}

std::size_t Network::link(NodeId from, NodeId to) {
  ensure(raw(from) < servers_max && raw(to) < servers_max, "server ids are below servers_max");
  return raw(from) * servers_max + raw(to);
}

// ---- Faults.

void Network::set_cuts(NodeId from, NodeId to, unsigned cuts) {
  if ((std::exchange(cuts_[link(from, to)], cuts) > 0) != (cuts > 0) && from != to) {
    trace_.link(from, to, cuts > 0);
  }
}

void Network::cut(NodeId from, NodeId to) {
  set_cuts(from, to, cuts_[link(from, to)] + 1);
}

void Network::mend(NodeId from, NodeId to) {
  set_cuts(from, to, std::max(cuts_[link(from, to)], 1U) - 1);
}

void Network::mend_bulk(NodeId from, NodeId to) {
  unsigned& cuts = bulk_cuts_[link(from, to)];
  cuts = std::max(cuts, 1U) - 1;
}

void Network::mend_all() {
  name_lag_us_ = 0;
  roads_.fill(Road{});
  bulk_cuts_.fill(0);
  for (std::uint32_t from = 0; from < servers_max; ++from) {
    hosts_[from].is_nameless = false;
    hosts_[from].published = hosts_[from].generation;
    for (std::uint32_t to = 0; to < servers_max; ++to) {
      set_cuts(NodeId{from}, NodeId{to}, 0);
    }
  }
}

void Network::silence(NodeId from, NodeId to, std::int64_t microseconds) {
  MonoTime& until = silent_until_[link(from, to)];
  until = std::max(until, after_us(scheduler_.now(), microseconds));
}

void Network::set_pace(NodeId id, std::int64_t microseconds, std::size_t segments_max) {
  host(id).pace_us = microseconds;
  host(id).segments_max = segments_max;
}

void Network::change_address(NodeId id, std::int64_t stale_us) {
  ++host(id).epoch;
  scheduler_.after(stale_us, [this, id, generation = ++host(id).generation] {
    host(id).published = std::max(host(id).published, generation);
  });
}

void Network::set_power(NodeId id, bool is_on) {
  host(id).has_power = is_on;
  if (!is_on) {
    ++host(id).epoch;
  }
}

// ---- The conditions that apply to connections and messages.

Network::Path Network::path(NodeId from, NodeId to) const {
  if (is_cut(from, to) && !drops_messages(from, to)) {
    return are_cuts_silent_ || scheduler_.now() < silent_until_[link(from, to)] ? Path::silent : Path::rejected;
  }
  return host(to).has_power ? Path::open : Path::silent;
}

std::int64_t Network::pace_us(NodeId one, NodeId other) const {
  return std::max(host(one).pace_us, host(other).pace_us);
}

std::size_t Network::segments_max(NodeId one, NodeId other) const {
  return std::max(host(one).segments_max, host(other).segments_max);
}

std::int64_t Network::draw_delay(NodeId from, NodeId to) {
  const std::int64_t longest = draw(weather_.tail_per_mille) ? weather_.tail_us : weather_.delay_max_us;
  const std::int64_t delay = prng_.between(weather_.delay_min_us, longest);
  const Road& road = roads_[link(from, to)];
  const std::int64_t detour = road.delay_us > 0 ? draw_exponential(road.delay_us, prng_) : 0;
  return delay + host(from).lag_us + host(to).lag_us + road.lag_us + detour;
}

bool Network::draw_loss(NodeId from, NodeId to) {
  return draw(std::max(weather_.loss_per_mille, roads_[link(from, to)].loss_per_mille));
}

// ---- Addresses.

std::optional<net::Address> Network::resolve(NodeId asker, const std::string& name, std::uint16_t port) {
  for (std::uint32_t id = 1; id < servers_max && !host(asker).is_nameless; ++id) {
    for (const bool is_second_host : {false, true}) {
      if (name == host_of(NodeId{id}, is_second_host)) {
        const unsigned generation = hosts_[id].published;
        const std::string text = address_text(NodeId{id}, generation, is_second_host);
        destinations_[text] = {.machine = NodeId{id}, .is_second_host = is_second_host, .generation = generation};
        return net::parse_address(text, port);
      }
    }
  }
  return std::nullopt;
}

// A machine that has moved to its second host keeps its first address too, and connects from either. Otherwise, in a
// cluster without a secret, a peer that has missed the move would refuse it until an operator intervenes.
net::Address Network::draw_source(NodeId id, bool is_behind_nat) {
  const Host& machine = host(id);
  if (id == outsider || (is_behind_nat && !machine.is_second_host)) {
    return *net::parse_address("10.255.255.255", 0);
  }
  return *net::parse_address(address_text(id, machine.generation, machine.is_second_host && prng_.chance(1, 2)), 0);
}

std::optional<Network::Destination> Network::find(const net::Address& address) const {
  const auto found = destinations_.find(address.host());
  if (found == destinations_.end() || found->second.generation != host(found->second.machine).generation) {
    return std::nullopt;
  }
  return found->second;
}

void Network::listen(NodeId id, bool is_second_host, Listener listener) {
  ensure(!listener || !host(id).listener, "one process listens on a machine");
  host(id).listener = std::move(listener);
  host(id).is_second_host = is_second_host;
}

const Network::Listener* Network::listener(const Destination& destination) const {
  const Host& there = host(destination.machine);
  return there.listener && there.is_second_host == destination.is_second_host ? &there.listener : nullptr;
}

}  // namespace quorate::sim
