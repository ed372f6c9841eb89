#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/http_api/reads/tree_walk.hpp"

namespace quorate::http_api {

struct LockContender {
  std::string path;
  std::string_view library;  // "quorate", "curator", "kazoo" or "other", by the form of its name.
  bool is_shared = false;
  bool holds = false;
  std::optional<tree::Stat> stat = std::nullopt;  // Set only if the caller may read the znode.
  std::string identifier = {};                    // The start of the znode's data, if the caller may read it.
};

struct LockState {
  std::string path;
  std::string_view kind;  // "lock", "read_write_lock", "election" or "semaphore".
  std::size_t total = 0;  // The number of all contenders, including unlisted ones.
  std::vector<LockContender> contenders = {};
};

// Finds the locks and elections at or below a path, with their holders and waiters. It works in time slices. A
// contender is an ephemeral znode, so the survey scans the sessions' ephemerals instead of walking the tree.
class LockSurvey {
 public:
  static constexpr std::size_t locks_max = 500;
  static constexpr std::size_t contenders_max = 5000;  // The most contenders listed across all locks.
  static constexpr std::size_t ephemerals_max = 500'000;
  static constexpr std::size_t session_bytes_max = 256U << 10;  // Path bytes per session, which is read in one slice.
  static constexpr std::size_t path_bytes_max = 2048;           // Contenders with longer paths are ignored.
  static constexpr std::size_t identifier_bytes_max = 200;

  // `limit` is the number of contenders to list per lock. With `is_exact`, `path` itself is read as a lock, and any
  // child whose name ends in a sequence number counts as a contender.
  LockSurvey(std::string path, Caller caller, std::size_t limit, bool is_exact);
  ~LockSurvey();

  // Returns true if the time slice has ended with work left.
  bool advance(const tree::Tree& tree, SliceTimer& timer);

  // Returns the locks, sorted by path. It does not access the tree.
  [[nodiscard]] std::vector<LockState> take_locks();
  [[nodiscard]] bool is_complete() const { return is_complete_; }
  [[nodiscard]] std::size_t examined() const { return examined_; }  // Counts both sessions and znodes.

 private:
  class Line;
  bool discover(const tree::Tree& tree, SliceTimer& timer);
  void consider(const tree::Tree& tree, std::string_view path, SliceTimer& timer);

  const std::string path_;
  const Caller caller_;
  const std::size_t limit_;
  bool is_discovering_;
  std::optional<SessionId> last_session_;
  std::set<std::string, std::less<>> unread_;
  std::unique_ptr<Line> line_;
  std::vector<LockState> locks_;
  std::size_t listed_ = 0;
  std::size_t examined_ = 0;
  bool is_complete_ = true;
};

}  // namespace quorate::http_api
