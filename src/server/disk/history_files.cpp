#include "server/disk/history_files.hpp"

#include <utility>

#include "net/clock.hpp"
#include "server/process/logging.hpp"

namespace quorate::server {

HistoryFiles::HistoryFiles(storage::Disk& disk, storage::JournalConfig config, std::int64_t log_end, Inbox& inbox)
    : inbox_(inbox), journal_(disk, std::move(config)) {
  const Result<std::optional<wire::JournalSpan>> end = journal_.recover(log_end);
  is_usable_ = end.has_value();
  recovered_ = end.value_or(std::nullopt);
  if (!end) {
    log_warning("the history journal is not used until the next start; fix or delete its directory: " +
                end.error().message);
  }
}

void HistoryFiles::load_index(std::move_only_function<void(const history::FinalAcls&)> done) {
  worker_.post([this, done = std::move(done)]() mutable {
    history::FinalAcls acls = is_usable_ ? journal_.load_index(raw(net::wall_now())) : history::FinalAcls();
    inbox_.post([then = std::move(done), loaded = std::move(acls)]() mutable { then(loaded); });
  });
  write({});
}

void HistoryFiles::write(std::vector<std::shared_ptr<const history::Block>> blocks) {
  worker_.post([this, blocks = std::move(blocks)] {
    for (const std::shared_ptr<const history::Block>& block : blocks) {
      note(is_usable_ ? journal_.append(*block) : Result<void>());
      ++blocks_done_;
    }
    note(is_usable_ ? journal_.expire(raw(net::wall_now())) : Result<void>());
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
  worker_.post([this, request = std::move(request), bounds = std::move(bounds), done = std::move(done)]() mutable {
    constexpr std::int64_t search_ms_max = 50;  // Blocks that wait to be written are behind it.
    bounds.is_late = [end = after_ms(net::monotonic_now(), search_ms_max)] { return net::monotonic_now() >= end; };
    zk::ChangePage page = journal_.find(request, bounds);
    publish();
    inbox_.post([then = std::move(done), found = std::move(page)]() mutable { then(std::move(found)); });
  });
}

void HistoryFiles::drop_before(std::int64_t time_ms, std::move_only_function<void(const Result<void>&)> done) {
  worker_.post([this, time_ms, done = std::move(done)]() mutable {
    Result<void> dropped =
        is_usable_ ? journal_.drop_before(time_ms) : failure(ErrorCode::io, "the journal could not be opened");
    publish();
    inbox_.post([then = std::move(done), outcome = std::move(dropped)]() mutable { then(outcome); });
  });
}

storage::JournalSummary HistoryFiles::summary() const {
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
  const storage::JournalSummary summary = journal_.summary();
  const std::lock_guard lock(mutex_);
  summary_ = summary;
}

}  // namespace quorate::server
