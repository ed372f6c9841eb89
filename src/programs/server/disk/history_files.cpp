#include "programs/server/disk/history_files.hpp"

#include <algorithm>
#include <utility>

#include "programs/server/process/logging.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/journal/corrections_file.hpp"
#include "zookeeper/journal/replay_file.hpp"

namespace quorate::server {

HistoryFiles::HistoryFiles(storage::Disk& disk, journal::JournalConfig config, std::int64_t log_end, Inbox& inbox)
    : inbox_(inbox), disk_(disk), directory_(config.directory), journal_(disk, std::move(config)) {
  const Result<std::optional<wire::JournalSpan>> end = journal_.recover(log_end);
  is_usable_ = end.has_value();
  recovered_ = end.value_or(std::nullopt);
  if (!end) {
    log_warning("the history journal is not used until the next start; fix or delete its directory: " +
                end.error().message);
  } else if (journal_.bytes_cut() > 0) {
    log_warning("cut " + std::to_string(journal_.bytes_cut()) +
                " bytes off the end of the history journal, which were half written, damaged or ahead of the log");
  }
}

// A failure to store the rules is safe, because the next start recognizes the old rules as outdated.
void HistoryFiles::begin(const history::StoredReplayRules& rules, history::FinalAclsConfig acls_config,
                         std::move_only_function<void(history::FinalAcls)> done) {
  const Result<void> made = disk_.make_directory(directory_);
  note(made ? journal::write_replay_rules(disk_, directory_, rules) : made);
  worker_.post([this, acls_config, done = std::move(done)]() mutable {
    // Files left by another cluster start to age at this time. The wall clock is included because the log's time may be
    // far behind, or unset if the log is empty.
    const std::int64_t now = std::max<std::int64_t>(now_, raw(net::wall_now()));
    history::FinalAcls acls = is_usable_ ? journal_.load_index(now, acls_config) : history::FinalAcls(acls_config);
    inbox_.post([then = std::move(done), loaded = std::move(acls)]() mutable { then(std::move(loaded)); });
  });
  write({});
}

void HistoryFiles::store(history::StoredReplayRules rules) {
  worker_.post([this, rules = std::move(rules)] { note(journal::write_replay_rules(disk_, directory_, rules)); });
}

void HistoryFiles::write(std::vector<std::shared_ptr<const history::Block>> blocks) {
  worker_.post([this, blocks = std::move(blocks)]() mutable {
    for (std::shared_ptr<const history::Block>& block : blocks) {
      note(is_usable_ ? journal_.append(*block) : Result<void>());
      unusable_through_ = is_usable_ ? 0 : block->span.last;
      block.reset();  // Free a large delete's memory block by block.
      ++blocks_done_;
      if (is_awaited_.exchange(false)) {
        inbox_.post([] {});
      }
      if (net::monotonic_now() >= next_overtaking_) {
        run_search();
      }
    }
    note(is_usable_ ? journal_.expire(now_) : Result<void>());
    publish();
  });
}

std::future<void> HistoryFiles::sync() {
  std::promise<void> promise;
  std::future<void> done = promise.get_future();
  worker_.post([this, promise = std::move(promise)]() mutable {
    note(journal_.sync());
    promise.set_value();
  });
  return done;
}

void HistoryFiles::find(wire::ChangesRequest request, history::SearchBounds bounds,
                        std::move_only_function<void(zk::ChangePage)> done) {
  const std::lock_guard lock(mutex_);
  search_ = [this, request = std::move(request), bounds = std::move(bounds), done = std::move(done)]() mutable {
    constexpr std::int64_t search_ms_max = 50;  // A search delays the blocks that wait to be written.
    bounds.is_late = [end = after_ms(net::monotonic_now(), search_ms_max)] { return net::monotonic_now() >= end; };
    zk::ChangePage page = journal_.find(request, bounds);
    publish();
    inbox_.post([then = std::move(done), found = std::move(page)]() mutable { then(std::move(found)); });
  };
  worker_.post([this] { run_search(); });
}

void HistoryFiles::run_search() {
  constexpr std::int64_t writing_ms_min = 100;  // The minimum time between two searches that overtake queued blocks.
  std::unique_lock lock(mutex_);
  Task search = std::exchange(search_, nullptr);
  lock.unlock();
  if (search) {
    search();
    next_overtaking_ = after_ms(net::monotonic_now(), writing_ms_min);
  }
}

void HistoryFiles::erase(wire::Erasure erasure, std::move_only_function<void(const Result<std::int64_t>&)> done) {
  worker_.post([this, erasure, done = std::move(done)]() mutable {
    Result<std::int64_t> dropped =
        is_usable_ ? journal_.erase(erasure) : failure(ErrorCode::io, "the journal could not be opened");
    publish();
    inbox_.post([then = std::move(done), outcome = std::move(dropped)]() mutable { then(outcome); });
  });
}

void HistoryFiles::find_step(history::TimeStep step, std::move_only_function<void(std::optional<std::int64_t>)> done) {
  worker_.post([this, step, done = std::move(done)]() mutable {
    inbox_.post([then = std::move(done), found = journal_.find_step(step)]() mutable { then(found); });
  });
}

void HistoryFiles::store_corrections(tree::TimeCorrections corrections) {
  worker_.post([this, corrections = std::move(corrections)] {
    note(is_usable_ ? journal::write_corrections(disk_, journal_.config(), corrections) : Result<void>());
  });
}

journal::JournalSummary HistoryFiles::summary() const {
  const std::lock_guard lock(mutex_);
  return summary_;
}

void HistoryFiles::note(const Result<void>& outcome) {
  constexpr std::int64_t warning_interval_ms = 60'000;
  if (!outcome && net::monotonic_now() >= next_warning_) {
    next_warning_ = after_ms(net::monotonic_now(), warning_interval_ms);
    log_warning("the history may have a gap; writes are not affected: " + outcome.error().message);
  }
}

void HistoryFiles::publish() {
  journal::JournalSummary summary = journal_.summary();
  summary.failed_through = std::max(summary.failed_through, unusable_through_);
  const std::lock_guard lock(mutex_);
  summary_ = std::move(summary);
}

}  // namespace quorate::server
