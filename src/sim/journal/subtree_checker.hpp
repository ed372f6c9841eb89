#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "history/undo_plan.hpp"
#include "sim/journal/history_checker.hpp"

namespace quorate::sim {

// Compares what one subtree operation has written with what it may write, by the committed log (U-601). It is made
// when no write of the operation is on its way any more. `has_succeeded` is what the operation has reported.
class SubtreeChecker {
 public:
  // The operation began after the zxid `start`, and had these sessions.
  SubtreeChecker(Judges& judges, const HistoryChecker& log, std::int64_t start, const std::set<std::int64_t>& sessions)
      : judges_(judges), log_(log), start_(start), sessions_(sessions) {}

  // Without guards, a move cannot tell a new ACL or a znode that was created again, and only its other rules hold.
  void check_move(const std::string& from, const std::string& to, bool has_guards, bool has_succeeded);
  void check_copy(const std::string& from, const std::string& to, bool has_succeeded);
  void check_import(const history::Subtree& znodes, bool has_succeeded);
  void check_removal(const std::string& root, bool has_succeeded);
  void check_acl_change(const std::string& root, const zk::Acl& acl, bool has_succeeded);
  void check_undo(const history::UndoPlan& plan, bool has_guards);

 private:
  using Visit = std::function<void(std::int64_t zxid, zk::ChangeType type, const std::string& path)>;

  void for_each_own_change(const Visit& visit) const;
  // What the operation's own last write of each znode has left, within `top`. Its writes elsewhere are violations,
  // apart from deletes within `source`.
  [[nodiscard]] history::Subtree written_within(RuleId rule, const std::string& top, std::string_view source = {});
  // Whether `holds` for the znode at some zxid of the operation. It gets null for no znode.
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
