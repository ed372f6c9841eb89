#include "simulation/sim/nemesis/nemesis.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t standing_ppm = -990'000;  // A frozen clock runs at 1 % of its speed.

}  // namespace

Nemesis::Nemesis(const Surroundings& around, std::vector<std::unique_ptr<Server>>& servers, const Workload& workload,
                 Prng prng)
    : around_(around),
      servers_(servers),
      workload_(workload),
      prng_(prng),
      supervisor_(around, servers, [this](Server& server) { down(server, false, start_us); }),
      down_until_(servers.size()),
      counts_(std::to_underlying(Fault::Kind::snapshot) + 1U) {}

void Nemesis::begin(const std::vector<Fault>& faults) {
  for (const Fault& fault : faults) {
    if (fault.kind == Fault::Kind::stale || fault.kind == Fault::Kind::put_back || fault.kind == Fault::Kind::relapse) {
      around_.scheduler.at(MonoTime{std::max<std::int64_t>(fault.at_us - fault.amount, 0)}, [this] {
        std::ranges::for_each(servers_, [](const auto& server) { server->remember_disk(); });
      });
    }
    around_.scheduler.at(MonoTime{fault.at_us}, [this, fault] {
      if (!is_healed_) {
        strike(fault);
      }
    });
  }
  if (prng_.chance(1, 16)) {
    guard_.allow_waits();
  }
  if (around_.knobs.scenario == Scenario::imported && prng_.chance(1, 2)) {
    host_other_cluster();
  }
  around_.judges.tell_of_configurations([this](NodeId leader) { lie_in_wait(leader); });
  supervise();
}

Server* Nemesis::find(NodeId id) const {
  const auto at = std::ranges::find(servers_, id, [](const auto& server) { return server->id(); });
  return at == servers_.end() ? nullptr : at->get();
}

Server& Nemesis::chosen(NodeId id) const {
  Server* server = raw(id) == 0 ? leader() : find(id);
  return server == nullptr ? *servers_.front() : *server;
}

NodeId Nemesis::neighbour(NodeId id, int step) const {
  const auto count = static_cast<int>(servers_.size());
  return NodeId{static_cast<std::uint32_t>((static_cast<int>(raw(id)) - 1 + step + count) % count + 1)};
}

void Nemesis::until(std::int64_t for_us, std::function<void()> undo) {
  around_.scheduler.after(for_us, [this, undo = std::move(undo)] {
    if (!is_healed_) {
      undo();
    }
  });
}

// Injects a fault, and traces and counts it. A fault that has no target, or that the cluster could not survive, is
// traced as "spared" and is not counted.
void Nemesis::strike(const Fault& drawn) {
  if (drawn.kind <= Fault::Kind::long_road) {
    may_hide_answers_ = true;
  }
  Server& server = chosen(drawn.server);
  Fault fault = drawn;
  fault.server = server.id();
  around_.trace.event(fault.server, "fault", describe(fault));
  if (!strike(fault, server)) {
    around_.trace.event(fault.server, "spared", name_of(fault.kind));
    return;
  }
  ++counts_[std::to_underlying(fault.kind)];
  if (fault.for_us > 0) {
    until(fault.for_us, [this, fault] { around_.trace.event(fault.server, "over", name_of(fault.kind)); });
  }
}

// This dispatch relies on the order of the groups in Fault::Kind.
bool Nemesis::strike(const Fault& fault, Server& server) {
  using Kind = Fault::Kind;
  if (fault.kind <= Kind::stray) {
    strike_weather(fault);
    return true;
  }
  if (fault.kind <= Kind::long_road) {
    return strike_links(fault, server);
  }
  if (fault.kind <= Kind::upgrade) {
    return strike_process(fault, server);
  }
  if (fault.kind <= Kind::ruin) {
    return strike_disk(fault, server);
  }
  return fault.kind <= Kind::strobe ? strike_clock(fault, server) : let_operators(fault, server);
}

// ---- The whole network.

void Nemesis::strike_weather(const Fault& fault) {
  using Kind = Fault::Kind;
  Weather& weather = around_.network.weather();
  const Weather fair;
  switch (fault.kind) {
    case Kind::loss:
      weather.loss_per_mille = static_cast<std::uint64_t>(fault.amount);
      return until(fault.for_us, [&weather] { weather.loss_per_mille = 0; });
    case Kind::vanish:
      weather.vanish_per_mille = static_cast<std::uint64_t>(fault.amount);
      return until(fault.for_us, [&weather] { weather.vanish_per_mille = 0; });
    case Kind::delay:
      weather.delay_max_us = fault.amount;
      return until(fault.for_us, [&weather, fair] { weather.delay_max_us = fair.delay_max_us; });
    case Kind::tail:
      weather.tail_per_mille = 50;
      weather.tail_us = fault.amount;
      return until(fault.for_us, [&weather] { weather.tail_per_mille = 0; });
    case Kind::repeat:
      weather.repeat_per_mille = static_cast<std::uint64_t>(fault.amount);
      weather.repeat_us = 5'000'000;
      return until(fault.for_us, [&weather] { weather.repeat_per_mille = 0; });
    case Kind::reorder:
      weather.reorders = true;
      return until(fault.for_us, [&weather] { weather.reorders = false; });
    case Kind::garble:
      weather.garble_per_mille = static_cast<std::uint64_t>(fault.amount);
      return until(fault.for_us, [&weather] { weather.garble_per_mille = 0; });
    case Kind::stray:
      return send_strays(after_us(around_.scheduler.now(), fault.for_us));
    default:
      fail("the fault is not a network fault");
  }
}

void Nemesis::send_strays(MonoTime end) {
  constexpr std::int64_t interval_us = 1'000'000;
  for (const auto& server : servers_) {
    const Server& namesake = *find(neighbour(server->id(), 1));
    if (server->is_serving() && !server->is_paused() && &namesake != server.get() && namesake.is_serving()) {
      greet_from_other_cluster(around_, *server, namesake);
    }
  }
  if (after_us(around_.scheduler.now(), interval_us) < end) {
    until(interval_us, [this, end] { send_strays(end); });
  }
}

// ---- Links.

// Cuts the selected links for the fault's duration. Returns false if the cluster is too small to have such a link.
bool Nemesis::cut_for(const Fault& fault, const std::function<bool(NodeId from, NodeId to)>& is_cut) {
  std::vector<std::pair<NodeId, NodeId>> cuts;
  for (const auto& from : servers_) {
    for (const auto& to : servers_) {
      if (from != to && is_cut(from->id(), to->id())) {
        cuts.emplace_back(from->id(), to->id());
        around_.network.cut(from->id(), to->id());
      }
    }
  }
  const bool is_one = !cuts.empty();
  until(fault.for_us, [this, cuts = std::move(cuts)] {
    for (const auto& [from, to] : cuts) {
      around_.network.mend(from, to);
    }
  });
  return is_one;
}

bool Nemesis::strike_links(const Fault& fault, Server& server) {
  const NodeId id = server.id();
  const auto side = [sides = fault.amount](NodeId of) { return (sides >> (raw(of) - 1)) & 1; };
  // Assigns each server other than `id` to group 0 or 1.
  const auto half = [id](NodeId of) { return (raw(of) - (of > id ? 1U : 0U)) % 2; };
  switch (fault.kind) {
    case Fault::Kind::isolate:
      return cut_for(fault, [id](NodeId from, NodeId to) { return (from == id) != (to == id); });
    case Fault::Kind::split:
      return cut_for(fault, [side](NodeId from, NodeId to) { return side(from) != side(to); });
    case Fault::Kind::bridge:
      return cut_for(fault,
                     [id, half](NodeId from, NodeId to) { return from != id && to != id && half(from) != half(to); });
    case Fault::Kind::star:
      return cut_for(fault, [id](NodeId from, NodeId to) { return from != id && to != id; });
    case Fault::Kind::ring:
      return cut_for(fault,
                     [this](NodeId from, NodeId to) { return to != neighbour(from, 1) && from != neighbour(to, 1); });
    case Fault::Kind::deaf:
      return cut_for(fault, [id](NodeId /*from*/, NodeId to) { return to == id; });
    case Fault::Kind::mute:
      return cut_for(fault, [id](NodeId from, NodeId /*to*/) { return from == id; });
    case Fault::Kind::flap:
      flap(server, std::max<std::int64_t>(fault.amount, 1), after_us(around_.scheduler.now(), fault.for_us));
      return true;
    case Fault::Kind::lag:
      around_.network.set_lag(id, fault.amount);
      until(fault.for_us, [this, id] { around_.network.set_lag(id, 0); });
      return true;
    case Fault::Kind::half_open:
      for (const auto& other : servers_) {
        if (other->id() != id) {
          around_.network.silence(id, other->id(), fault.for_us);
          around_.network.silence(other->id(), id, fault.for_us);
        }
      }
      return cut_for(fault, [id](NodeId from, NodeId to) { return (from == id) != (to == id); });
    case Fault::Kind::thin:
      thin_out(id, fault.for_us);
      return true;
    case Fault::Kind::narrow:
      around_.network.set_pace(id, fault.amount, static_cast<std::size_t>(2 + fault.at_us % 19));
      until(fault.for_us, [this, id] { around_.network.set_pace(id, 0); });
      return true;
    case Fault::Kind::nameless:
      around_.network.set_nameless(id, true);
      until(fault.for_us, [this, id] { around_.network.set_nameless(id, false); });
      return true;
    case Fault::Kind::slow_names:
      around_.network.set_name_lag(fault.amount);
      until(fault.for_us, [this] { around_.network.set_name_lag(0); });
      return true;
    case Fault::Kind::moved:
      around_.network.change_address(id, fault.amount);
      return true;
    case Fault::Kind::overtaken:
    case Fault::Kind::late_word:
    case Fault::Kind::late_mail:
      return be_late(fault, id);
    case Fault::Kind::poor_road:
    case Fault::Kind::gaps:
    case Fault::Kind::long_road:
      return strike_road(fault, id);
    default:
      fail("the fault is not a link fault");
  }
}

// Degrades the link from `from` to one peer. The fault's start time selects the peer.
bool Nemesis::strike_road(const Fault& fault, NodeId from) {
  if (servers_.size() < 2) {
    return false;
  }
  const auto others = static_cast<std::int64_t>(servers_.size()) - 1;
  const NodeId to = neighbour(from, static_cast<int>(1 + fault.at_us % others));
  if (fault.kind == Fault::Kind::gaps) {
    open_gap(from, to, fault.amount, after_us(around_.scheduler.now(), fault.for_us));
    return true;
  }
  Road& road = around_.network.road(from, to);
  if (fault.kind == Fault::Kind::poor_road) {
    road.loss_per_mille = static_cast<std::uint64_t>(fault.amount);
    until(fault.for_us, [&road] { road.loss_per_mille = 0; });
  } else {
    road.delay_us = fault.amount;
    until(fault.for_us, [&road] { road.delay_us = 0; });
  }
  return true;
}

// Delays the messages to or from a server. Links keep their order, so messages sent after the fault wait for the
// delayed ones. Only the fault `overtaken` reorders them.
bool Nemesis::be_late(const Fault& fault, NodeId id) {
  const auto set = [this, id, kind = fault.kind](std::int64_t late_us) {
    for (const auto& other : servers_) {
      Road& road = kind == Fault::Kind::late_word ? around_.network.road(id, other->id())
                                                  : around_.network.road(other->id(), id);
      (kind == Fault::Kind::overtaken ? road.detour_us : road.lag_us) = late_us;
    }
  };
  set(fault.amount);
  until(fault.for_us, [set] { set(0); });
  return servers_.size() > 1;
}

void Nemesis::open_gap(NodeId from, NodeId to, std::int64_t for_us, MonoTime end) {
  if (around_.scheduler.now() >= end) {
    return;
  }
  around_.network.cut(from, to);
  until(for_us, [this, from, to] { around_.network.mend(from, to); });
  until(for_us + prng_.between(1, 4 * for_us), [this, from, to, for_us, end] { open_gap(from, to, for_us, end); });
}

void Nemesis::thin_out(NodeId id, std::int64_t for_us) {
  const auto change = [this, id](void (Network::*what)(NodeId, NodeId)) {
    for (const auto& other : servers_) {
      (around_.network.*what)(id, other->id());
      (around_.network.*what)(other->id(), id);
    }
  };
  change(&Network::cut_bulk);
  until(for_us, [change] { change(&Network::mend_bulk); });
}

void Nemesis::flap(Server& server, std::int64_t every_us, MonoTime end) {
  if (around_.scheduler.now() >= end) {
    return;
  }
  const Fault cut{.kind = Fault::Kind::isolate, .for_us = every_us / 2};
  (void)strike_links(cut, server);
  until(every_us, [this, &server, every_us, end] { flap(server, every_us, end); });
}

// ---- Processes.

void Nemesis::down(Server& server, bool power, std::int64_t for_us, bool is_clean) {
  MonoTime& until = down_until_[raw(server.id()) - 1];
  until = std::max(until, after_us(around_.scheduler.now(), std::max(for_us, start_us)));
  if ((!server.is_up() && !server.is_bootstrapping() && !power) || is_occupied(server)) {
    return;
  }
  // A power loss also affects a machine whose process is down, because its page cache may hold unsynced data (F-302).
  if (is_clean) {
    server.stop();
  } else {
    server.crash(power);
  }
}

// Stops the server gracefully, as a rolling restart does, so that it has time to hand over its leadership.
void Nemesis::restart(Server& server, std::int64_t for_us) {
  if (!server.is_up() || server.is_paused()) {
    return down(server, false, for_us);
  }
  MonoTime& until = down_until_[raw(server.id()) - 1];
  until = std::max(until, after_us(around_.scheduler.now(), for_us));
  server.request_stop();
}

// F-704: runs a server of a different cluster on machine 2. Server 1, the only voter, has that machine in its
// configuration file, and must not start while the foreign server runs there.
void Nemesis::host_other_cluster() {
  if (servers_.size() > 1) {
    const Server& second = *servers_[1];
    other_cluster_.emplace(around_, Stranger::Kind::other_cluster, second, second.server_lines(std::nullopt));
    watch_sole_voter(0);
  }
}

// Checks periodically that server 1 has not started. After it has waited for two seconds, stops the foreign server.
void Nemesis::watch_sole_voter(unsigned looks_waiting) {
  constexpr std::int64_t interval_us = 500'000;
  constexpr unsigned looks_max = 4;
  const Server& voter = *servers_.front();
  if (around_.judges.checks("F-704", unless("hidden-cluster", may_hide_answers_)) && voter.has_joined()) {
    around_.judges.violate("F-704", "a sole voter starts, although a server that it lists follows in another cluster");
  }
  if (voter.has_joined() || looks_waiting == looks_max) {
    return other_cluster_.reset();
  }
  until(interval_us,
        [this, &voter, looks_waiting] { watch_sole_voter(looks_waiting + (voter.is_bootstrapping() ? 1U : 0U)); });
}

void Nemesis::storm(Server& server, std::int64_t every_us, MonoTime end) {
  if (around_.scheduler.now() >= end) {
    return;
  }
  down(server, prng_.chance(1, 2), start_us);
  until(every_us, [this, &server, every_us, end] { storm(server, every_us, end); });
}

void Nemesis::starve(Server& server, std::int64_t pause_max_us, MonoTime end) {
  if (around_.scheduler.now() >= end) {
    return;
  }
  if (server.is_up()) {
    server.pause(prng_.between(0, pause_max_us));
  }
  until(prng_.between(1, 2 * pause_max_us), [this, &server, pause_max_us, end] { starve(server, pause_max_us, end); });
}

bool Nemesis::strike_process(const Fault& fault, Server& server) {
  const bool was_up = server.is_up();
  switch (fault.kind) {
    case Fault::Kind::kill:
      down(server, false, fault.for_us);
      return was_up;
    case Fault::Kind::power:
      down(server, true, fault.for_us);
      return true;
    case Fault::Kind::power_all:
      for (const auto& each : servers_) {
        down(*each, true, fault.for_us);
      }
      return true;
    case Fault::Kind::pause:
      if (was_up) {
        server.pause(fault.for_us);
      }
      return was_up;
    case Fault::Kind::storm:
      storm(server, std::max(fault.amount, start_us), after_us(around_.scheduler.now(), fault.for_us));
      return true;
    case Fault::Kind::starve:
      starve(server, std::max<std::int64_t>(fault.amount, 1), after_us(around_.scheduler.now(), fault.for_us));
      return true;
    case Fault::Kind::uneven:
      server.set_speed(fault.amount);
      until(fault.for_us, [&server] { server.set_speed(100); });
      return true;
    case Fault::Kind::crowded:
      server.set_crowded(true);
      until(fault.for_us, [&server] { server.set_crowded(false); });
      return true;
    case Fault::Kind::upgrade:
      server.set_upgraded(fault.amount == 0);
      restart(server, fault.for_us);
      return was_up;
    default:
      fail("the fault is not a process fault");
  }
}

// ---- Disks.

// Cuts the machine's power, because no signal can kill a process that is blocked on its disk.
void Nemesis::end_hang(Server& server) {
  server.set_hung(false);
  down(server, true, start_us);
}

bool Nemesis::strike_disk(const Fault& fault, Server& server) {
  switch (fault.kind) {
    case Fault::Kind::slow_disk:
      server.set_flush_lag(fault.amount);
      until(fault.for_us, [&server] { server.set_flush_lag(0); });
      return true;
    case Fault::Kind::hung_disk:
      server.set_hung(true);
      until(fault.for_us, [this, &server] { end_hang(server); });
      return true;
    case Fault::Kind::dead_disk:
      server.disk().set_failing(true);
      until(fault.for_us, [&server] { server.disk().set_failing(false); });
      return true;
    case Fault::Kind::bad_disk:
      server.disk().fail_at(static_cast<std::uint64_t>(fault.amount), ErrorCode::io);
      return true;
    case Fault::Kind::full_disk:
      server.disk().set_capacity(server.disk().used_bytes() + static_cast<std::uint64_t>(fault.amount));
      until(fault.for_us, [&server] { server.disk().set_capacity(UINT64_MAX); });
      return true;
    case Fault::Kind::read_only:
      server.disk().set_read_only(true);
      until(fault.for_us, [&server] { server.disk().set_read_only(false); });
      return true;
    case Fault::Kind::relapse:
      return relapse(server);
    case Fault::Kind::ruin:
      ruin(static_cast<std::uint64_t>(fault.amount));
      return true;
    case Fault::Kind::rot:
      return lose_some(fault, server, prng_.chance(2, 3) ? Damage::bit : Damage::garbage);
    case Fault::Kind::zeros:
      return lose_some(fault, server, Damage::zeros);
    case Fault::Kind::scatter:
      return scatter(fault);
    case Fault::Kind::flip:
      return (fault.amount == 0 || guard_.may_lose(server)) && server.flip_memory(fault.amount != 0);
    case Fault::Kind::unreadable:
      return lose_some(fault, server, Damage::sector);
    case Fault::Kind::misplace:
      return lose_some(fault, server, Damage::block);
    case Fault::Kind::stale:
      return lose_some(fault, server, Damage::stale);
    case Fault::Kind::unlink:
      return lose_some(fault, server, prng_.chance(1, 2) ? Damage::file : Damage::length);
    case Fault::Kind::bad_call:
    case Fault::Kind::bad_reads:
    case Fault::Kind::late_mount:
      if (!passing_.begin(fault, prng_)) {
        return false;
      }
      until(fault.for_us, [this] { passing_.end(); });
      return true;
    case Fault::Kind::wipe:
      return lose_some(fault, server, std::nullopt);
    default:
      fail("the fault is not a disk fault");
  }
}

// ---- Clocks.

void Nemesis::strobe(Server& server, std::int64_t jump_ms, MonoTime end) {
  if (around_.scheduler.now() >= end) {
    return;
  }
  server.clock().jump_wall(jump_ms);
  until(prng_.between(10'000, 500'000), [this, &server, jump_ms, end] { strobe(server, -jump_ms, end); });
}

bool Nemesis::strike_clock(const Fault& fault, Server& server) {
  const auto may_stand = [&] {
    return server.is_up() && !around_.judges.spares("clock-under-lease", around_.knobs.has_leases);
  };
  const auto run_at = [this, &server](std::int64_t ppm) { server.clock().set_drift(around_.scheduler.now(), ppm); };
  switch (fault.kind) {
    case Fault::Kind::wall_jump:
      server.clock().jump_wall(fault.amount);
      return true;
    case Fault::Kind::strobe:
      strobe(server, fault.amount, after_us(around_.scheduler.now(), fault.for_us));
      return true;
    case Fault::Kind::drift:
      run_at(fault.amount);
      until(fault.for_us, [run_at] { run_at(0); });
      return true;
    case Fault::Kind::freeze:
      if (may_stand()) {
        server.pause(fault.for_us);
        run_at(standing_ppm);
        until(fault.for_us, [run_at] { run_at(0); });
      }
      return may_stand();
    default:
      fail("the fault is not a clock fault");
  }
}

}  // namespace quorate::sim
