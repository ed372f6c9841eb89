#pragma once

// The check of an undo that has been applied (H-514).

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/json_writer.hpp"
#include "zookeeper/history/undo/scope_reader.hpp"
#include "zookeeper/history/undo_plan.hpp"

namespace quorate::history {

// The znodes that still differ from their state at the undo's target zxid, grouped by reason.
struct Remainder {
  struct Group {
    std::string_view reason{};
    std::size_t count = 0;
    std::string example{};  // The path of one znode in this group.
  };

  std::vector<Group> groups{};
  std::size_t total = 0;
  bool is_exact = true;  // False if `total` may be too low, because some changes are hidden or were not read.

  void add(std::string_view path, std::string_view reason);
  // Writes the JSON fields that `quorate undo` and the HTTP API have in common.
  void write(JsonWriter& json) const;
};

// Returns the differences that the plan expects to remain.
[[nodiscard]] Remainder remainder_of(const ScopeReader& reader, const UndoPlan& plan);

// Returns why the caller could not undo this undo, or an empty string (H-515).
[[nodiscard]] std::string obstacle_to_taking_back(const UndoPlan& plan);

struct UndoOutcome {
  Remainder remainder{};
  // The scopes that reverse the undo, to be applied in this order. There are several only if the undo has used several
  // sessions, or if the changes have no session and other clients wrote between the undo's requests.
  std::vector<UndoScope> take_back{};
};

// Reads what has happened since the plan was made, up to the zxid `now`. Errors: those of the reader.
[[nodiscard]] zk::Result<UndoOutcome> check_outcome(const ScopeReader& reader, const UndoPlan& plan, std::int64_t now);

}  // namespace quorate::history
