#include "simulation/sim/liveness/lasting_faults.hpp"

#include <array>
#include <string_view>
#include <tuple>
#include <utility>

#include "simulation/sim/nemesis/strangers.hpp"

namespace quorate::sim {
namespace {

// Some runs move only a few entries or bytes in each round trip. With a slow server in the quorum, the cluster could
// then neither keep up with its clients nor bring a follower up to date, in plain Raft too.
bool has_usual_batch_sizes(const Knobs& knobs) {
  const auto sizes = [](const Knobs& of) {
    return std::tuple(of.snapshot_part_bytes, of.limits.message_entries_max, of.limits.message_bytes_max,
                      of.limits.inflight_messages_max, of.limits.inflight_bytes_max, of.limits.uncommitted_entries_max,
                      of.limits.uncommitted_bytes_max);
  };
  return sizes(knobs) == sizes(Knobs{});
}

}  // namespace

void LastingFaults::begin(const MachineSet& core) {
  // Without pre-vote, check-quorum and stickiness, a half-connected server can disrupt plain Raft forever.
  const bool are_all_dead = around_.knobs.mixes_switches || prng_.chance(1, 3);
  MachineSet dead;
  for (const auto& server : servers_) {
    if (!core.contains(server->id()) && nemesis_.is_in_service(*server)) {
      Fate fate = are_all_dead ? Fate::dead : static_cast<Fate>(prng_.below(fates));
      if ((fate == Fate::slow || fate == Fate::far) && !has_usual_batch_sizes(around_.knobs)) {
        fate = Fate::half_connected;
      }
      impose(fate, *server);
      if (fate == Fate::dead) {
        dead.insert(server->id());
      }
    }
  }
  nemesis_.stand_back(dead);
  tempt_guards(core);
}

// These situations are harmless, but resemble those in which a guard holds a server back.
void LastingFaults::tempt_guards(const MachineSet& core) {
  has_rehearsal_ = prng_.chance(1, 4);
  for (const auto& server : servers_) {
    if (core.contains(server->id()) && has_rehearsal_) {
      greet_from_rehearsal(around_, *server, [this] { return !has_ended_; });
    }
    if (core.contains(server->id()) && prng_.chance(1, 4)) {
      has_little_space_ = true;
      server->leave_little_space();
    }
  }
}

void LastingFaults::impose(Fate fate, Server& server) {
  constexpr std::array<std::string_view, fates> words{"stays dead",       "stays slow",       "stays far away",
                                                      "can only send",    "can only receive", "reaches only some",
                                                      "fails and returns"};
  const NodeId id = server.id();
  const std::int64_t election_us = around_.knobs.timing.election_us;
  around_.trace.event(id, "lasting", words.at(std::to_underlying(fate)));
  switch (fate) {
    case Fate::dead:
      return nemesis_.take_down(server, prng_.chance(1, 2), 0);
    case Fate::slow:
      server.set_speed(prng_.between(10, 50));
      return server.set_flush_lag(prng_.between(election_us / 10, 4 * election_us));
    case Fate::far:
      // The delay is either short enough for the server to lead, or clearly too long. With a delay in between, Raft has
      // no stable leader.
      return around_.network.set_lag(id, prng_.chance(2, 3) ? prng_.between(1, election_us / 8) : 3 * election_us);
    case Fate::erratic:
      return harass(server);
    default:
      break;
  }
  for (const auto& other : servers_) {
    const bool is_apart = fate == Fate::half_connected && prng_.chance(1, 2);
    if (other.get() != &server && (is_apart || fate == Fate::deaf)) {
      around_.network.cut(other->id(), id);
    }
    if (other.get() != &server && (is_apart || fate == Fate::mute)) {
      around_.network.cut(id, other->id());
    }
  }
}

// Keeps pausing, killing or cutting off a server, with short breaks between the faults.
void LastingFaults::harass(Server& server) {
  if (has_ended_) {
    return;
  }
  const std::int64_t election_us = around_.knobs.timing.election_us;
  const std::int64_t for_us = prng_.between(election_us / 2, 4 * election_us);
  const std::uint64_t blow = prng_.below(5);
  const auto cut = [this, for_us](NodeId from, NodeId to) {
    around_.network.cut(from, to);
    around_.scheduler.after(for_us, [this, from, to] {
      if (!has_ended_) {  // The healing mends all links, and a cut after that belongs to another trial.
        around_.network.mend(from, to);
      }
    });
  };
  if (blow == 0 && server.is_up()) {
    server.pause(for_us);
  } else if (blow == 1) {
    nemesis_.take_down(server, prng_.chance(1, 2), for_us);
  } else {
    for (const auto& other : servers_) {
      if (other.get() != &server && blow != 2) {
        cut(server.id(), other->id());
      }
      if (other.get() != &server && blow != 3) {
        cut(other->id(), server.id());
      }
    }
  }
  around_.scheduler.after(for_us + prng_.between(0, election_us / 2), [this, &server] { harass(server); });
}

}  // namespace quorate::sim
