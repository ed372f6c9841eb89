#pragma once

#include <cstddef>
#include <cstdint>
#include <quorate/client.hpp>
#include <string>

#include "programs/cli/past/point.hpp"
#include "zookeeper/history/pages.hpp"
#include "zookeeper/subtree/walk.hpp"
#include "zookeeper/subtree_blocking/history_pages.hpp"

namespace quorate::cli::past {

// Reads a cluster's history for a command. It parses points in time (a zxid, a time or an age), shows progress, and
// adds advice to errors. Every call can also fail with the errors of subtree_blocking::HistoryPages.
class HistoryReader {
 public:
  explicit HistoryReader(zk::Client& client);

  // Fetches one page of changes. If no server that answers has them, the page's state is not_kept, and its `next` is
  // the nearest position beyond the gap.
  [[nodiscard]] zk::Result<zk::ChangePage> page(const std::string& path, const zk::ChangeQuery& query) {
    return pages_.page(path, query);
  }
  [[nodiscard]] std::string unasked() const { return pages_.unasked(); }
  // Returns the point's zxid. The point "now" includes every write acknowledged before the call. Errors: history_gap
  // for a time that the history does not cover, bad_arguments for a zxid that the cluster has not reached.
  [[nodiscard]] zk::Result<std::int64_t> zxid_of(const Point& point);
  // Parses a point that the user typed, relative to the cluster's current time. See read_point().
  [[nodiscard]] zk::Result<Point> place(const std::string& text);
  // Calls place() and then zxid_of().
  [[nodiscard]] zk::Result<std::int64_t> find_point(const std::string& text);
  // Adds the changes with zxids in (`from`, `to`] to `into`. Only `recursive` and `with_data` of `how` are used.
  // Errors: history_gap, no_auth if some changes are withheld, limit_reached if they need more than 2 GiB of memory.
  [[nodiscard]] zk::Result<void> read(const std::string& path, zk::ChangeQuery how, std::int64_t from, std::int64_t to,
                                      history::NetChanges& into);
  // Like subtree_blocking::rewind(), with the errors of read().
  [[nodiscard]] zk::Result<void> rewind(history::Subtree& live, const std::string& root,
                                        const subtree::WalkOptions& options, std::int64_t then);
  // Returns page() as a callback for the algorithms in src/zookeeper/history. This object must outlive the callback.
  [[nodiscard]] history::PageSource pages();
  // Adds advice for the user to an error from an algorithm that used pages().
  [[nodiscard]] zk::Result<void> explained(zk::Result<void> result) const;

  static constexpr std::size_t memory_bytes_max = std::size_t{2} << 30;
  // The most changes to examine when looking for what else an undo's sessions have done (H-509).
  static constexpr std::size_t examined_changes_max = 2'000'000;

 private:
  subtree_blocking::HistoryPages pages_;
};

}  // namespace quorate::cli::past
