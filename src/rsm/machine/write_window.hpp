#pragma once

// WriteWindow decides how many of a member's writes may be proposed and not yet applied. A proposed write cannot be
// taken back, and every read waits for it, so the window holds about as many as apply() can work off in a quarter of an
// election timeout. It opens gradually after a pause, because nothing is known then about the next commands.

#include <cstddef>
#include <cstdint>

#include "base/ids.hpp"

namespace quorate::rsm {

class WriteWindow {
 public:
  explicit WriteWindow(std::int64_t election_us) : period_us_(election_us) {}

  // Applying so many entries, of any member, has taken `took_us`.
  void note_applied(std::uint64_t entries, std::int64_t took_us);
  // At least 1. It goes by the last one or two election timeouts.
  [[nodiscard]] std::size_t size(MonoTime now);

 private:
  struct Period {
    std::uint64_t entries = 0;
    std::uint64_t took_us = 0;
  };

  const std::int64_t period_us_;
  MonoTime period_began_{};
  Period current_;
  Period previous_;
};

}  // namespace quorate::rsm
