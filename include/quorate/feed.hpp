#pragma once

// The change feed: every change of a znode or a subtree, once and in order, across broken connections, sessions and
// servers (docs/history.md). Set Options::renew_session, so that it carries on after its session has expired.

#include <cstdint>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <quorate/client.hpp>
#include <string>
#include <vector>

namespace quorate::zk {

struct FeedOptions {
  bool recursive = true;
  bool with_data = true;
  std::optional<Position> from{};         // ChangeBatch::next of an earlier feed. Empty: start after `time_ms`.
  std::int64_t time_ms = end_of_history;  // Since 1970. The default starts at the first call of next().
  std::string cluster_id{};               // That of `from`. Empty: whichever cluster answers first.
  // If its server has no history or has a gap, the feed moves the client's session to each other server in turn.
  // Listeners see each move as a short disconnect.
  bool try_other_servers = true;
};

// The changes of one or more whole transactions, oldest first, so that a multi is never seen in part.
struct ChangeBatch {
  std::vector<Change> changes{};
  Position next{};  // Store these two with the results of the batch, to resume after a restart.
  std::string cluster_id{};
  // Since the previous batch, the server has withheld a change or its data, or history.exclude applied.
  bool is_incomplete = false;
};

// The feed reads only when it is asked to, so a slow consumer makes nothing pile up. One thread may use it at a time.
class ChangeFeed {
 public:
  ChangeFeed(const Client& client, std::string path, const FeedOptions& options = {});
  ChangeFeed(ChangeFeed&&) noexcept;
  ChangeFeed& operator=(ChangeFeed&&) noexcept;
  ~ChangeFeed();

  // Waits for the next changes. A timeout of 0 means Options::call_timeout. After an error nothing is lost, and it can
  // be called again. Errors: deadline_exceeded (nothing has changed), history_gap (its servers lack the next changes,
  // they hold values that were removed before this remote session began, or the position is another cluster's),
  // unimplemented (no server keeps history), bad_arguments, and the session's end.
  Result<ChangeBatch> next(Duration timeout = {});
  // Everything before it has been returned by next(). It advances while the subtree is quiet too. Empty until the feed
  // has found its start.
  [[nodiscard]] std::optional<Position> position() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::zk
