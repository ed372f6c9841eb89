#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "history/undo_plan.hpp"
#include "sim/journal/history_checker.hpp"

namespace quorate::sim {

// SubtreeChecker uses the committed log to check that one subtree operation wrote only what it may write (U-601).
// Create it when none of the operation's writes is in flight. `has_succeeded` is the result that the operation
// reported.
class SubtreeChecker {
 public:
  // The operation began after the zxid `start`, and had these sessions.
  SubtreeChecker(Judges& judges, const HistoryChecker& log, std::int64_t start, const std::set<std::int64_t>& sessions)
      : judges_(judges), log_(log), start_(start), sessions_(sessions) {}

  // Without guards, a move cannot detect that a source znode got a new ACL or was recreated, so U-403 is not checked.
  void check_move(const std::string& from, const std::string& to, bool has_guards, bool has_succeeded);
  void check_copy(const std::string& from, const std::string& to, bool has_succeeded);
  void check_import(const history::Subtree& znodes, bool has_succeeded);
  void check_removal(const std::string& root, bool has_succeeded);
  void check_acl_change(const std::string& root, const zk::Acl& acl, bool has_succeeded);
  void check_undo(const history::UndoPlan& plan, bool has_guards);

 private:
  using Visit = std::function<void(std::int64_t zxid, zk::ChangeType type, const std::string& path)>;

  void for_each_own_change(const Visit& visit) const;
  // Returns each znode within `top` as the operation's own writes left it. Reports any write outside `top` as a
  // violation, except for deletes within `source`.
  [[nodiscard]] history::Subtree written_within(RuleId rule, const std::string& top, std::string_view source = {});
  // Returns whether `holds` is true of the znode at any zxid during the operation. An absent znode is passed as null.
  [[nodiscard]] bool has_ever(const std::string& path, const std::function<bool(const zk::ZnodeImage*)>& holds) const;
  // The znodes of a subtree that existed throughout the operation.
  [[nodiscard]] history::Subtree lasting(const std::string& root) const;
  void require(bool holds, RuleId rule, const std::string& path, std::string_view problem);
  // Returns whether the operation must have done all of its work.
  [[nodiscard]] bool is_complete(RuleId rule, bool has_succeeded);

  Judges& judges_;
  const HistoryChecker& log_;
  const std::int64_t start_;
  const std::set<std::int64_t>& sessions_;
};

}  // namespace quorate::sim
