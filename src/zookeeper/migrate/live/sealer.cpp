#include "zookeeper/migrate/live/sealer.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace quorate::migrate {
namespace {

using SealerStage = SealerReport::Stage;
using Aftermath = SealerReport::Aftermath;

constexpr std::int64_t stop_wait_ms = 60'000;   // How long to wait for the server to exit after a stop was begun.
constexpr std::int64_t start_wait_ms = 30'000;  // How long a start may take before the server is reported as down.

// Whether `order` shows that the switch attempt `attempt` was aborted. Even a stale order or one from a deposed leader
// can be trusted here, because orders carry only committed state.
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
  const Result<VoterHost::SealState> files = host_.read_seal();
  if (!files) {
    return std::unexpected(files.error());
  }
  report_.aftermath = files->is_sealed ? Aftermath::seal : Aftermath::none;
  if (files->is_sealed && files->seal.value_or(Seal{}).cluster_id != order.cluster_id) {
    return failure(
        ErrorCode::refused,
        "it was sealed by hand or for another Quorate cluster; if that cluster's data is erased, run quorate "
        "migrate unseal");
  }
  if (order.phase == wire::MigrationPhase::done) {
    return retire(order, *files);
  }
  // If a switch attempt has left seal files, or this sealer is taking part in one, check whether it has been aborted.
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
  if (is_ordered && stop_began_) {
    return await_end(order);
  }
  if (is_ordered) {
    return order.action == SealerOrder::Action::stop ? begin_stop() : measure(order);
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
  report_.server_lines = ensemble ? ensemble->server_lines() : "";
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
    const Result<void> is_absent = host_.check_absence();
    return is_absent ? failure(ErrorCode::refused, "ZooKeeper is not running there, or the sealer may not see it")
                     : is_absent;
  }
  has_seen_end_ = false;
  if (const Result<void> rehearsed = host_.rehearse(); !rehearsed) {
    return rehearsed;
  }
  if (!has_matched_) {
    return failure(ErrorCode::refused,
                   "its log has no transaction in common with the copy yet; make any write, and if that does not "
                   "help, check dataLogDir in the sealer's --config");
  }
  if (const Result<Next> measured = measure(order); !measured) {
    return std::unexpected(measured.error());
  }
  report_.stage = SealerStage::ready;
  report_.trouble.clear();
  return {};
}

Result<Sealer::Next> Sealer::seal(const SealerOrder& order) {
  report_.attempt = order.attempt;
  // Set the stage before sealing, so that step() reports any error below as a failure of this attempt.
  report_.stage = SealerStage::sealed;
  report_.aftermath = Aftermath::seal;
  started_.reset();
  stop_began_.reset();
  if (const Result<void> sealed = host_.seal({.cluster_id = order.cluster_id, .attempt = order.attempt}); !sealed) {
    return std::unexpected(sealed.error());
  }
  // Check that the ZooKeeper process found earlier is still running. If ZooKeeper has restarted, the new process may
  // have read acceptedEpoch just before it was sealed (M-303).
  if (!host_.is_alive()) {
    return failure(ErrorCode::refused, "ZooKeeper stopped by itself while it was sealed");
  }
  // Advances the log cursor now, so that less has to be read while ZooKeeper is down.
  const Result<VoterHost::LogMatch> match = host_.follow_log(order.anchor);
  return match ? measure(order) : std::unexpected(match.error());
}

Result<Sealer::Next> Sealer::measure(const SealerOrder& order) {
  const Result<LogPosition> position = host_.measure_log(order.zxid);
  report_.position = position.value_or(LogPosition{});
  return position ? Result<Next>(Next::report) : std::unexpected(position.error());
}

Result<Sealer::Next> Sealer::begin_stop() {
  if (const Result<void> begun = host_.stop(); !begun) {
    return std::unexpected(begun.error());
  }
  stop_began_ = report_due_ = host_.now();
  return Next::wait;
}

// Waits for ZooKeeper to exit, and keeps reporting to Quorate's leader meanwhile. Orders come only as replies to
// reports, so a silent sealer would never learn of an abort.
Result<Sealer::Next> Sealer::await_end(const SealerOrder& order) {
  constexpr std::int64_t report_interval_ms = 500;
  const Result<bool> has_ended = host_.has_ended();
  if (!has_ended) {
    return std::unexpected(has_ended.error());
  }
  if (*has_ended) {
    has_seen_end_ = true;
    return collect(order);
  }
  if (host_.now() < after_ms(report_due_, report_interval_ms)) {
    return Next::wait;
  }
  report_due_ = host_.now();
  report_.trouble = "ZooKeeper is still running, although the sealer has tried to stop it";
  return Next::report;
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
  report_.trouble.clear();
  return Next::report;
}

// Unseals and restarts the server after an abort. The seal's leftover file is removed only once ZooKeeper is running.
// If the sealer itself restarts before then, that file tells it that ZooKeeper still has to be started.
Result<Sealer::Next> Sealer::restore(const VoterHost::SealState& files) {
  report_.stage = SealerStage::unready;
  report_.trouble = "ZooKeeper is starting again";
  report_.aftermath = files.is_sealed ? Aftermath::seal : Aftermath::starting;
  tail_.clear();
  if (!files.is_sealed) {
    return await_start();
  }
  started_.reset();
  const Result<void> unsealed = host_.unseal();
  return unsealed ? Result<Next>(Next::step) : std::unexpected(unsealed.error());
}

// Waits until the server is seen running, because a start command can succeed without starting anything (M-313).
Result<Sealer::Next> Sealer::await_start() {
  const auto has_lasted = [this](MonoTime since, std::int64_t ms) { return host_.now() >= after_ms(since, ms); };
  // A previous sealer process may have left its stop command running. Check for that once.
  if (!std::exchange(has_looked_for_stop_, true) && !stop_began_ && host_.is_stopping()) {
    stop_began_ = host_.now();
  }
  if (stop_began_ && !has_lasted(*stop_began_, stop_wait_ms)) {
    // Wait for a pending stop to finish. Otherwise we would find ZooKeeper running and skip the start command, and the
    // stop would then leave it down.
    if (host_.is_stopping() || (!has_seen_end_ && !host_.has_ended().value_or(true))) {
      report_.trouble = "its seal is removed, and the sealer waits to see whether ZooKeeper still stops";
      report_.aftermath = host_.is_stopping() ? Aftermath::starting : Aftermath::none;
      return Next::report;
    }
  }
  stop_began_.reset();
  const Result<bool> is_running = host_.find_process();
  Result<void> done = is_running ? Result<void>() : std::unexpected(is_running.error());
  if (done && *is_running) {
    done = host_.forget_seal();
  } else if (done && !started_) {
    done = host_.start();
    started_ = done ? std::optional(host_.now()) : std::nullopt;
  } else if (done && !has_lasted(*started_, start_wait_ms)) {
    return Next::report;
  } else if (done) {
    done = host_.check_absence();
    if (done) {
      done = failure(ErrorCode::refused,
                     "its seal is removed, but ZooKeeper has not come back: start it there. With Debian's "
                     "package, the --start-command must be systemctl restart zookeeper");
    }
  }
  report_.aftermath = done ? Aftermath::starting : Aftermath::down;
  return done ? Result<Next>(Next::step) : std::unexpected(done.error());
}

// Seals and stops the server permanently after Quorate has taken over. If it kept running, it could form a ZooKeeper
// majority with a server whose data directory, and with it the seal, was wiped (M-309).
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
  // Our seal shows that this server belongs to the migrated ensemble. Remember that, because a ZooKeeper election may
  // still overwrite the seal.
  has_matched_ = true;
  if (stop_began_ && !has_seen_end_) {
    const Result<bool> has_ended = host_.has_ended();
    if (has_ended && !*has_ended && host_.now() < after_ms(*stop_began_, stop_wait_ms)) {
      return Next::wait;
    }
    if (!has_ended.value_or(false)) {
      return failure(ErrorCode::refused,
                     fmt::format("Quorate has taken over, but this ZooKeeper server is still running{}; stop it",
                                 has_ended ? "" : ", and " + has_ended.error().message));
    }
    has_seen_end_ = true;
  }
  const Result<bool> is_running = host_.find_process();
  if (!is_running) {
    return std::unexpected(is_running.error());
  }
  if (*is_running) {
    has_seen_end_ = false;
    return begin_stop();
  }
  const Result<void> is_absent = has_seen_end_ ? Result<void>() : host_.check_absence();
  return is_absent ? Result<Next>(Next::finished) : std::unexpected(is_absent.error());
}

}  // namespace quorate::migrate
