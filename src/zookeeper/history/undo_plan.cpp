#include "zookeeper/history/undo_plan.hpp"

#include <string>

#include "support/base/checksum.hpp"

namespace quorate::history {

UndoPlan::Counts UndoPlan::counts() const {
  Counts counts{.deletes = removals.size()};
  for (const UndoAction& action : writes) {
    (action.present == nullptr ? counts.creates : counts.changes) += action.is_shown() ? 1U : 0U;
  }
  return counts;
}

std::uint64_t UndoPlan::fingerprint() const {
  std::uint64_t sum = 0;
  for (const std::vector<UndoAction>* actions : {&removals, &writes}) {
    for (const UndoAction& action : *actions) {
      std::string text(action.path);
      for (const zk::ZnodeImage* image : {action.present, action.target}) {
        text.append(" ").append(image == nullptr ? "" : std::to_string(image->mzxid));
        text.append(" ").append(image == nullptr ? "" : std::to_string(image->aversion));
      }
      sum = action.is_shown() ? checksum(text, sum) : sum;
    }
  }
  return sum;
}

}  // namespace quorate::history
