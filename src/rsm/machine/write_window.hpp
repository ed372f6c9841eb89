#pragma once

// WriteWindow decides how many of a member's writes may be proposed and not yet applied. A proposed write cannot be
// taken back, and every read waits for it. Nothing tells what a command costs before it is applied, so there are two
// bounds: what apply() can work off in a quarter of an election timeout at its latest speed, and a few times the number
// that has just been in flight without harm.

#include <cstddef>
#include <cstdint>

namespace quorate::rsm {

class WriteWindow {
 public:
  explicit WriteWindow(std::int64_t election_us) : budget_ns_(static_cast<std::uint64_t>(election_us) * 1000 / 4) {}

  // Applying so many entries, of any member, has taken `took_us`.
  void note_applied(std::uint64_t entries, std::int64_t took_us);
  // A write of this member has been applied, which was sent as the last of so many in flight.
  void note_answered(std::size_t in_flight) { proven_ = in_flight; }
  // No write is in flight or waits, so the next ones may be of another kind.
  void note_idle() { proven_ = 0; }
  // At least 1.
  [[nodiscard]] std::size_t size() const;

 private:
  const std::uint64_t budget_ns_;
  std::uint64_t entry_ns_ = 0;  // It rises at once, and falls gradually.
  std::size_t proven_ = 0;
};

}  // namespace quorate::rsm
