#pragma once

// WriteWindow limits how many of a member's writes may be proposed but not yet applied. A proposed write cannot be
// withdrawn, and every read waits for it. The cost of a command is unknown until it is applied, so there are two
// limits. One is the number that apply() can process in a quarter of an election timeout at its recent speed. The other
// is a small multiple of the number that was recently in flight.

#include <cstddef>
#include <cstdint>

namespace quorate::rsm {

class WriteWindow {
 public:
  explicit WriteWindow(std::int64_t election_us) : budget_ns_(static_cast<std::uint64_t>(election_us) * 1000 / 4) {}

  // Records that applying `entries` entries, from any member, has taken `took_us`.
  void note_applied(std::uint64_t entries, std::int64_t took_us);
  // Records that one of this member's writes has been applied. When it was sent, `in_flight` writes were open,
  // including itself.
  void note_answered(std::size_t in_flight) { proven_ = in_flight; }
  // Call this when no write is in flight or queued. It shrinks the window, because the next writes may cost more.
  void note_idle() { proven_ = 0; }
  // Returns the current limit, which is at least 1.
  [[nodiscard]] std::size_t size() const;

 private:
  const std::uint64_t budget_ns_;
  std::uint64_t entry_ns_ = 0;  // The estimated time to apply one entry. It rises at once, and falls gradually.
  std::size_t proven_ = 0;
};

}  // namespace quorate::rsm
