#include "rsm/machine/write_window.hpp"

#include <algorithm>
#include <utility>

namespace quorate::rsm {

void WriteWindow::note_applied(std::uint64_t entries, std::int64_t took_us) {
  current_.entries += entries;
  current_.took_us += static_cast<std::uint64_t>(took_us);
}

std::size_t WriteWindow::size(MonoTime now) {
  constexpr std::uint64_t size_after_pause = 32;
  constexpr std::uint64_t growth = 4;
  if (const std::int64_t passed_us = elapsed_us(period_began_, now); passed_us >= period_us_) {
    // One call of apply() may have taken all that time.
    const bool was_idle = passed_us - static_cast<std::int64_t>(current_.took_us) >= 2 * period_us_;
    previous_ = was_idle ? Period{} : current_;
    current_ = {};
    period_began_ = now;
  }
  const std::uint64_t entries = previous_.entries + current_.entries;
  const std::uint64_t took_us = previous_.took_us + current_.took_us;
  const std::uint64_t affordable =
      took_us == 0 ? UINT64_MAX : entries * static_cast<std::uint64_t>(period_us_ / 4) / took_us;
  return std::clamp<std::uint64_t>(affordable, 1, size_after_pause + (growth * entries));
}

}  // namespace quorate::rsm
