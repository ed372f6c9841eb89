#pragma once

// What gossip spreads: a record about each member, and one replicated value. Both are totally ordered, so members that
// have heard the same news agree, in whatever order they heard it.

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::gossip {

// At equal incarnations, a later status in this list overrides an earlier one.
enum class Status : std::uint8_t { unknown, alive, suspect, dead, left };

// The state of one member. The greater record wins (SWIM section 4.2, L-402). Only the member itself raises its
// incarnation, so only it can refute an accusation.
struct Record {
  std::uint64_t incarnation = 0;
  Status status = Status::unknown;

  auto operator<=>(const Record&) const = default;
  [[nodiscard]] bool is_probed() const { return status == Status::alive || status == Status::suspect; }
};

struct Update {
  Id subject = 0;
  Record record;
  Id accuser = 0;  // For a suspicion, the member whose probe failed, or 0 if that is unknown.
};

// A last-writer-wins register.
struct Value {
  Time written = 0;  // The time of the write by the writer's clock, or 0 before the first write.
  Id writer = 0;
  std::string text;

  auto operator<=>(const Value&) const = default;
};

// The limits that grow with the logarithm of the group's size.
struct Limits {
  explicit Limits(Id members) {
    for (Id rest = members; rest > 0; rest /= 10) {
      ++scale;
    }
  }
  [[nodiscard]] unsigned suspicion_periods_min() const { return 4 * scale; }
  [[nodiscard]] unsigned suspicion_periods_max() const { return 12 * scale; }
  [[nodiscard]] unsigned anti_entropy_periods() const { return 10 * scale; }

  static constexpr std::size_t updates_per_packet = 16;
  static constexpr std::uint64_t incarnation_jump_max = 1U << 24U;
  unsigned scale = 0;  // ceil(log10(members + 1))
};

[[nodiscard]] constexpr std::string_view name_of(Status status) {
  switch (status) {
    case Status::alive:
      return "alive";
    case Status::suspect:
      return "suspect";
    case Status::dead:
      return "dead";
    case Status::left:
      return "left";
    case Status::unknown:
      break;
  }
  return "unknown";
}

// Formats a record, such as "suspect(3)".
[[nodiscard]] inline std::string text_of(const Record& record) {
  return fmt::format("{}({})", name_of(record.status), record.incarnation);
}

}  // namespace quorate::lab::gossip
