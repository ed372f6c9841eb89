#include "server/disk/history_service.hpp"

#include <utility>

#include "history/disclosure.hpp"
#include "net/clock.hpp"
#include "paxos/cluster.hpp"
#include "server/process/logging.hpp"
#include "tree/common/path.hpp"

namespace quorate::server {
namespace {

constexpr std::size_t history_queries_max = 4096;
constexpr std::size_t history_file_queries_max = 256;
constexpr std::int64_t history_query_ms_max = 5000;

std::unique_ptr<HistoryFiles> open_history_files(const HistoryConfig& config, storage::DataDirectory& directory,
                                                 const replica::Replica& replica, Inbox& inbox) {
  const storage::JournalConfig journal{.directory = directory.paths().data + "/history",
                                       .cluster_high = directory.identity().cluster_high,
                                       .cluster_low = directory.identity().cluster_low,
                                       .age_ms_max = config.age_ms_max,
                                       .bytes_max = config.bytes_max};
  if (!config.is_enabled && !directory.disk().exists(journal.directory).value_or(false)) {
    return nullptr;
  }
  const Zxid log_end = replica.zxid_of(replica.core().log().last().index);
  return std::make_unique<HistoryFiles>(directory.disk(), journal, raw(log_end), inbox);
}

}  // namespace

HistoryService::HistoryService(const Config& config, storage::DataDirectory& directory, replica::Replica& replica,
                               Inbox& inbox)
    : config_(config.history),
      replica_(replica),
      cluster_id_(paxos::describe(
          paxos::ClusterId{.high = directory.identity().cluster_high, .low = directory.identity().cluster_low})),
      files_(open_history_files(config_, directory, replica, inbox)),
      recorder_({.excluded = config_.excluded}, replica.zxid_of(replica.applied()), replica.tree().last_time(),
                files_ ? files_->recovered() : std::nullopt) {
  if (config_.is_enabled) {
    replica.record_changes(recorder_);
  }
  if (files_) {
    files_->load_index([this](const history::FinalAcls& acls) { recorder_.final_acls().merge(acls); });
  }
}

void HistoryService::ask(replica::HistoryRequest asked, Receiver done) {
  std::optional<wire::ChangesRequest> request = wire::decode_changes_request(asked.body);
  if (!config_.is_enabled) {
    done(std::unexpected(tree::Status::unimplemented));
  } else if (!request || !tree::is_valid_path(request->path)) {
    done(std::unexpected(tree::Status::bad_arguments));
  } else if (new_queries_.size() >= history_queries_max) {
    done(std::unexpected(tree::Status::operation_timeout));
  } else {
    new_queries_.push_back({.request = std::move(*request),
                            .asked = std::move(asked),
                            .done = std::move(done),
                            .deadline = after_ms(net::monotonic_now(), history_query_ms_max)});
  }
}

bool HistoryService::step() {
  if (recorder_.has_blocks()) {
    hand_over();
  }
  if (recorder_.is_behind()) {
    return false;
  }
  const bool has_postponed = !postponed_.empty();
  for (; !postponed_.empty(); postponed_.pop_front()) {
    postponed_.front()();
  }
  if (new_queries_.empty()) {
    return has_postponed;
  }
  const MonoTime end = after_ms(net::monotonic_now(), 1);
  do {
    Query query = std::move(new_queries_.front());
    new_queries_.pop_front();
    const bool is_in_time = net::monotonic_now() < query.deadline;
    if (is_in_time && recorder_.holds(query.request.query)) {
      answer(query, recorder_.find(query.request));
    } else if (is_in_time && file_queries_.size() < history_file_queries_max) {
      file_queries_.push_back(std::move(query));
      search_files();
    } else {
      query.done(std::unexpected(tree::Status::operation_timeout));
    }
  } while (!new_queries_.empty() && net::monotonic_now() < end);
  return true;
}

void HistoryService::hand_over() {
  recorder_.set_written(files_->blocks_done());
  files_->write(recorder_.take_blocks());
}

void HistoryService::when_recorded(std::move_only_function<void()> act) {
  if (recorder_.is_behind()) {
    postponed_.push_back(std::move(act));
  } else {
    act();
  }
}

void HistoryService::search_files() {
  while (!is_searching_ && !file_queries_.empty() && !file_queries_.front().done) {
    file_queries_.pop_front();
  }
  if (file_queries_.empty() || std::exchange(is_searching_, true)) {
    return;
  }
  files_->find(file_queries_.front().request, recorder_.file_bounds(), [this](zk::ChangePage page) {
    when_recorded([this, found = std::move(page)]() mutable {
      Query query = std::move(file_queries_.front());
      file_queries_.pop_front();
      is_searching_ = false;
      if (query.done) {
        answer(query, std::move(found));
      }
      search_files();
    });
  });
}

void HistoryService::answer(Query& query, zk::ChangePage page) {
  const wire::JournalSpan oldest = files_->summary().oldest.value_or(recorder_.oldest());
  page.cluster_id = cluster_id_;
  page.oldest_zxid = oldest.first;
  page.oldest_time_ms = oldest.time_before;
  history::disclose(page, query.request, query.asked.credentials(), replica_.tree(), recorder_);
  query.done(std::move(page));
}

void HistoryService::tick(MonoTime now) {
  constexpr std::int64_t idle_expiry_interval_ms = 10'000;
  constexpr std::int64_t warning_interval_ms = 60'000;
  if (!files_) {
    return;
  }
  recorder_.seal();
  recorder_.set_written(files_->blocks_done());
  if (recorder_.has_blocks() || now >= next_expiry_) {
    next_expiry_ = after_ms(now, idle_expiry_interval_ms);
    hand_over();
  }
  recorder_.forget_before(raw(net::wall_now()) - config_.age_ms_max);
  recorder_.final_acls().forget_before(files_->summary().oldest.value_or(wire::JournalSpan()).first);
  for (Query& query : file_queries_) {
    if (query.done && now >= query.deadline) {
      std::exchange(query.done, nullptr)(std::unexpected(tree::Status::operation_timeout));
    }
  }
  if (recorder_.overflows() > overflows_logged_ && now >= next_warning_) {
    next_warning_ = after_ms(now, warning_interval_ms);
    overflows_logged_ = recorder_.overflows();
    log_warning("the history has a gap, because its disk is too slow or one transaction changed more than 32 MiB");
  }
}

std::future<void> HistoryService::flush() {
  if (!config_.is_enabled) {
    return {};
  }
  recorder_.seal();
  hand_over();
  return files_->sync();
}

void HistoryService::drop_before(std::int64_t time_ms, std::move_only_function<void(const Result<void>&)> done) {
  if (!files_) {
    done({});
    return;
  }
  if (recorder_.is_behind()) {
    postponed_.emplace_back(
        [this, time_ms, done = std::move(done)]() mutable { drop_before(time_ms, std::move(done)); });
    return;
  }
  recorder_.seal();
  hand_over();
  files_->drop_before(time_ms, [this, time_ms, done = std::move(done)](const Result<void>& dropped) mutable {
    recorder_.set_written(files_->blocks_done());
    recorder_.forget_before(time_ms);
    done(dropped);
  });
}

void HistoryService::stop() {
  if (files_) {
    recorder_.seal();
    hand_over();
    files_.reset();
  }
}

std::optional<admin::HistoryStatus> HistoryService::status() const {
  if (!config_.is_enabled) {
    return std::nullopt;
  }
  const storage::JournalSummary summary = files_->summary();
  const wire::JournalSpan oldest = summary.oldest.value_or(recorder_.oldest());
  // A cluster's first block has no time before it.
  return admin::HistoryStatus{.bytes = summary.bytes,
                              .gaps = summary.gaps,
                              .oldest_zxid = oldest.first,
                              .oldest_time_ms = oldest.time_before > 0 ? oldest.time_before : oldest.last_time};
}

}  // namespace quorate::server
