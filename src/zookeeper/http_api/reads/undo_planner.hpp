#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "zookeeper/history/undo/undo_search.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {

// Writes the parameters that undo a scope, as an object.
void write_undo_target(JsonWriter& json, const history::UndoScope& scope);

// Plans one undo with the caller's permissions (H-504). It blocks while it reads the history, so it belongs on the
// executor.
class UndoPlanner {
 public:
  UndoPlanner(ReadGate& gate, ApiCall call, const history::UndoRequest& wanted);

  // Returns false after refusing the call, as it does if the call is late.
  bool make_plan(bool is_late);
  [[nodiscard]] const history::UndoPlan& plan() const { return search_.plan(); }
  // Makes the plan, and answers the call with it.
  void show_plan(bool is_late);
  // Reads the history once more after the plan was applied, and writes what still differs.
  void write_outcome(JsonWriter& json);

 private:
  [[nodiscard]] zk::Result<zk::ChangePage> page(const std::string& path, const zk::ChangeQuery& query);
  [[nodiscard]] std::optional<std::int32_t> count_children(const std::string& path);

  ReadGate& gate_;
  const ApiCall call_;
  const std::string path_;
  MonoTime deadline_{};
  bool has_failed_read_ = false;
  bool is_applied_ = false;  // Once the undo is applied, a failed read must not refuse the call.
  history::UndoSearch search_;
};

}  // namespace quorate::http_api
