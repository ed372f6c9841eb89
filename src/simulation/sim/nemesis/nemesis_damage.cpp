// Faults in which disks lose data, either by damage or because a majority is rolled back to an older image (F-706).

#include <algorithm>

#include "simulation/sim/checkers/majority.hpp"
#include "simulation/sim/nemesis/nemesis.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t look_us = 20'000;
constexpr std::int64_t reunion_us_max = 10'000'000;
// The width, in entries, of the random range for the log length at which relapse() ends its partition.
constexpr std::uint64_t spread = 40;

}  // namespace

// Returns whether a quorum is running and follows this leader in its term.
bool Nemesis::is_followed(const Server& leading) const {
  return holds_for_quorum(leading.core().configuration(), [&](NodeId id) {
    const Server& server = *find(id);
    return server.is_serving() && server.core().leader() == leading.id() &&
           server.core().term() == leading.core().term();
  });
}

// Ends the process at random by a clean stop, a kill or a power loss.
void Nemesis::halt(Server& server, std::int64_t for_us) {
  const std::uint64_t how = prng_.below(3);
  down(server, how == 0, for_us, how == 1);
}

// Damages one of the server's files, or wipes its whole disk if `damage` is empty.
bool Nemesis::lose_some(const Fault& fault, Server& server, std::optional<Damage> damage) {
  if (!damage && !guard_.may_lose(server)) {
    return false;
  }
  disk_lost_ = around_.scheduler.now();
  // Peers cannot see damage to a running server's files, so a membership change might make that server the only voter.
  // If that could lose data, stop the server before damaging it.
  const bool may_change = around_.knobs.spares > 0 || around_.knobs.has_groups;
  const bool may_run_on = damage && may_strike_open_file(*damage) &&
                          !around_.judges.spares("hidden-damage", may_change && !guard_.may_lose(server));
  if (!may_run_on || prng_.chance(1, 2)) {
    halt(server, fault.for_us);
  }
  if (damage) {
    return guard_.damage(server, *damage, false, prng_);
  }
  server.wipe();
  // Sometimes restore a backup onto the empty disk, but not in runs whose quorums change. There, empty servers may be a
  // quorum by their files, and would bootstrap a second cluster from the backup.
  if (prng_.chance(1, 3) && !around_.judges.spares("backup-among-empty-servers", may_change)) {
    server.restore_backup();
  }
  return true;
}

// Stops all servers and damages random disks. The servers restart at different times, so the early ones may have to
// wait for the server that has their missing entries.
bool Nemesis::scatter(const Fault& fault) {
  disk_lost_ = around_.scheduler.now();
  for (const auto& server : servers_) {
    halt(*server, prng_.chance(1, 2) ? fault.for_us : start_us);
  }
  bool has_struck = false;
  for (std::size_t left = 2 * servers_.size(); left > 0; --left) {
    Server& server = *servers_[prng_.below(servers_.size())];
    has_struck = guard_.damage(server, static_cast<Damage>(prng_.below(damage_kinds)), false, prng_) || has_struck;
  }
  return has_struck;
}

// Heavily damages the disks of the servers in the bit mask `of`. If the cluster cannot repair that, it has to stop, and
// no server may answer clients without the lost data.
void Nemesis::ruin(std::uint64_t of) {
  for (const auto& server : servers_) {
    halt(*server, start_us);
  }
  for (const auto& server : servers_) {
    const bool is_hit = ((of >> (raw(server->id()) - 1)) & 1U) != 0;
    for (std::int64_t times = is_hit ? prng_.between(1, 16) : 0; times > 0; --times) {
      (void)guard_.damage(*server, static_cast<Damage>(prng_.below(damage_kinds)), true, prng_);
    }
  }
  ruin_ = !guard_.has_majority() ? Ruin::majority_lost : guard_.has_copies() ? Ruin::borne : Ruin::entry_lost;
}

// Detects that a healed cluster cannot elect a leader until an operator accepts a possible loss.
void Nemesis::watch_repairs() {
  constexpr std::int64_t patience_timeouts = 15;
  const MonoTime now = around_.scheduler.now();
  const bool is_paused = std::ranges::any_of(servers_, [](const auto& server) { return server->is_paused(); });
  if (!is_healed_ || left_off_ || is_paused || leader() != nullptr || ruin_ > Ruin::borne) {
    led_ = now;
  } else if (elapsed_us(led_, now) > patience_timeouts * around_.knobs.timing.election_us && guard_.needs_operator()) {
    awaits_operator_ = true;
    if (around_.judges.reaches("last copies whose server lost its vote",
                               guard_.note_lost_votes() && !guard_.has_copies())) {
      ruin_ = Ruin::entry_lost;  // Only a server that may no longer run as a member has the entry.
      return;
    }
    // Every committed entry still has an intact copy, so by now some server must have collected them all.
    const raft::LogId committed = around_.judges.committed_id(around_.judges.committed());
    const auto has_all = [committed](const auto& each) {
      return each->is_serving() && each->core().log().last() >= committed;
    };
    if (around_.judges.checks("R-126") && std::ranges::none_of(servers_, has_all)) {
      around_.judges.violate("R-126", "the servers wait for the operator without an entry that a disk still holds");
    }
    led_ = now;
  }
}

// Rolls back all servers except `witness`, which thus has committed entries that the others lack. It may stay cut
// off until the others have written about as many entries as they lost. By then, the new leader's log may be shorter or
// longer than the witness's, or be compacted beyond the point where the two diverge.
bool Nemesis::relapse(Server& witness) {
  if (!witness.is_serving() || around_.knobs.servers < 3) {
    return false;
  }
  const std::uint64_t lost = raw(witness.core().commit_index()) + prng_.below(spread);
  const bool answers = prng_.chance(1, 3);
  around_.judges.expect_loss({.id = witness.id(), .commit = witness.core().commit_index(), .answers = answers});
  has_relapsed_ = true;
  for (const auto& server : servers_) {
    if (server.get() != &witness) {
      down(*server, true, start_us);
      (void)server->goes_back();
    }
    if (server.get() != &witness && !answers) {
      around_.network.cut(server->id(), witness.id());
      around_.network.cut(witness.id(), server->id());
    }
  }
  meet_again(witness, Index{lost - std::min(lost, spread / 2)}, after_us(around_.scheduler.now(), reunion_us_max));
  return true;
}

void Nemesis::meet_again(Server& witness, Index until, MonoTime deadline) {
  const bool is_due = std::ranges::any_of(servers_, [&](const auto& server) {
    return server.get() != &witness && server->is_serving() && server->core().role() == raft::Role::leader &&
           server->core().log().last().index >= until;
  });
  if (!is_due && around_.scheduler.now() < deadline) {
    around_.scheduler.after(look_us, [this, &witness, until, deadline] { meet_again(witness, until, deadline); });
    return;
  }
  for (const auto& server : servers_) {
    if (server.get() != &witness) {
      around_.network.mend(server->id(), witness.id());
      around_.network.mend(witness.id(), server->id());
    }
  }
}

}  // namespace quorate::sim
