// The end of a Server's process, and the checks of a server whose disk or state is damaged.

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/cluster/machine_start.hpp"
#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/cluster/server_process.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {

// ends the process and returns true if the feature level has risen above what its release can read. That happens
// if the server went back too late. The operator then upgrades it again.
bool Server::exit_if_too_old() {
  const auto has_risen = [this](const auto& server) {
    return server->is_serving() && server->node().state().feature_level() > around_.knobs.held_level;
  };
  if (!process_->is_earlier_release || std::ranges::none_of(*machines_, has_risen)) {
    return false;
  }
  tell("exits", "the cluster has gone on to a newer version");
  is_upgraded_ = true;
  crash(false);
  return true;
}

// Ends the process after its host::Member has stopped. The nemesis restarts the server later.
void Server::end_member() {
  const host::Member& member = *process_->member;
  if (const std::optional<Error> failure = member.disk_failure()) {
    return fail_stop(*failure);
  }
  if (const std::optional<node::Divergence> divergence = member.divergence()) {
    return stop_diverged(*divergence);
  }
  counters_.reloads += member.restart_reason() == host::RestartReason::reload ? 1U : 0U;
  if (member.restart_reason() == host::RestartReason::begin_anew) {
    recalled_ = incarnation_;
    ++counters_.resets;
  } else if (member.restart_reason() == host::RestartReason::leave && around_.judges.checks("R-424") &&
             !is_after_loss()) {
    around_.judges.violate("R-424", fmt::format("server {} leaves, and no loss was accepted", raw(id_)));
  } else if (process_->stop_requested) {
    judge_handover();
  }
  stop();
}

// a leader that is asked to stop tries to hand over for three election timeouts.
void Server::judge_handover() const {
  const bool has_tried = elapsed_us(*process_->stop_requested, now()) >= 3 * core().config().timing.election_us;
  const bool leads = core().role() == raft::Role::leader;
  if (around_.judges.checks("R-505", unless("no-successor", leads && process_->member->successor() == NodeId{})) &&
      leads && !has_tried) {
    around_.judges.violate("R-505", fmt::format("server {} stops without handing over its leadership", raw(id_)));
  }
}

// all machines have the same kind of disk, so only a fault can make one clearly slower than another.
void Server::on_handover(NodeId successor, host::HandoverCause cause) {
  if (cause == host::HandoverCause::slow_disk && around_.judges.checks("R-509") && !has_had_flush_lag_) {
    around_.judges.violate(
        "R-509", fmt::format("server {} hands over to server {}, whose disk is no faster", raw(id_), raw(successor)));
  }
}

void Server::finish_member() {
  process_->member->finish();
  if (!process_->node->has_diverged()) {
    around_.judges.turned(core());  // The last flush may have committed more entries, so tell the checkers.
  }
  // A clean stop writes a final storage::LogMark. Read it from the disk, because the copy in memory is updated even if
  // the write failed.
  Disk durable = disk_.durable_copy();
  const auto directory = storage::DataDirectory::peek(format(), durable, machine_paths, NodeId{});
  const auto mark = directory && *directory ? (*directory)->mark() : std::nullopt;
  wear_.was_stopped_cleanly = !disk_.has_crashed() && !process_->member->disk_failure() && mark && mark->is_final;
  if (wear_.was_stopped_cleanly) {
    ++counters_.clean_stops;
  }
}

// a flush takes one sync, plus one if it has a new term, vote or configuration. An election therefore costs two
// extra syncs, one at the candidate and one at the voter.
void Server::judge_syncs(std::uint64_t syncs) {
  Process& process = *process_;
  const std::uint64_t allowed = process.marks_owed > 0 ? 2 : 1;
  // A flush that ends a doubt has syncs of its own, so the newest mark that is owed may still be to come.
  process.marks_owed -= syncs > 1 && process.marks_owed > (process.was_in_doubt ? 1U : 0U) ? 1U : 0U;
  if (around_.judges.checks("R-124", unless("flush-in-doubt", process.was_in_doubt)) && syncs > allowed) {
    around_.judges.violate("R-124", fmt::format("a flush of server {} takes {} syncs", raw(id_), syncs));
  }
  const storage::DataDirectory& directory = process.storage->directory();
  const bool is_over = !directory.is_in_doubt() && !directory.loss();
  // The flush after the one that ends the doubt may record the end again, and resets the mark.
  if (std::exchange(process.has_ended_doubt, is_over) && !directory.mark()->is_current) {
    process.was_in_doubt = false;
  }
}

// Tracks the repair of disk damage. The disk counts as healthy again when the log is complete, and the scrubber has
// read all files twice without finding damage.
void Server::watch_repair() {
  Process& process = *process_;
  const host::RepairStats& stats = process_->storage->repairs();
  const bool is_active = core().repair().is_active();
  counters_.leaderless_repairs +=
      std::exchange(process.is_repairing, is_active) && !is_active && core().leader() == NodeId{} ? 1U : 0U;
  counters_.scrubbed += is_active || stats.repaired == process.repaired ? 0U : 1U;
  process.repaired = stats.repaired;
  const bool is_whole =
      !core().is_in_doubt() && !process_->storage->directory().loss() && stats.found == stats.repaired;
  if (!is_whole || disk_.passing() || std::exchange(wear_.is_fresh, false)) {
    process.scrub_passes = stats.file_passes;
  } else if (stats.file_passes >= process.scrub_passes + 2) {
    wear_.faults = {};
    wear_.reach = {};
    wear_.is_in_doubt = wear_.is_lost = wear_.is_lost && wear_.has_wrong_digest;
  }
  wear_.is_copy = wear_.is_copy && core().is_in_doubt();
}

std::uint64_t Server::true_digest() const {
  return process_->node->application().digest();
}

// Stops a server whose state differs from the others', and leaves its data untouched. A divergence is a
// violation unless a majority was rolled back or a bit was flipped.
void Server::stop_diverged(const node::Divergence& divergence) {
  const bool was_flipped = wear_.was_flipped && divergence.kind != node::Divergence::Kind::history;
  if (around_.judges.checks("R-907", around_.judges.unless_rolled_back(), unless("flipped-bit", was_flipped))) {
    around_.judges.violate(
        "R-907", fmt::format("server {} says that its state is not the others': {}", raw(id_), divergence.reason));
  }
  ++(was_flipped ? counters_.healed_states : counters_.last_witnesses);
  tell("exits", divergence.reason);
  // finish_member() records the divergence on disk. After a restart, the server thus refuses to run or repairs its
  // state.
  finish_member();
  const bool is_marked = process_->member->remedy().has_value();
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
  around_.judges.put_back(id_);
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
  if (is_up() || is_bootstrapping()) {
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
