#pragma once

#include <optional>

#include "zookeeper/http_api/reads/undo_planner.hpp"
#include "zookeeper/http_api/sessions/operation_call.hpp"
#include "zookeeper/subtree/undo.hpp"

namespace quorate::http_api {

// Carries out POST undo. It plans again, and refuses if the plan is no longer the one that the caller has seen (H-504).
class UndoCall final : public OperationCall {
 public:
  UndoCall(ReadGate& gate, const ApiCall& request, const history::UndoRequest& wanted)
      : OperationCall(gate.host(), request, {.operation = "undo", .path = wanted.scope.path}),
        planner_(gate, request, wanted) {}

 private:
  void run() override;
  void apply();
  void answer(const zk::Result<void>& undone);

  UndoPlanner planner_;
  std::optional<subtree::Undo> undo_;
};

}  // namespace quorate::http_api
