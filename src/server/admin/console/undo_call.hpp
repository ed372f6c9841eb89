#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "history/undo/undo_search.hpp"
#include "server/admin/console/console_api.hpp"

namespace quorate::server {

// Writes the parameters that undo a scope, as an object.
void write_undo_target(JsonWriter& json, const history::UndoScope& scope);

// Plans one undo for the console, and shows the plan or carries it out with the caller's permissions (H-504). Either
// way it answers the call. It blocks, as LocalSession does.
class UndoCall {
 public:
  using Wanted = history::UndoRequest;

  UndoCall(ConsoleApi& api, ApiCall call, const Wanted& wanted);

  // This and apply() refuse the call if `too_late` has passed.
  void show_plan(MonoTime too_late);
  // Refuses if the plan is no longer the one that `fingerprint` names.
  void apply(MonoTime too_late, std::uint64_t fingerprint);

 private:
  // Returns false after refusing the call.
  bool make_plan(MonoTime too_late);
  // Reads the history once more, and writes what still differs.
  void write_outcome(JsonWriter& json);
  [[nodiscard]] zk::Result<zk::ChangePage> page(const std::string& path, const zk::ChangeQuery& query);
  [[nodiscard]] std::optional<std::int32_t> count_children(const std::string& path);

  ConsoleApi& api_;
  const ApiCall call_;
  const std::string path_;
  MonoTime deadline_{};
  bool has_failed_read_ = false;
  bool is_applied_ = false;  // Once the undo is applied, a failed read must not refuse the call.
  history::UndoSearch search_;
};

}  // namespace quorate::server
