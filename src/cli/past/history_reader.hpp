#pragma once

#include <cstddef>
#include <cstdint>
#include <quorate/client.hpp>
#include <string>

#include "cli/past/point.hpp"
#include "history/pages.hpp"
#include "subtree/walk.hpp"
#include "subtree_api/history_pages.hpp"

namespace quorate::cli::past {

// Reads a cluster's history for a command: it takes points as users write them, shows its progress, and adds advice to
// errors. The errors of all calls include those of subtree_api::HistoryPages.
class HistoryReader {
 public:
  explicit HistoryReader(zk::Client& client);

  // The page is not_kept only if it is so on all servers, and then it names the nearest end of the gap.
  [[nodiscard]] zk::Result<zk::ChangePage> page(const std::string& path, const zk::ChangeQuery& query) {
    return pages_.page(path, query);
  }
  // The zxid of the point. `now` includes all that was acknowledged before the call. Errors: history_gap for a time
  // that is not kept, bad_arguments for a zxid that the cluster has not reached.
  [[nodiscard]] zk::Result<std::int64_t> zxid_of(const Point& point);
  // Reads a point as a user has written it, by the cluster's time; see read_point().
  [[nodiscard]] zk::Result<Point> place(const std::string& text);
  // place() and then zxid_of().
  [[nodiscard]] zk::Result<std::int64_t> find_point(const std::string& text);
  // Adds the changes after `from`, up to and including `to`. Of `how`, it uses `recursive` and `with_data`. Errors:
  // history_gap, no_auth (some are withheld), limit_reached (they take more than 2 GiB of memory).
  [[nodiscard]] zk::Result<void> read(const std::string& path, zk::ChangeQuery how, std::int64_t from, std::int64_t to,
                                      history::NetChanges& into);
  // As subtree_api::rewind(), with the errors of read().
  [[nodiscard]] zk::Result<void> rewind(history::Subtree& live, const std::string& root,
                                        const subtree::WalkOptions& options, std::int64_t then);
  // page(), for the pure code that reads on by itself. It refers to this object.
  [[nodiscard]] history::PageSource pages();
  // Adds what the user can do to an error of that code.
  [[nodiscard]] zk::Result<void> explained(zk::Result<void> result) const;

  static constexpr std::size_t memory_bytes_max = std::size_t{2} << 30;
  static constexpr std::size_t examined_changes_max = 2'000'000;  // In search of commands (H-508).

 private:
  subtree_api::HistoryPages pages_;
};

}  // namespace quorate::cli::past
