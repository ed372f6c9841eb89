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

// Two deletes that are further apart than this do not belong to one run. It is longer than a leader election takes.
inline constexpr std::int64_t run_pause_ms_max = 10'000;

// One line of a history: a single change, or deletes that belong together.
struct Run {
  zk::Change newest{};
  zk::Position first{};  // The position of the run's oldest change.
  std::int64_t first_time_ms = 0;
  std::size_t count = 1;
  std::string top{};  // All its znodes are at or below this path.
  bool is_top_deleted = false;
  bool is_open = false;  // Older deletes may still join it.
  // The length of `top` must stay above this, or its subtree would include other writes of the session.
  std::size_t fence = 1;
};

// Groups a session's deletes that are a few seconds apart at most into runs (H-501), because a recursive delete takes
// one transaction per znode. A run contains all of the session's deletes of non-ephemeral znodes within its subtree and
// zxid range. Other sessions' changes and the session's writes elsewhere do not interrupt it.
class RunGrouper {
 public:
  // Changes must be added newest first.
  void add(zk::Change change);
  // Completes all open runs. Call it at the end of the history or at a gap.
  void close_all();
  // The next run, newest first, if it is complete.
  [[nodiscard]] std::optional<Run> take();

 private:
  using Key = std::pair<zk::ChangeCause, std::optional<std::int64_t>>;  // The session is unknown if it is withheld.

  [[nodiscard]] static Key key_of(const zk::Change& change);
  // Adds the delete to a matching open run and returns that run, or null if none matches.
  [[nodiscard]] Run* join(const zk::Change& change);
  // Closes or limits the open runs of `key`, other than `owner`, so that they cannot come to cover this change.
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
