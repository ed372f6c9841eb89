#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "admin/cluster/reports.hpp"
#include "admin/status.hpp"
#include "history/recorder.hpp"
#include "replica/front/common/history_request.hpp"
#include "replica/replica.hpp"
#include "server/config/config.hpp"
#include "server/disk/history_files.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::server {

// A server's history: it records what the replica applies, has it written, and answers getChanges for all fronts and
// for the HTTP API (H-301 to H-404). Only the main loop may call it, and it never waits for the disk.
//
// Requests for recent changes are answered from memory, for about a millisecond in each turn. The others go to the
// journal's thread one at a time, so that they cannot crowd out its writes.
class HistoryService {
 public:
  // Errors: unimplemented (history is off), bad_arguments, operation_timeout (too many wait, or it took too long).
  using Outcome = std::expected<zk::ChangePage, tree::Status>;
  using Receiver = std::move_only_function<void(Outcome)>;

  // The replica must not have applied an entry yet. If history is off, files of earlier runs still expire.
  HistoryService(const Config& config, storage::DataDirectory& directory, replica::Replica& replica, Inbox& inbox);

  // `done` runs once, which may be now. Of `asked`, only the body and the logins are used.
  void ask(replica::HistoryRequest asked, Receiver done);
  // Hands sealed blocks to the thread, and answers waiting requests. True: it has answered one, or more are waiting.
  bool step();
  // Call it once a second.
  void tick(MonoTime now);
  // The future is ready when all that has been applied is durable in the journal, or has failed to become so.
  [[nodiscard]] std::future<void> flush();
  // Erases this server's history as far as `erasure` or the log says (H-312). No request shows those changes any more.
  // `done` runs when the files are rid of them too, or have failed to be; then it is tried again every ten seconds.
  void erase(const wire::Erasure& erasure, std::move_only_function<void(const Result<void>&)> done);
  // Looks for a step of the time in the journal; see history::find_step().
  void find_step(const history::TimeStep& step, std::move_only_function<void(std::optional<std::int64_t>)> done);
  // Writes what is left, and waits for the thread. Nothing else may be called afterwards.
  void stop();

  // nullopt if history is off.
  [[nodiscard]] std::optional<admin::HistoryStatus> status() const;
  [[nodiscard]] admin::HistoryReport report() const;

 private:
  struct Query {
    wire::ChangesRequest request;
    replica::HistoryRequest asked;
    Receiver done;  // Empty once it has been called.
    MonoTime deadline{};
  };

  void hand_over();
  void catch_up();
  void erase_files(std::move_only_function<void(const Result<void>&)> done);
  [[nodiscard]] journal::JournalSummary summary_with_losses() const;
  [[nodiscard]] std::int64_t oldest_kept() const;
  // Runs `act` now, or once the recorder is no longer behind.
  void when_recorded(std::move_only_function<void()> act);
  void search_files();
  void answer(Query& query, zk::ChangePage page);

  const HistoryConfig& config_;
  const replica::Replica& replica_;
  std::string cluster_id_;
  std::unique_ptr<HistoryFiles> files_;  // Null if history is off and there are no files.
  history::RecorderConfig recorder_config_;
  std::uint64_t memory_bytes_;
  history::Recorder recorder_;
  history::ReplayGuard guard_;
  wire::Erasure erasure_;                // Of the log and of erase(), as far as the files have been asked for it.
  std::int64_t erased_until_ = 0;        // The newest erasure of the log that the files have carried out.
  std::optional<MonoTime> erase_again_;  // After a failure.
  std::deque<Query> new_queries_;
  std::deque<Query> file_queries_;                         // The first one is with the thread if `is_searching_`.
  std::deque<std::move_only_function<void()>> postponed_;  // One search, and operators' calls.
  bool is_searching_ = false;
  std::uint64_t overflows_logged_ = 0;
  std::size_t corrections_stored_ = 0;
  MonoTime next_expiry_{};
  MonoTime next_warning_{};
};

}  // namespace quorate::server
