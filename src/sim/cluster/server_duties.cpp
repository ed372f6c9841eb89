// What is asked of a leader at each of its ticks, by the machine that it runs on, and of a server whose disk or
// state is wrong.

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>

#include "base/ensure.hpp"
#include "host/startup/divergence_mark.hpp"
#include "sim/cluster/server.hpp"
#include "sim/cluster/server_process.hpp"

namespace quorate::sim {

// R-212, F-106: who hears no majority leads no more, by its own clock, which may be slow; time in which it stood still
// does not count.
void Server::judge_leadership() const {
  const Process& process = *process_;
  const std::int64_t patience_us = 4 * around_.knobs.timing.election_us;
  const MonoTime since = std::max(process.led_since, paused_until_);
  if (core().role() != raft::Role::leader || around_.knobs.mixes_switches || !around_.knobs.has_check_quorum ||
      clock_.drift_ppm() < -200'000 || elapsed_us(since, around_.scheduler.now()) < patience_us) {
    return;
  }
  std::size_t voters = 0;
  std::size_t heard = 0;
  for (const raft::Member& member : core().configuration().members) {
    if (member.role == raft::MemberRole::voter) {
      ++voters;
      const bool speaks = elapsed_us(process.peers[raw(member.id)].spoke, around_.scheduler.now()) < patience_us;
      heard += speaks || member.id == id_ ? 1U : 0U;
    }
  }
  if (heard <= voters / 2 && !raft::is_joint(core().configuration())) {
    around_.judges.violate("R-212", fmt::format("server {} leads and hears {} of {} voters", raw(id_), heard, voters));
  }
}

// a transfer ends, one way or the other. R-113: who cannot write does not go on leading.
void Server::judge_duties() {
  Process& process = *process_;
  const MonoTime now = around_.scheduler.now();
  const auto* leader = std::get_if<raft::Leader>(&core().role_state());
  const Index durable = core().log().durable();
  if (!core().transfer()) {
    process.served = now;
  }
  if (leader == nullptr || durable > process.durable || durable == core().log().last().index) {
    process.written = now;
  }
  process.durable = durable;
  const raft::Timing& timing = around_.knobs.timing;
  const auto is_over = [this, now](MonoTime since, std::int64_t patience_us) {
    return clock_.drift_ppm() >= -200'000 && elapsed_us(std::max(since, paused_until_), now) > patience_us;
  };
  if (is_over(process.served, 4 * timing.election_us)) {
    around_.judges.violate("R-502", fmt::format("server {} hands over, and comes to no end", raw(id_)));
  }
  const bool has_heirs = std::ranges::any_of(core().configuration().members, [this](const raft::Member& member) {
    return member.id != id_ && member.role == raft::MemberRole::voter;
  });
  // Longer where it was elected with a disk that was slow then, and has been since.
  const std::int64_t slow_us =
      leader == nullptr ? 0
                        : std::min(2 * core().health().flush_us(), raft::slow_disk_timeouts_max * timing.election_us);
  if (has_heirs && is_over(process.written, 4 * timing.election_us + std::max(timing.stall_us, slow_us))) {
    around_.judges.violate("R-113", fmt::format("server {} leads, and its disk takes nothing", raw(id_)));
  }
}

// a flush takes one sync, and one more for a new term, vote or configuration. So an election, which waits for
// the candidate's vote and for a voter's, waits for two more.
void Server::judge_syncs(std::uint64_t syncs) {
  Process::Repair& repair = process_->repair;
  const std::uint64_t allowed = repair.marks_owed > 0 ? 2 : 1;
  repair.marks_owed -= syncs > 1 && repair.marks_owed > 0 ? 1U : 0U;
  if (syncs > allowed && !repair.was_in_doubt) {
    around_.judges.violate("R-124", fmt::format("a flush of server {} takes {} syncs", raw(id_), syncs));
  }
}

// A disk is sound again when the log is complete, and the scrubber has passed over all files twice without a finding.
void Server::watch_repair() {
  Process::Repair& repair = process_->repair;
  const host::RepairStats& stats = process_->storage->repairs();
  const bool is_active = core().repair().is_active();
  counters_.leaderless_repairs +=
      std::exchange(repair.is_active, is_active) && !is_active && core().leader() == NodeId{} ? 1U : 0U;
  counters_.scrubbed += repair.is_active || stats.repaired == repair.scrubbed ? 0U : 1U;
  repair.scrubbed = stats.repaired;
  const bool is_whole =
      !core().is_in_doubt() && !process_->storage->directory().loss() && stats.found == stats.repaired;
  if (!is_whole || disk_.passing() || std::exchange(wear_.is_fresh, false)) {
    repair.passes = stats.file_passes;
  } else if (stats.file_passes >= repair.passes + 2) {
    wear_.faults = {};
    wear_.reach = {};
    wear_.is_in_doubt = wear_.is_lost = wear_.is_lost && wear_.has_wrong_digest;
  }
  wear_.is_copy = wear_.is_copy && core().is_in_doubt();
}

std::uint64_t Server::true_digest() const {
  return process_->node->application().digest();
}

// Whoever has what the others have lost ends, with its data as it is. Without such a loss, or a flipped bit, no
// states differ.
void Server::stop_diverged(const node::Divergence& divergence) {
  const bool was_flipped = wear_.was_flipped && divergence.kind != node::Divergence::Kind::history;
  if (!around_.judges.expects_loss() && !was_flipped) {
    around_.judges.violate(
        "R-907", fmt::format("server {} says that its state is not the others': {}", raw(id_), divergence.reason));
  }
  ++(was_flipped ? counters_.healed_states : counters_.last_witnesses);
  tell("exits", divergence.reason);
  // With the mark, its next start refuses or heals by itself.
  const bool is_marked = host::mark_diverged(process_->storage->directory(), divergence, wall_time()).has_value();
  wear_.has_wrong_digest = false;
  crash(disk_.has_crashed());
  is_out_ = !is_marked && !was_flipped;
}

bool Server::goes_back() {
  ensure(process_ == nullptr, "a machine is put back while it is down");
  if (!wear_.earlier) {
    return false;
  }
  disk_ = *wear_.earlier;
  disk_.restart();
  wear_.faults.is_damaged = wear_.faults.has_lost_bytes = true;
  tell("rot", "the whole disk is as it was a while ago");
  return true;
}

bool Server::serves_from(const Server& other) {
  ensure(process_ == nullptr, "directories are exchanged while the machine is down");
  tell("copy", fmt::format("of server {}'s directory", raw(other.id_)));
  Disk own = std::exchange(disk_, other.disk_);
  disk_.restart();
  start();
  const bool has_served = is_serving();
  if (is_up()) {
    crash(false);
  }
  disk_ = std::move(own);
  return has_served;
}

bool Server::put_back_copy() {
  ensure(process_ == nullptr, "a directory is put back while the machine is down");
  if (!wear_.earlier) {
    return false;
  }
  tell("copy", "of its own directory, as it was before");
  disk_ = *wear_.earlier;
  disk_.copy_files();
  wear_.was_damaged = wear_.is_in_doubt = wear_.is_copy = true;
  around_.judges.put_back(id_);
  return true;
}

}  // namespace quorate::sim
