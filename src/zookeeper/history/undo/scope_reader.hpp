#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/history/pages.hpp"
#include "zookeeper/history/undo/scope.hpp"

namespace quorate::history {

// Paths to read. The value says whether the subtree is included.
using Areas = std::map<std::string, bool, PathOrder>;

// Returns a few disjoint areas that cover all of `wanted`. Each area costs the server one pass over its journal.
[[nodiscard]] Areas fewer_areas(const Areas& wanted);

// When one session made the changes that a scope selects. Ephemeral znodes do not count.
struct SessionSpan {
  Session session{};
  zk::Position first{};
  std::int64_t last_zxid = 0;
  std::int64_t first_ms = 0;
  std::int64_t last_ms = 0;
  bool has_created = false;
};
using SessionSpans = std::map<std::uint64_t, SessionSpan>;  // Keyed by Session::key().

// Reads the changes of a scope, and the later changes of the same znodes and their ancestors (H-509, H-513). Unlike
// read_changes(), it continues if changes are hidden.
class ScopeReader {
 public:
  using Visit = std::function<void(zk::Change&)>;

  ScopeReader(PageSource pages, UndoScope scope, UndoLimits limits)
      : pages_(std::move(pages)), scope_(std::move(scope)), limits_(limits) {}

  // Reads up to the zxid `now`. All read methods can fail with history_gap, limit_reached or an error of the
  // PageSource.
  [[nodiscard]] zk::Result<void> read(std::int64_t now);
  // Calls `visit` for each change in `range`, one area at a time. changes() is not updated.
  [[nodiscard]] zk::Result<void> visit_all(const Areas& areas, Range range, const Visit& visit) const;

  [[nodiscard]] const UndoScope& scope() const { return scope_; }
  [[nodiscard]] const NetChanges& changes() const { return changes_; }
  // An ACL or history.exclude hides changes within the path.
  [[nodiscard]] bool has_hidden() const { return has_hidden_; }
  [[nodiscard]] bool has_exclusion() const { return has_exclusion_; }
  [[nodiscard]] const SessionSpans& sessions() const { return sessions_; }
  [[nodiscard]] std::int64_t now() const { return now_; }
  // Asks which of the new znodes may have descendants that history.exclude hides.
  [[nodiscard]] std::vector<std::string_view> above_exclusions() const;
  // Whether the subtree had too many changes after the scope to read them all. If so, reading continued only near the
  // znodes that the scope changed.
  [[nodiscard]] bool is_narrowed() const { return narrowed_at_.has_value(); }

 private:
  // Visits changes and advances `query.from` until it passes `through` or `is_enough` returns true. Returns whether any
  // change was hidden.
  [[nodiscard]] zk::Result<bool> scan(const std::string& path, zk::ChangeQuery& query, std::int64_t through,
                                      const Visit& visit, const std::function<bool()>& is_enough = {}) const;
  [[nodiscard]] zk::Result<void> add(const std::string& path, bool is_recursive, zk::Position from, bool may_narrow);
  void note_session(const zk::Change& change);
  [[nodiscard]] Areas selected_areas() const;
  [[nodiscard]] zk::Result<void> read_ancestors();
  [[nodiscard]] bool may_have_exclusion(const std::string& path) const;

  PageSource pages_;
  const UndoScope scope_;
  const UndoLimits limits_;
  NetChanges changes_;
  std::int64_t now_ = 0;
  Areas areas_;  // The paths that have been read up to `now_`, not counting ancestors.
  std::optional<zk::Position> narrowed_at_;
  bool has_hidden_ = false;
  bool has_exclusion_ = false;
  SessionSpans sessions_;
};

}  // namespace quorate::history
