#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/admin/console/tree_walk.hpp"

namespace quorate::server {

struct LockContender {
  std::string path;
  std::string_view library;  // "quorate", "curator", "kazoo" or "other", by the form of its name.
  bool is_shared = false;
  bool holds = false;
  std::optional<tree::Stat> stat = std::nullopt;  // Only if the caller may read its znode, as is the next.
  std::string identifier = {};                    // The start of its data.
};

struct LockState {
  std::string path;
  std::string_view kind;  // "lock", "read_write_lock", "election" or "semaphore".
  std::size_t total = 0;  // Contenders, listed or not.
  std::vector<LockContender> contenders = {};
};

// Finds the locks and elections at or below a path and reads who holds them and who waits, in slices. A contender is an
// ephemeral znode, so the survey goes through the sessions' ephemerals and never walks the tree.
class LockSurvey {
 public:
  static constexpr std::size_t locks_max = 500;
  static constexpr std::size_t contenders_max = 5000;  // Listed, of all locks together.
  static constexpr std::size_t ephemerals_max = 500'000;
  static constexpr std::size_t session_bytes_max = 256U
                                                   << 10;  // Of one session's paths, which cannot be read in slices.
  static constexpr std::size_t path_bytes_max = 2048;      // Of a contender.
  static constexpr std::size_t identifier_bytes_max = 200;

  // `limit`: contenders to list of each lock. `is_exact`: `path` is the one lock to read, whatever its children's names
  // are, as long as they end in sequence numbers.
  LockSurvey(std::string path, Caller caller, std::size_t limit, bool is_exact);
  ~LockSurvey();
  LockSurvey(const LockSurvey&) = delete;
  LockSurvey& operator=(const LockSurvey&) = delete;

  // True: the time is over, and there is more to do.
  bool advance(const tree::Tree& tree, SliceTimer& timer);

  // The result, by path. It does not use the tree.
  [[nodiscard]] std::vector<LockState> take_locks();
  [[nodiscard]] bool is_complete() const { return is_complete_; }
  [[nodiscard]] std::size_t examined() const { return examined_; }  // Sessions and znodes.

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

}  // namespace quorate::server
