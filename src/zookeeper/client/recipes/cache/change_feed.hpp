#pragma once

#include <cstddef>
#include <optional>
#include <quorate/feed.hpp>
#include <string>
#include <vector>

#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::ChangeFeed (H-601 to H-603). It only needs a position in the history, so after a broken
// connection, a new session or a change of server it simply repeats its request. While a consumer waits, it requests
// changes immediately, after each watch event, and once a second, because an ACL change causes no event.
class ChangeFeed {
 public:
  ChangeFeed(Session& session, std::string path, zk::FeedOptions options);

  // `done` runs once, possibly synchronously, and may call next() again. Only one call may be pending at a time.
  void next(zk::Callback<zk::ChangeBatch> done);
  // Drops the pending callback. Changes that still arrive are kept for the next call of next().
  void withdraw() { waiting_ = nullptr; }
  [[nodiscard]] std::optional<zk::Position> position() const;

 private:
  void watch();
  void ask();
  void on_page(zk::Result<zk::ChangePage> page);
  void take_page(zk::ChangePage page);
  void try_elsewhere(const zk::Error& error);
  // Passes the complete transactions fetched so far to the waiting consumer. Returns whether it delivered any.
  bool deliver();
  void fail(const zk::Error& error);

  std::string path_;
  zk::FeedOptions options_;  // `from` and `cluster_id` say where the next request starts.
  std::optional<zk::Position> delivered_;
  // Changes not yet delivered. The last transaction is incomplete if options_.from points into it.
  std::vector<zk::Change> fetched_;
  bool is_incomplete_ = false;
  zk::Callback<zk::ChangeBatch> waiting_;
  bool is_asking_ = false;
  bool is_watching_ = false;
  bool has_news_ = false;  // An event has come since the last request was made.
  std::size_t servers_tried_ = 0;
  std::optional<zk::Error> gap_;  // The history_gap error from one of the servers tried.
  Handle timer_{};
  Retrying life_;
};

}  // namespace quorate::client::recipes
