#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "history/undo/actions.hpp"
#include "history/undo/outcome.hpp"
#include "history/undo/planner.hpp"

namespace quorate::history {

struct UndoRequest {
  UndoScope scope{};
  // The zxid of a transaction. If set, the scope is first narrowed to the action that this transaction belongs to.
  std::optional<std::int64_t> action{};
  OnConflict on_conflict = OnConflict::stop;
};

// Reads the history for an undo and makes its plan. It also finds the actions, such as moves, that the plan would undo
// only in part (H-504, H-509). It writes nothing.
class UndoSearch {
 public:
  // Changes at and below `path` that the plan does not take back.
  struct LeftOut {
    std::string path{};
    std::string reason{};
  };
  // An action that the plan takes back only in part.
  struct CutAction {
    std::string summary{};
    std::string top{};  // The root of the action's changes. For a move, it covers both source and destination.
    UndoScope whole{};
  };

  // `server_path` is the subtree that belongs to the servers, normally "/zookeeper". It is empty under a chroot.
  UndoSearch(PageSource pages, UndoRequest request, std::string server_path, UndoLimits limits);

  // `now` is the newest zxid to look at. Errors: those of UndoScope::validate(), ScopeReader and ActionFinder::find().
  [[nodiscard]] zk::Result<void> run(std::int64_t now);
  // Checks the result after the plan was applied. See check_outcome().
  [[nodiscard]] zk::Result<UndoOutcome> check(std::int64_t now) const { return check_outcome(*reader_, plan_, now); }

  [[nodiscard]] const UndoScope& scope() const { return scope_; }
  [[nodiscard]] const UndoPlan& plan() const { return plan_; }
  [[nodiscard]] Remainder remainder() const { return remainder_of(*reader_, plan_); }
  // Fails with no_auth if the plan omits a part of the scope that a login with more permissions could undo.
  [[nodiscard]] zk::Result<void> check_permitted() const;
  // Related changes that the plan does not undo. First come the remaining changes of partly undone actions, and then
  // the session's other deletes from about the same time.
  [[nodiscard]] const std::vector<LeftOut>& left_out() const { return left_out_; }
  [[nodiscard]] const std::vector<CutAction>& cut_actions() const { return cut_actions_; }
  // Messages for the user about what could not be examined.
  [[nodiscard]] const std::set<std::string>& doubts() const { return doubts_; }

 private:
  // The changes within one subtree. Groups are keyed by the topmost changed path.
  struct Group {
    zk::ChangeType type{};
    std::size_t count = 0;
  };
  using Groups = std::map<std::string, Group, PathOrder>;

  [[nodiscard]] zk::Result<void> narrow_to_action(std::int64_t zxid);
  [[nodiscard]] zk::Result<void> examine_plan();
  void examine(const Action& action);
  void notice_nearby(const Action& action);
  void notice_earlier_delete();
  void add_doubts_about_plan();
  bool count_in(Groups& groups, const Transaction& transaction, const Footprint& change) const;
  void report(const Groups& groups, const std::string& cause, std::size_t lines_max);

  PageSource pages_;
  const UndoRequest request_;
  const std::string server_path_;
  const UndoLimits limits_;
  UndoScope scope_;
  ActionFinder finder_;
  std::optional<ScopeReader> reader_;
  UndoPlan plan_;
  std::set<std::int64_t> examined_;  // The zxids of the actions examined so far.
  std::set<std::int64_t> noticed_;   // The zxids of the deletes that notice_nearby() has already counted.
  std::pair<std::int64_t, std::int64_t> noticed_burst_;
  Groups nearby_;
  std::vector<LeftOut> left_out_;
  std::vector<CutAction> cut_actions_;
  std::set<std::string> doubts_;
};

}  // namespace quorate::history
