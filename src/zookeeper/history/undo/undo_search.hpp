#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "zookeeper/history/undo/only_copies.hpp"
#include "zookeeper/history/undo/outcome.hpp"
#include "zookeeper/history/undo/planner.hpp"
#include "zookeeper/history/undo/surroundings.hpp"

namespace quorate::history {

struct UndoRequest {
  UndoScope scope{};
  std::optional<std::int64_t> action{};  // A zxid. If set, the scope is first narrowed by scope_of_action().
  OnConflict on_conflict = OnConflict::stop;
};

// Where an undo reads from. Both functions may block.
struct UndoSource {
  PageSource pages{};
  // Returns the number of children that a znode has now, or nullopt if that cannot be read.
  std::function<std::optional<std::int32_t>(const std::string& path)> count_children{};
  std::string server_path = "/zookeeper";  // The subtree that belongs to the servers. It is empty under a chroot.
};

// Reads the history for an undo, and makes its plan and the notes that go with it (H-504, H-509). It writes nothing.
class UndoSearch {
 public:
  UndoSearch(UndoSource source, UndoRequest request, UndoLimits limits);

  // `now` is the newest zxid to look at. Errors: those of UndoScope::validate(), ScopeReader and scope_of_action().
  [[nodiscard]] zk::Result<void> run(std::int64_t now);
  // Checks the result after the plan was applied. See check_outcome().
  [[nodiscard]] zk::Result<UndoOutcome> check(std::int64_t now) const { return check_outcome(*reader_, plan_, now); }

  [[nodiscard]] const UndoScope& scope() const { return reader_->scope(); }
  [[nodiscard]] const UndoPlan& plan() const { return plan_; }
  [[nodiscard]] Remainder remainder() const { return remainder_of(*reader_, plan_); }
  // Fails with no_auth if the plan omits a part of the scope because something is hidden.
  [[nodiscard]] zk::Result<void> check_complete() const;
  [[nodiscard]] const Surroundings& surroundings() const { return surroundings_; }
  // What the user should know before applying the plan.
  [[nodiscard]] const std::set<std::string>& notes() const { return notes_; }

 private:
  [[nodiscard]] zk::Result<void> make_plan();
  [[nodiscard]] bool has_hidden_children(std::string_view path) const;
  void note_earlier_delete();
  void note_limits_of_view();
  void note_risks_of_plan();

  const UndoSource source_;
  const UndoRequest request_;
  const UndoLimits limits_;
  SessionReader sessions_;
  std::optional<ScopeReader> reader_;
  UndoPlan plan_;
  std::string_view copy_of_unseen_;  // A znode that stays, because it may be the only copy of a hidden one.
  Surroundings surroundings_;
  std::set<std::string> notes_;
};

}  // namespace quorate::history
