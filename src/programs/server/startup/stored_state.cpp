#include "programs/server/startup/stored_state.hpp"

#include <fmt/format.h>
#include <utility>

#include "programs/server/process/logging.hpp"
#include "programs/server/process/worker.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"

namespace quorate::server {

namespace {

constexpr std::int64_t line_ms = 5000;

}  // namespace

StopWatch::StopWatch(Signals* signals)
    : signals_(signals), began_(net::monotonic_now()), next_line_(after_ms(began_, line_ms)) {}

bool StopWatch::look() {
  const MonoTime now = net::monotonic_now();
  MonoTime due = next_line_;
  if (now >= due && next_line_.compare_exchange_strong(due, after_ms(now, line_ms))) {
    log_info(fmt::format("still loading the data after {} s", elapsed_us(began_, now) / 1'000'000));
  }
  if (!asked_ && signals_ != nullptr && signals_->take_stop()) {
    asked_ = true;
  }
  return asked_;
}

storage::Paths paths_of(const Config& config) {
  const bool is_one = storage::is_same_directory(config.data_directory, config.log_directory);
  return {.data = config.data_directory, .log = is_one ? config.data_directory : config.log_directory};
}

Result<storage::Recovery> read_state(storage::DataDirectory& directory, StopWatch& stop, tree::Tree& tree,
                                     MonoTime& snapshot_read) {
  const formats::SnapshotSink sink =
      wire::sink_of({.reset = [&tree] { tree = tree::Tree::for_loading(); },
                     .item = [&tree, &stop](const tree::SnapshotItem& item) -> Result<void> {
                       if (stop.is_asked_for()) {
                         return failure(ErrorCode::refused, "shutdown was requested");
                       }
                       return tree.load(item);
                     },
                     .finish =
                         [&tree, &snapshot_read] {
                           auto finished = tree.finish_loading(run_in_parallel);
                           snapshot_read = net::monotonic_now();
                           return finished;
                         }});
  Result<storage::Recovery> recovery = storage::recover(
      directory, sink, run_in_parallel, storage::RecoverOptions{.should_stop = [&stop] { return stop.look(); }});
  if (recovery && !recovery->header) {
    tree = tree::Tree(0);  // The log's first entry sets the tree's hash secret.
  }
  return recovery;
}

replica::Restored with_tree(node::StoredLog stored, tree::Tree tree) {
  stored.log.time = tree.last_time();
  return replica::Restored::of(std::move(stored), std::move(tree));
}

}  // namespace quorate::server
