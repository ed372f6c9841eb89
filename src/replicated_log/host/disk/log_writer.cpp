#include "replicated_log/host/disk/log_writer.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/storage/disk_error.hpp"
#include "support/base/ensure.hpp"

namespace quorate::host {

namespace {

// How many seconds the disk must have had space before that is logged. A nearly full disk can change between full and
// not full several times a second.
constexpr int ticks_until_told = 10;
// The loop flushes by itself only while flushes usually take less than this. During a longer flush, it has to see the
// writes that arrive, and the cost of switching threads hardly matters.
constexpr std::int64_t usual_inline_us_max = 1000;

}  // namespace

LogWriter::LogWriter(const StorageOptions& options, storage::Wal& wal, DiskEnvironment& environment)
    : options_(options), wal_(wal), environment_(environment) {}

void LogWriter::stage(const node::Output& output) {
  if (output.token) {
    wal_.stage(output.hard_state, output.append, output.commit_hint, *output.token);
    wal_.stage_configuration(output.configuration);
    staged_entries_ += output.append.size();
  }
}

void LogWriter::flush(bool may_wait) {
  may_wait_ = may_wait;
  if (failed_ || wal_.flush_under_way()) {
    return;
  }
  if (installation_) {
    begin_installation();
    return;
  }
  if (!wal_.has_staged()) {
    return;
  }
  const bool is_small =
      staged_entries_ <= options_.inline_entries_max && wal_.staged_bytes() <= options_.inline_bytes_max;
  // Flush on the loop thread only if that will be quick. This rules out a nearly full segment too, because starting the
  // next segment takes several syncs.
  const bool is_quick = environment_.now() >= quick_since_ && usual_flush_us_ < usual_inline_us_max;
  if (options_.may_flush_inline && may_wait && is_small && is_quick && wal_.room() > options_.inline_bytes_max) {
    flush_inline();
  } else {
    flush_on_thread();
  }
}

void LogWriter::flush_all(const std::function<void()>& run_loop_tasks) {
  while (!failed_ && (wal_.flush_under_way() || wal_.has_staged())) {
    if (wal_.flush_under_way()) {
      run_loop_tasks();
    } else {
      flush_inline();
    }
  }
}

void LogWriter::install(std::string staged, raft::LogId point, Installed done) {
  ensure(!installation_, "the core installs one snapshot at a time (R-605)");
  installation_ = Installation{.staged = std::move(staged), .point = point, .done = std::move(done)};
}

void LogWriter::begin_installation() {
  Installation installation = std::move(*std::exchange(installation_, std::nullopt));
  staged_entries_ = 0;  // The staged entries belong to the old log.
  environment_.run_on(DiskThread::flush, [this, flush = wal_.take_install(installation.staged, installation.point),
                                          done = std::move(installation.done)]() mutable {
    Result<void> result = flush.run();
    environment_.run_on_loop(
        [this, flush = std::move(flush), done = std::move(done), result = std::move(result)]() mutable {
          const raft::PersistToken durable = wal_.finish(std::move(flush));
          if (!result && result.error().code != ErrorCode::no_space) {
            failed_ = result.error();
            return;
          }
          done(result);
          if (result) {
            durable_ = durable;
            has_synced_ = true;
          }
          judge_space(result);
          keep_house();
        });
  });
}

std::optional<raft::PersistToken> LogWriter::take_durable() {
  return std::exchange(has_synced_, false) ? std::optional(durable_) : std::nullopt;
}

LogWriter::Outcome LogWriter::run(storage::Wal::Flush& flush, std::function<void()> on_sync) const {
  const MonoTime start = environment_.now();
  Outcome outcome{.result = flush.run(std::move(on_sync))};
  outcome.took_us = elapsed_us(start, environment_.now());
  flush.duration_us = outcome.took_us;
  return outcome;
}

storage::Wal::Flush LogWriter::begin_flush() {
  stats_.batch_entries.record(std::exchange(staged_entries_, 0));
  flush_began_ = environment_.now();
  return wal_.take_flush();
}

void LogWriter::flush_inline() {
  storage::Wal::Flush flush = begin_flush();
  const Outcome outcome = run(flush);
  take_back(std::move(flush), outcome);
}

void LogWriter::flush_on_thread() {
  environment_.run_on(DiskThread::flush, [this, flush = begin_flush()]() mutable {
    Outcome outcome = run(flush, [this] { environment_.run_on_loop([this] { has_synced_ = true; }); });
    environment_.run_on_loop([this, flush = std::move(flush), outcome = std::move(outcome)]() mutable {
      take_back(std::move(flush), outcome);
    });
  });
}

void LogWriter::take_back(storage::Wal::Flush&& flush, const Outcome& outcome) {
  const raft::PersistToken durable = wal_.finish(std::move(flush));
  latest_flush_us_ = elapsed_us(flush_began_, environment_.now());
  // One stall must not move the average far.
  const std::int64_t waited_us = std::min(latest_flush_us_, (2 * usual_flush_us_) + 1000);
  usual_flush_us_ += (waited_us - usual_flush_us_) / 8;
  if (outcome.took_us > options_.inline_us_max) {
    quick_since_ = after_ms(environment_.now(), options_.wary_ms);
  }
  if (!outcome.result && outcome.result.error().code != ErrorCode::no_space) {
    failed_ = outcome.result.error();
    return;
  }
  if (outcome.result) {
    durable_ = durable;
    has_synced_ = true;
  }
  stats_.flush_us.record(static_cast<std::uint64_t>(outcome.took_us));
  if (outcome.took_us > options_.sync_warning_us) {
    ++stats_.slow_flushes;
    options_.logger.warning(fmt::format(
        "log flush took {0} ms, more than fsync.warningthresholdms: check whether the disk is slow or busy [fsync-ing "
        "the write ahead log in SyncThread:0 took {0}ms which will adversely effect operation latency]",
        outcome.took_us / 1000));
  }
  judge_space(outcome.result);
  if (!disk_full_ && !is_put_off_) {
    keep_house();  // Prepare and release segments. After a failure, tick() does this instead, once a second.
  }
}

void LogWriter::keep_house() {
  std::optional<storage::Wal::Flush> job = wal_.take_spare_job();
  if (!job) {
    is_put_off_ = is_put_off_ && is_keeping_house_;
    judge_space({});  // The shortage of space may be over.
    return;
  }
  is_keeping_house_ = true;
  environment_.run_on(DiskThread::segments, [this, job = std::move(*job)]() mutable {
    Result<void> result = job.run();
    environment_.run_on_loop(
        [this, job = std::move(job), result = std::move(result)]() mutable { kept_house(std::move(job), result); });
  });
}

void LogWriter::kept_house(storage::Wal::Flush&& job, const Result<void>& result) {
  (void)wal_.finish(std::move(job));
  is_keeping_house_ = false;
  if (!result && !storage::is_environmental(result.error())) {
    failed_ = result.error();
    return;
  }
  const bool was_put_off = std::exchange(is_put_off_, !result && !wal_.low_on_space());
  if (is_put_off_ && !was_put_off) {
    options_.logger.warning("cannot prepare or release log segments; retrying every second: " + result.error().message);
  }
  judge_space(result);
  if (result) {
    keep_house();  // Look for another job, such as preparing a spare segment after releasing old ones.
  }
}

// Updates `disk_full_` from the Wal, and logs when the disk becomes full. It makes no check of its own, which could
// disagree with the Wal.
void LogWriter::judge_space(const Result<void>& latest) {
  const bool full = wal_.low_on_space();
  if (full == disk_full_) {
    return;
  }
  disk_full_ = full;
  ticks_with_space_ = 0;
  if (full && !std::exchange(is_full_told_, true)) {
    options_.logger.error(fmt::format("the disk is full: serving reads and refusing writes until space is freed{}{}",
                                      latest ? "" : ": ", latest ? "" : latest.error().message));
  }
}

node::DiskSpace LogWriter::space() const {
  if (wal_.waits_for_space()) {
    return node::DiskSpace::none;
  }
  return disk_full_ ? node::DiskSpace::low : node::DiskSpace::enough;
}

void LogWriter::idle(Index commit) {
  if (!failed_ && !wal_.flush_under_way() && !disk_full_ && wal_.stage_marker(commit)) {
    flush(may_wait_);
  }
}

void LogWriter::close_segment() {
  wal_.close_segment();
  flush(false);
}

void LogWriter::tick() {
  if ((disk_full_ || is_put_off_) && !failed_) {
    keep_house();
  }
  if (is_full_told_ && !disk_full_ && ++ticks_with_space_ == ticks_until_told) {
    is_full_told_ = false;
    options_.logger.info("disk space is available again: accepting writes");
  }
}

void LogWriter::release(Index index) {
  wal_.release(index);
  keep_house();
}

}  // namespace quorate::host
