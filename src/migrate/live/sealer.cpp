#include "migrate/live/sealer.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace quorate::migrate {
namespace {

using SealerStage = SealerReport::Stage;

// An order may be old, or come from a deposed leader, but what it shows as committed stays so.
bool shows_abort(const SealerOrder& order, std::uint64_t attempt) {
  return order.attempt > attempt || (order.attempt == attempt && order.phase != wire::MigrationPhase::switching);
}

}  // namespace

void Sealer::receive(const SealerOrder& order) {
  if (std::exchange(cluster_id_, order.cluster_id) != order.cluster_id) {
    has_matched_ = false;
    report_.stage = SealerStage::unready;
    report_.attempt = 0;
  }
  order_ = order;
  report_.tail_offset = std::min<std::uint64_t>(order.tail_received, tail_.size());
}

SealerReport Sealer::report() const {
  SealerReport report = report_;
  report.is_urgent = cluster_id_.empty();
  if (report.stage == SealerStage::stopped) {
    report.tail_bytes = tail_.size();
    report.remains.tail = tail_.substr(report.tail_offset, tail_piece_bytes_max);
  }
  return report;
}

Sealer::Next Sealer::step() {
  if (!order_) {
    return Next::report;
  }
  if (is_killing_ && host_.is_alive()) {
    return Next::wait;
  }
  const Result<Next> next = obey(*order_);
  if (!next) {
    report_.stage = report_.stage >= SealerStage::sealed ? SealerStage::failed : SealerStage::unready;
    report_.trouble = next.error().message;
    if (order_->phase == wire::MigrationPhase::done) {
      return Next::gave_up;
    }
  }
  if (next.value_or(Next::report) == Next::report) {
    order_.reset();
  }
  return next.value_or(Next::report);
}

Result<Sealer::Next> Sealer::obey(const SealerOrder& order) {
  const bool has_killed = std::exchange(is_killing_, false);
  const Result<VoterHost::SealState> files = host_.read_seal();
  if (!files) {
    return std::unexpected(files.error());
  }
  if (files->is_sealed && files->seal.value_or(Seal{}).cluster_id != order.cluster_id) {
    return failure(
        ErrorCode::refused,
        "it was sealed by hand or for another Quorate cluster; if that cluster's data is erased, run quorate "
        "migrate unseal");
  }
  if (order.phase == wire::MigrationPhase::done) {
    return retire(order, *files);
  }
  // Without a seal there is nothing to keep, but this process may have an attempt to see through.
  const bool takes_part = report_.stage >= SealerStage::sealed;
  if (files->has_trace || takes_part) {
    const std::uint64_t attempt = files->is_sealed ? files->seal->attempt : report_.attempt;
    if (shows_abort(order, attempt)) {
      return restore(*files);
    }
    if (!takes_part) {
      report_.stage = SealerStage::failed;
      report_.attempt = attempt;
      report_.trouble = "its sealer was restarted";
    }
  }
  const bool is_ordered = order.attempt == report_.attempt && report_.stage == SealerStage::sealed;
  if (is_ordered && has_killed) {
    return collect(order);
  }
  if (is_ordered && order.action == SealerOrder::Action::stop) {
    const Result<void> killed = host_.kill();
    is_killing_ = killed.has_value();
    return killed ? Result<Next>(Next::wait) : std::unexpected(killed.error());
  }
  if (report_.stage == SealerStage::ready && order.action == SealerOrder::Action::seal &&
      order.attempt > report_.attempt) {
    return seal(order);
  }
  const Result<void> watched = report_.stage < SealerStage::sealed ? watch(order) : Result<void>();
  return watched ? Result<Next>(Next::report) : std::unexpected(watched.error());
}

Result<void> Sealer::watch(const SealerOrder& order) {
  const Result<Ensemble> ensemble = host_.read_ensemble();
  const Result<VoterHost::LogMatch> match =
      ensemble ? host_.follow_log(order.anchor) : std::unexpected(ensemble.error());
  const Result<bool> is_running = match ? host_.find_process() : std::unexpected(match.error());
  if (!is_running) {
    return std::unexpected(is_running.error());
  }
  report_.voters = ensemble->voters();
  report_.needs_all_voters = ensemble->needs_all_voters;
  if (*match != VoterHost::LogMatch::unknown) {
    has_matched_ = *match == VoterHost::LogMatch::same;
  }
  if (*match == VoterHost::LogMatch::differs) {
    return failure(ErrorCode::refused, "its log is from another ensemble than the copy");
  }
  if (!*is_running) {
    return failure(ErrorCode::refused, "ZooKeeper is not running there, or the sealer may not see its process");
  }
  if (!has_matched_) {
    return failure(ErrorCode::refused,
                   "its log has no transaction in common with the copy yet; make any write, and if that does not "
                   "help, check dataLogDir in the sealer's --config");
  }
  report_.stage = SealerStage::ready;
  report_.trouble.clear();
  return {};
}

Result<Sealer::Next> Sealer::seal(const SealerOrder& order) {
  report_.attempt = order.attempt;
  report_.stage = SealerStage::sealed;  // From here on, an error is a failure of this attempt.
  has_started_ = false;
  if (const Result<void> sealed = host_.seal({.cluster_id = order.cluster_id, .attempt = order.attempt}); !sealed) {
    return std::unexpected(sealed.error());
  }
  // A process that has taken its place may have read the epoch before the seal was there (M-303).
  if (!host_.is_alive()) {
    return failure(ErrorCode::refused, "ZooKeeper stopped by itself while it was sealed");
  }
  // What is skipped now need not be read during the pause.
  const Result<VoterHost::LogMatch> match = host_.follow_log(order.anchor);
  return match ? Result<Next>(Next::report) : std::unexpected(match.error());
}

Result<Sealer::Next> Sealer::collect(const SealerOrder& order) {
  const Result<VoterHost::SealState> files = host_.read_seal();
  if (files && !files->is_sealed) {
    report_.stage = SealerStage::broken;
    report_.trouble = "an election has overwritten its seal";
    return Next::report;
  }
  Result<Remains> remains = files ? host_.read_remains(order.zxid) : std::unexpected(files.error());
  if (!remains) {
    return std::unexpected(remains.error());
  }
  tail_ = std::exchange(remains->tail, {});
  report_.remains = std::move(*remains);
  report_.tail_offset = 0;
  report_.stage = SealerStage::stopped;
  return Next::report;
}

// The trace goes last, so that a sealer that is killed in between still starts ZooKeeper.
Result<Sealer::Next> Sealer::restore(const VoterHost::SealState& files) {
  report_.stage = SealerStage::unready;
  report_.trouble = "ZooKeeper is starting again";
  tail_.clear();
  Result<void> done;
  if (files.is_sealed) {
    has_started_ = false;
    done = host_.unseal();
  } else if (const Result<bool> is_running = host_.find_process(); !is_running) {
    return std::unexpected(is_running.error());
  } else if (!*is_running && !has_started_) {
    done = host_.start();
    has_started_ = done.has_value();
  } else {
    done = host_.forget_seal();
  }
  return done ? Result<Next>(Next::step) : std::unexpected(done.error());
}

// One old server and an emptied one would be a majority again (M-309).
Result<Sealer::Next> Sealer::retire(const SealerOrder& order, const VoterHost::SealState& files) {
  if (!files.is_sealed) {
    if (!has_matched_ &&
        host_.follow_log(order.anchor).value_or(VoterHost::LogMatch::unknown) != VoterHost::LogMatch::same) {
      return failure(ErrorCode::refused,
                     "Quorate has taken over, but this server's log does not show that it is from the same ensemble; "
                     "if it is, run quorate migrate seal --now --yes");
    }
    has_matched_ = true;
    const Result<void> sealed = host_.seal({.cluster_id = order.cluster_id, .attempt = order.attempt});
    return sealed ? Result<Next>(Next::step) : std::unexpected(sealed.error());
  }
  has_matched_ = true;  // The seal shows it, and an election may still overwrite that.
  const Result<bool> is_running = host_.find_process();
  if (!is_running || !*is_running) {
    return is_running ? Result<Next>(Next::finished) : std::unexpected(is_running.error());
  }
  const Result<void> killed = host_.kill();
  is_killing_ = killed.has_value();
  return killed ? Result<Next>(Next::wait) : std::unexpected(killed.error());
}

}  // namespace quorate::migrate
