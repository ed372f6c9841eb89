#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorate::history {

// Two deletes that are further apart than this are not grouped into one Run. The limit is long enough to span a leader
// election.
inline constexpr std::int64_t run_pause_ms_max = 10'000;

// One line of a history listing: either a single change, or a group of deletes that belong together.
struct Run {
  zk::Change newest{};
  zk::Position first{};  // The position of the run's oldest change.
  std::int64_t first_time_ms = 0;
  std::size_t count = 1;
  std::string top{};  // The root of the subtree that contains all of the run's znodes.
  bool is_top_deleted = false;
  bool is_open = false;  // Older deletes may still be added to this run.
  // Limits how far `top` may move up the tree: the path must stay longer than this many characters. A higher `top`
  // would cover writes of the same session that are not part of the run.
  std::size_t fence = 1;
};

// A recursive delete takes one transaction per znode, but should be listed as one line. This class therefore groups a
// session's deletes into a Run if they are at most a few seconds apart (H-501). Within its subtree and zxid range, a
// run contains all of the session's deletes of non-ephemeral znodes. Other sessions' changes and the session's writes
// elsewhere do not end a run.
class RunGrouper {
 public:
  // Changes must be added newest first.
  void add(zk::Change change);
  // Completes all open runs. Call it at the end of the history or at a gap.
  void close_all();
  // The next run, newest first, if it is complete.
  [[nodiscard]] std::optional<Run> take();

 private:
  // A change's cause and session id. The id is empty if an ACL hides the author.
  using Key = std::pair<zk::ChangeCause, std::optional<std::int64_t>>;

  [[nodiscard]] static Key key_of(const zk::Change& change);
  // Adds the delete to a matching open run and returns that run, or null if none matches.
  [[nodiscard]] Run* join(const zk::Change& change);
  // Keeps the open runs of `key` from growing to include `change`, by closing them or limiting their subtree. `owner`
  // is the run that the change belongs to, if any, and is left alone.
  void pass(const Key& key, const zk::Change& change, const Run* owner);
  void close(Run& run);

  std::deque<Run> runs_;
  std::map<Key, std::vector<Run*>> open_;  // The open runs of each key, most recently extended first.
  std::size_t bytes_ = 0;
};

// Describes a change's author, for example "alice (10.0.3.7)", "anonymous (10.0.3.7)" or "session 0x1f expired". The
// text may contain any bytes.
[[nodiscard]] std::string author_text(const zk::Change& change);

}  // namespace quorate::history
