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

// Deletes of one session that are further apart do not belong together. It is longer than a change of leader.
inline constexpr std::int64_t run_pause_ms_max = 10'000;

// One line of a history: a single change, or deletes that belong together.
struct Run {
  zk::Change newest{};
  zk::Position first{};  // Of its oldest change.
  std::int64_t first_time_ms = 0;
  std::size_t count = 1;
  std::string top{};  // All its znodes are at or below this path.
  bool is_top_deleted = false;
  bool is_open = false;  // Older deletes may still join it.
  // `top` has to stay longer than this, or it would come to include other writes of the session.
  std::size_t fence = 1;
};

// Joins the deletes of one session that follow each other within a few seconds (H-501), because a recursive delete is
// one transaction for each znode. A run has all that its session has deleted within its top and its zxids, ephemeral
// znodes aside. Other sessions' changes and the session's writes elsewhere do not interrupt it.
class RunGrouper {
 public:
  // Newest first.
  void add(zk::Change change);
  // No further change will join a run: the history has ended, or has a gap.
  void close_all();
  // The next run, newest first, if it is complete.
  [[nodiscard]] std::optional<Run> take();

 private:
  using Key = std::pair<zk::ChangeCause, std::optional<std::int64_t>>;  // The session is unknown if it is withheld.

  [[nodiscard]] static Key key_of(const zk::Change& change);
  // Returns the open run that has taken the delete, or null.
  [[nodiscard]] Run* join(const zk::Change& change);
  // Tells the open runs of `key` about a change that is not theirs.
  void pass(const Key& key, const zk::Change& change, const Run* owner);
  void close(Run& run);

  std::deque<Run> runs_;
  std::map<Key, std::vector<Run*>> open_;  // The one that has grown last comes first.
  std::size_t bytes_ = 0;
};

// Such as "alice (10.0.3.7)", "anonymous (10.0.3.7)" or "session 0x1f expired". It may contain any bytes.
[[nodiscard]] std::string author_text(const zk::Change& change);

}  // namespace quorate::history
