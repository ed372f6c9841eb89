#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "history/undo_steps.hpp"
#include "server/admin/console/console_api.hpp"
#include "server/admin/console/local_session.hpp"

namespace quorate::server {

// Plans one undo for the console, and shows the plan or carries it out with the caller's permissions (H-504). Either
// way it answers the call. It blocks, as LocalSession does.
class UndoCall {
 public:
  struct Wanted {
    std::string path{};
    std::int64_t to = 0;  // A zxid.
    std::optional<std::int64_t> session{};
  };

  UndoCall(ConsoleApi& api, ApiCall call, Wanted wanted);

  // Both refuse a call that has waited until `too_late`.
  void show_plan(MonoTime too_late);
  // Refuses if the plan is no longer the one that `fingerprint` names.
  void apply(MonoTime too_late, std::uint64_t fingerprint);

 private:
  // False: the call has been refused.
  bool make_plan(MonoTime too_late);
  [[nodiscard]] std::vector<history::UndoStep> steps(bool with_counters) const;

  ConsoleApi& api_;
  const ApiCall call_;
  const Wanted wanted_;
  history::NetChanges changes_;
  history::UndoPlan plan_;
};

}  // namespace quorate::server
