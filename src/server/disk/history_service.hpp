#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "admin/status.hpp"
#include "history/recorder.hpp"
#include "replica/front/common/history_request.hpp"
#include "replica/replica.hpp"
#include "server/config/config.hpp"
#include "server/disk/history_files.hpp"
#include "storage/data_directory.hpp"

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
  void drop_before(std::int64_t time_ms, std::move_only_function<void(const Result<void>&)> done);
  // Writes what is left, and waits for the thread. Nothing else may be called afterwards.
  void stop();

  // nullopt if history is off.
  [[nodiscard]] std::optional<admin::HistoryStatus> status() const;

 private:
  struct Query {
    wire::ChangesRequest request;
    replica::HistoryRequest asked;
    Receiver done;  // Empty once it has been called.
    MonoTime deadline{};
  };

  void hand_over();
  // Runs `act` now, or once the recorder is no longer behind.
  void when_recorded(std::move_only_function<void()> act);
  void search_files();
  void answer(Query& query, zk::ChangePage page);

  const HistoryConfig& config_;
  const replica::Replica& replica_;
  std::string cluster_id_;
  std::unique_ptr<HistoryFiles> files_;  // Null if history is off and there are no files.
  history::Recorder recorder_;
  std::deque<Query> new_queries_;
  std::deque<Query> file_queries_;                         // The first one is with the thread if `is_searching_`.
  std::deque<std::move_only_function<void()>> postponed_;  // One search, and operators' calls.
  bool is_searching_ = false;
  std::uint64_t overflows_logged_ = 0;
  MonoTime next_expiry_{};
  MonoTime next_warning_{};
};

}  // namespace quorate::server
