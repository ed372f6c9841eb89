#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "programs/server/process/worker.hpp"
#include "zookeeper/journal/journal.hpp"

namespace quorate::server {

// Accesses the history journal's files on a separate thread. The methods queue work, which is done in order. A failure
// is logged at most once a minute, and loses history but affects nothing else (H-304). Main loop only.
class HistoryFiles {
 public:
  // Recovers the end of the journal before it returns; see journal::Journal::recover(). Results are posted to `inbox`.
  HistoryFiles(storage::Disk& disk, journal::JournalConfig config, std::int64_t log_end, Inbox& inbox);

  // The last block that was found at startup.
  [[nodiscard]] const std::optional<wire::JournalSpan>& recovered() const { return recovered_; }
  [[nodiscard]] const std::vector<std::string>& recovered_exclusions() const { return journal_.recovered_exclusions(); }
  // Call this first. The rules are durable when it returns, unless the disk fails. `done` runs on the main loop, before
  // the callbacks of later calls.
  void begin(const history::StoredReplayRules& rules, history::FinalAclsConfig acls_config,
             std::move_only_function<void(history::FinalAcls)> done);
  void store(history::StoredReplayRules rules);
  // Appends the blocks, if there are any, and applies the limits on age and size.
  void write(std::vector<std::shared_ptr<const history::Block>> blocks);
  // The future is ready when all earlier blocks have been flushed, successfully or not.
  [[nodiscard]] std::future<void> sync();
  // Only one search may be pending. It may overtake queued blocks, so that it need not wait until a large delete is
  // written.
  void find(wire::ChangesRequest request, history::SearchBounds bounds,
            std::move_only_function<void(zk::ChangePage)> done);
  // See journal::Journal::erase().
  void erase(wire::Erasure erasure, std::move_only_function<void(const Result<std::int64_t>&)> done);
  void find_step(history::TimeStep step, std::move_only_function<void(std::optional<std::int64_t>)> done);
  // See journal::write_corrections().
  void store_corrections(tree::TimeCorrections corrections);
  // Sets the log time against which the age limit is checked. The wall clock is not used, because one forward jump
  // could expire the whole journal.
  void set_time(std::int64_t now) { now_ = now; }

  // The number of blocks that write() has processed, successfully or not.
  [[nodiscard]] std::uint64_t blocks_done() const { return blocks_done_; }
  // Wakes the main loop once, after the next block.
  void wake_after_block() { is_awaited_ = true; }
  [[nodiscard]] journal::JournalSummary summary() const;

 private:
  // These run on the worker thread.
  void run_search();
  void note(const Result<void>& outcome);
  void publish();

  Inbox& inbox_;
  storage::Disk& disk_;
  const std::string directory_;
  journal::Journal journal_;
  bool is_usable_ = true;
  std::int64_t unusable_through_ = 0;  // The last zxid that was discarded because the journal is unusable.
  std::optional<wire::JournalSpan> recovered_;
  MonoTime next_warning_{};
  std::atomic<std::int64_t> now_{0};
  std::atomic<std::uint64_t> blocks_done_{0};
  std::atomic<bool> is_awaited_{false};
  mutable std::mutex mutex_;  // Guards `summary_` and `search_`.
  journal::JournalSummary summary_;
  Task search_;  // The pending search, if any.
  MonoTime next_overtaking_{};
  Worker worker_{"history", Worker::Priority::normal};  // Declared last, because its tasks use the other members.
};

}  // namespace quorate::server
