#pragma once

#include <cstddef>
#include <optional>
#include <quorate/feed.hpp>
#include <string>
#include <vector>

#include "client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The machine behind zk::ChangeFeed (H-601 to H-603). Its whole state is a position, so a broken connection, a new
// session or another server only means asking again. It asks while a consumer waits: at once, after each event of its
// watch, and once a second, because a changed ACL causes no event.
class ChangeFeed {
 public:
  ChangeFeed(Session& session, std::string path, zk::FeedOptions options);

  // `done` runs once, which may be now. It may call next() again. Only one call may wait at a time.
  void next(zk::Callback<zk::ChangeBatch> done);
  // Drops the waiting callback. What arrives for it is kept for the next one.
  void withdraw() { waiting_ = nullptr; }
  [[nodiscard]] std::optional<zk::Position> position() const;

 private:
  void watch();
  void ask();
  void on_page(zk::Result<zk::ChangePage> page);
  void take_page(zk::ChangePage page);
  void try_elsewhere(const zk::Error& error);
  // True if a consumer was waiting, and there was something to give it.
  bool deliver();
  void fail(const zk::Error& error);

  std::string path_;
  zk::FeedOptions options_;  // `from` and `cluster_id` say where the next request starts.
  std::optional<zk::Position> delivered_;
  std::vector<zk::Change> fetched_;  // Its last transaction is not whole if `from` lies within it.
  bool is_incomplete_ = false;
  zk::Callback<zk::ChangeBatch> waiting_;
  bool is_asking_ = false;
  bool is_watching_ = false;
  bool has_news_ = false;  // An event has come since the last request was made.
  std::size_t servers_tried_ = 0;
  std::optional<zk::Error> gap_;  // What one of them has answered.
  Handle timer_{};
  Retrying life_;
};

}  // namespace quorate::client::recipes
