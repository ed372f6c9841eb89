#include "replicated_log/host/disk/loss_watch.hpp"

#include <algorithm>

#include "replicated_log/host/common/split_risk.hpp"
#include "replicated_log/storage/directory/acceptance.hpp"
#include "replicated_log/storage/opening/log_cut.hpp"

namespace quorate::host {

LossWatch::LossWatch(const StorageOptions& options, const storage::DataDirectory& directory, const raft::Core& core,
                     DiskEnvironment& environment, RepairStats& stats)
    : options_(options),
      directory_(directory),
      core_(core),
      environment_(environment),
      stats_(stats),
      loss_(directory.loss()),
      succession_(core.self(), {.high = directory.identity().cluster_high, .low = directory.identity().cluster_low},
                  core.config().timing.election_us) {
  if (!options.has_peers) {
    peers_.voters.push_back(core.self());
  }
}

void LossWatch::set_listed(std::span<const formats::ServerLine> lines, const QuorumGroups& groups) {
  groups_ = groups;
  others_.clear();
  peers_.voters.clear();
  for (const formats::ServerLine& line : lines) {
    const NodeId id = node_id(line.id);
    if (id != core_.self()) {
      others_.push_back(id);
    }
    if (!line.observer) {
      peers_.voters.push_back(id);
    }
  }
}

void LossWatch::hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now) {
  if (std::ranges::find(others_, from) != others_.end()) {
    succession_.hear(from, message, now);
  }
}

std::optional<std::string> LossWatch::split_risk() const {
  if (!core_.repair().is_active()) {
    return std::nullopt;
  }
  const raft::LogId last = core_.log().last();
  return find_split_risk({.kept = {core_.configuration_at(core_.commit_index()), core_.configuration_at(last.index)},
                          .commit = core_.commit_index(),
                          .last = last,
                          .marked = core_.repair().configuration(),
                          .salvage = core_.repair().salvage()},
                         {.voters = peers_.voters, .groups = groups_}, core_.self());
}

std::optional<std::string> LossWatch::refusal() const {
  const std::optional<std::string> risk = split_risk();
  return risk ? risk : objection_of(peers_.objector);
}

void LossWatch::tick(MonoTime now) {
  if (environment_.wall_time() >= stats_.accepted_loss_ends) {
    stats_.accepted_loss.clear();
  }
  if (peers_.voters.empty() || must_restart_) {
    return;
  }
  const raft::LogRepair& repair = core_.repair();
  const raft::LogId last = core_.log().last();
  // core_.leader() alone is not enough: on a server that never campaigns, it stays set after the leader has died. So
  // also check when the leader was last heard.
  const bool is_led =
      core_.role() == raft::Role::leader ||
      (core_.leader() != NodeId{} && elapsed_us(core_.leader_heard(), now) < 2 * core_.config().timing.election_us);
  const Succession::Step step =
      succession_.tick({.voters = peers_.voters,
                        .last = last,
                        .is_led = is_led,
                        .is_fetching = repair.fetch().has_value() || core_.durable_index() < last.index,
                        .is_incomplete = repair.is_active(),
                        .is_accepted = is_accepted_ && repair.is_active(),
                        .split_risk = is_led ? std::nullopt : split_risk(),
                        .groups = groups_},
                       now);
  outgoing_.clear();
  if (step.founds || step.follows != NodeId{}) {
    leave(step.follows, environment_.wall_time());
    return;
  }
  if (step.note) {
    const storage::Identity& identity = directory_.identity();
    const paxos::Incarnation sender{.high = identity.incarnation_high, .low = identity.incarnation_low};
    for (const NodeId id : others_) {
      outgoing_.push_back({.to = id, .message = {.sender = sender, .content = *step.note}});
    }
  }
  peers_.objector = step.objector;
  const bool is_news = std::exchange(wait_, step.wait) != step.wait;
  if (repair.is_active()) {
    consult_directory();  // During a repair, RepairWatch logs `wait_`, so it is not logged here.
  } else if (is_news && !wait_.empty()) {
    options_.logger.warning(wait_);
  }
}

// Writes the repair-peers file and looks for the operator's acceptance. Failures are retried at the next tick.
void LossWatch::consult_directory() {
  if (!loss_ || std::exchange(is_consulting_, true)) {
    return;
  }
  environment_.run_on(DiskThread::scrub, [this, loss = *loss_, peers = peers_, written = written_peers_,
                                          now = environment_.wall_time()]() mutable {
    if (peers != written && write_repair_peers(directory_.disk(), directory_.paths().data, peers)) {
      written = peers;
    }
    const Result<bool> has_lapsed = storage::lapse_acceptance(directory_, loss, now);
    environment_.run_on_loop(
        [this, written, has_lapsed, is_accepted = has_lapsed && storage::is_accepted(directory_, loss)] {
          if (has_lapsed.value_or(false)) {
            options_.logger.warning("the acceptance of the loss has lapsed, because it is more than an hour old");
          }
          is_consulting_ = false;
          written_peers_ = written;
          is_accepted_ = is_accepted;
        });
  });
}

// Writes the decision to leave to disk, and requests a restart. The restart is needed even if the write fails, because
// the file may still have reached the disk. Only the next start can tell whether this member has left.
void LossWatch::leave(NodeId follows, WallTime time) {
  must_restart_ = true;
  const storage::Identity& identity = directory_.identity();
  const Departure departure{.cluster = {.high = identity.cluster_high, .low = identity.cluster_low},
                            .incarnation = identity.incarnation_high,
                            .last = core_.log().last(),
                            .follows = follows,
                            .time = time};
  if (const Result<void> written = write_departure(directory_.disk(), directory_.paths().data, departure); !written) {
    options_.logger.error("cannot go on after the accepted loss yet: " + written.error().message);
  }
}

}  // namespace quorate::host
