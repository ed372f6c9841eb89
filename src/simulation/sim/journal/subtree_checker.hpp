#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "simulation/sim/journal/history_checker.hpp"
#include "zookeeper/history/undo_plan.hpp"

namespace quorate::sim {

// SubtreeChecker uses the committed log to check that one subtree operation made only the writes that it is allowed to
// make (U-601). Construct the checker after the operation, when none of its writes is in flight any more. In each
// check, `has_succeeded` tells whether the operation reported success.
class SubtreeChecker {
 public:
  // `start` is the last zxid before the operation, and `sessions` are the ids of the sessions that it may have used.
  SubtreeChecker(Judges& judges, const HistoryChecker& log, std::int64_t start, const std::set<std::int64_t>& sessions)
      : judges_(judges), log_(log), start_(start), sessions_(sessions) {}

  void check_move(const std::string& from, const std::string& to, bool has_succeeded);
  void check_copy(const std::string& from, const std::string& to, bool has_succeeded);
  void check_import(const history::Subtree& znodes, bool has_succeeded);
  void check_removal(const std::string& root, bool has_succeeded);
  void check_acl_change(const std::string& root, const zk::Acl& acl, bool has_succeeded);
  void check_undo(const history::UndoPlan& plan);

 private:
  using Visit = std::function<void(std::int64_t zxid, zk::ChangeType type, const std::string& path)>;

  void for_each_own_change(const Visit& visit) const;
  // Returns the znodes that the operation wrote in the subtree at `top`, ignoring later writes by other clients.
  // Reports a violation if the operation wrote outside that subtree, except for deletes in the subtree at `source`.
  [[nodiscard]] history::Subtree written_within(RuleId rule, const std::string& top, std::string_view source = {});
  // Returns whether the znode at `path` satisfied the predicate `holds` at some zxid during the operation. The
  // predicate gets null where the znode did not exist.
  [[nodiscard]] bool has_ever(const std::string& path, const std::function<bool(const zk::ZnodeImage*)>& holds) const;
  // The znodes of a subtree that existed throughout the operation.
  [[nodiscard]] history::Subtree lasting(const std::string& root) const;
  void require(bool holds, RuleId rule, const std::string& path, std::string_view problem);
  // Returns whether to check that the operation did all of its work. A failed operation is excused from that check.
  [[nodiscard]] bool is_complete(RuleId rule, bool has_succeeded);

  Judges& judges_;
  const HistoryChecker& log_;
  const std::int64_t start_;
  const std::set<std::int64_t>& sessions_;
};

}  // namespace quorate::sim
