#include "zookeeper/http_api/sessions/undo_call.hpp"

#include <cstdint>

namespace quorate::http_api {

void UndoCall::run() {
  execute<bool>(
      http_api::Host::Work::history, [this] { return planner_.make_plan(/*is_late=*/false); },
      [this](bool has_plan) {
        if (has_plan) {
          apply();
        } else {
          give_up();  // The planner has already sent the real reason, and only the first answer counts.
        }
      });
}

void UndoCall::apply() {
  if (planner_.plan().fingerprint() != static_cast<std::uint64_t>(request().integer("plan"))) {
    fail({409, "PlanChanged", "The znodes have changed since the plan was made. Review the new plan."});
    return;
  }
  undo_.emplace(context(), planner_.plan(), /*is_forced=*/false).start([this](const zk::Result<void>& undone) {
    answer(undone);
  });
}

void UndoCall::answer(const zk::Result<void>& undone) {
  if (!undone) {
    refuse(undone.error(), undo_->has_written() ? " A part of the undo may be done. Plan it again for the rest." : "");
    return;
  }
  execute<JsonWriter>(
      http_api::Host::Work::history,
      [this] {
        JsonWriter json;
        planner_.write_outcome(json);
        return json;
      },
      [this](JsonWriter json) { succeed(json.field("counters_restored", undo_->has_restored_counters())); });
}

}  // namespace quorate::http_api
