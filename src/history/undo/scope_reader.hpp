#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "history/pages.hpp"
#include "history/undo/scope.hpp"

namespace quorate::history {

// Reads the changes of a scope, and the later changes of the same znodes and their ancestors (H-509, H-513). Unlike
// read_changes(), it continues if changes are hidden, and works out which znodes they may affect.
class ScopeReader {
 public:
  using Visit = std::function<void(zk::Change&)>;

  ScopeReader(PageSource pages, UndoScope scope, UndoLimits limits)
      : pages_(std::move(pages)), scope_(std::move(scope)), limits_(limits) {}

  // Reads up to the zxid `now`. All read methods can fail with history_gap, limit_reached or an error of the
  // PageSource.
  [[nodiscard]] zk::Result<void> read(std::int64_t now);
  // Call after read(). Reads the changes of the ancestors of missing znodes, and examines the hidden changes.
  [[nodiscard]] zk::Result<void> read_surroundings();
  // Continues where read() stopped, and calls `visit` for each change up to the zxid `later`, one subtree at a time.
  // changes() is not updated.
  [[nodiscard]] zk::Result<void> read_on(std::int64_t later, const Visit& visit) const;

  [[nodiscard]] const UndoScope& scope() const { return scope_; }
  [[nodiscard]] const NetChanges& changes() const { return changes_; }
  // An ACL or history.exclude hides changes within the path.
  [[nodiscard]] bool has_hidden() const { return has_hidden_; }
  [[nodiscard]] bool has_exclusion() const { return has_exclusion_; }
  // Whether the scope may include deletes that the history hides, and which new znodes may have descendants that
  // history.exclude hides. Both are passed on in PlanOptions.
  [[nodiscard]] bool has_hidden_deletes() const { return has_hidden_deletes_; }
  [[nodiscard]] const std::set<std::string_view>& above_exclusions() const { return above_exclusions_; }
  // Whether the subtree had too many changes after the scope to read them all. If so, reading continued only near the
  // znodes that the scope changed.
  [[nodiscard]] bool is_narrowed() const { return narrowed_at_.has_value(); }

 private:
  // Paths to read. The value says whether the subtree is included.
  using Areas = std::map<std::string, bool, PathOrder>;

  // Visits changes and advances `query.from` until it passes `through` or `is_enough` returns true. Returns whether any
  // change was hidden.
  [[nodiscard]] zk::Result<bool> scan(const std::string& path, zk::ChangeQuery& query, std::int64_t through,
                                      const Visit& visit, const std::function<bool()>& is_enough = {}) const;
  [[nodiscard]] zk::Result<void> add(const std::string& path, bool is_recursive, zk::Position from, bool may_narrow);
  [[nodiscard]] Areas areas_of(bool (*fits)(const NetChange&)) const;
  [[nodiscard]] zk::Result<void> read_ancestors();
  [[nodiscard]] zk::Result<void> examine_hidden();
  [[nodiscard]] zk::Result<bool> creates_beside_hidden_change() const;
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
  bool has_hidden_deletes_ = false;
  std::set<std::string_view> above_exclusions_;
};

}  // namespace quorate::history
