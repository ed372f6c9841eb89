#pragma once

// The undos that a history listing offers (H-510). They follow from the entry alone.

#include <optional>

#include "zookeeper/history/entries.hpp"
#include "zookeeper/history/undo/scope.hpp"

namespace quorate::history {

struct Offers {
  std::optional<UndoScope> undo{};     // Takes back the whole entry.
  std::optional<UndoScope> restore{};  // Only restores what the entry has deleted, if it has also done something else.
};

// The scope that selects exactly the entry's changes.
[[nodiscard]] UndoScope scope_of(const Entry& entry);
// `effect` is the entry's own.
[[nodiscard]] Offers offers_for(const Entry& entry, const Effect& effect);
// The undo of one change of the entry. That of a create or a delete includes the znodes that the entry has created or
// deleted below it. Returns nullopt if the change cannot be undone.
[[nodiscard]] std::optional<UndoScope> offer_for_part(const Entry& entry, const Footprint& change);

}  // namespace quorate::history
