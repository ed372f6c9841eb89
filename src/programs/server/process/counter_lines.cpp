#include "programs/server/process/counter_lines.hpp"

#include <algorithm>

#include "zookeeper/admin/doctor/counter_advice.hpp"

namespace quorate::server {
namespace {

constexpr std::int64_t counter_reminder_ms = 3'600'000;

}  // namespace

std::optional<EventLine> CounterLines::next(std::span<const tree::HighCounter> highest, std::size_t count,
                                            MonoTime now) {
  for (auto warned = warnings_.begin(); warned != warnings_.end();) {
    if (std::ranges::find(highest, warned->first, &tree::HighCounter::path) != highest.end()) {
      ++warned;
      continue;
    }
    const std::string path = warned->first;
    warned = warnings_.erase(warned);
    if (highest.size() == count) {  // In a truncated list, it may just have been displaced by higher counters.
      return EventLine{.text = "the sequence counter of " + path + " is no longer near its limit"};
    }
  }
  for (const tree::HighCounter& counter : highest) {
    Warning& last = warnings_[counter.path];
    if (last.stage != counter.stage() || now >= after_ms(last.at, counter_reminder_ms)) {
      last = {.stage = counter.stage(), .at = now};
      const tree::HighCounter shown{
          .path = counter.path, .creates = counter.creates, .is_visible = true, .range = counter.range};
      return EventLine{.level = LogLevel::warning,
                       .text = admin::counter_problem(shown, count) + " " + admin::counter_remedy(shown)};
    }
  }
  return std::nullopt;
}

}  // namespace quorate::server
