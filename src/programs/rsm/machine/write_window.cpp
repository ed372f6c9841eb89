#include "programs/rsm/machine/write_window.hpp"

#include <algorithm>

namespace quorate::rsm {

void WriteWindow::note_applied(std::uint64_t entries, std::int64_t took_us) {
  if (entries > 0) {
    const std::uint64_t latest_ns = static_cast<std::uint64_t>(took_us) * 1000 / entries;
    entry_ns_ = std::max(latest_ns, (entry_ns_ + latest_ns) / 2);
  }
}

std::size_t WriteWindow::size() const {
  constexpr std::size_t size_after_pause = 32;
  constexpr std::size_t growth = 4;
  return std::clamp<std::size_t>(budget_ns_ / std::max<std::uint64_t>(entry_ns_, 1), 1,
                                 size_after_pause + (growth * proven_));
}

}  // namespace quorate::rsm
