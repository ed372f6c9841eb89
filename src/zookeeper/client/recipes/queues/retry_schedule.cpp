#include "zookeeper/client/recipes/queues/retry_schedule.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <string_view>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"

namespace quorate::client::recipes {
namespace {

constexpr zk::Duration retry_delay_max = std::chrono::days(7);

std::string markers_path(const std::string& queue) {
  return child_path(queue, "delayed");
}

zk::Duration delay_after_attempt(const RetryDelay& delay, std::int32_t attempt) {
  zk::Duration grown = delay.first;
  for (std::int32_t earlier = 1; earlier < attempt && grown < delay.longest; ++earlier) {
    grown *= 2;
  }
  return std::min(grown, delay.longest);
}

// Removes "@NUMBER" from the end of `name`. It works from the end because an item's name may contain the sign too.
template <class Number>
std::optional<Number> cut_marker_number(std::string_view& name) {
  const std::size_t sign = name.rfind('@');
  if (sign == std::string_view::npos) {
    return std::nullopt;
  }
  const std::optional<Number> number = parse_number<Number>(name.substr(sign + 1));
  name = name.substr(0, sign);
  return number && *number >= 0 ? number : std::nullopt;
}

// The protocol has no call that returns the time, but the reply to a write carries it. Creates `path` if it is missing.
void read_leader_clock(Retrier calls, const std::string& path, zk::Callback<std::int64_t> done) {
  calls.multi({zk::Op::set(path, "")},
              [calls, path, done = std::move(done)](const zk::Result<std::vector<zk::OpResult>>& written) mutable {
                if (written) {
                  done(std::max<std::int64_t>(written->front().stat.value_or(zk::Stat{}).mtime, 0));
                } else if (written.error().code != zk::Code::no_node) {
                  done(std::unexpected(written.error()));
                } else {
                  calls.ensure_path(path, zk::CreateMode::persistent,
                                    [calls, path, done = std::move(done)](const zk::Result<void>& made) mutable {
                                      if (made) {
                                        read_leader_clock(calls, path, std::move(done));
                                      } else {
                                        done(std::unexpected(made.error()));
                                      }
                                    });
                }
              });
}

}  // namespace

zk::Result<void> RetrySchedule::check_delay() const {
  if (!is_enabled() ||
      (delay_.first > zk::Duration(0) && delay_.first <= delay_.longest && delay_.longest <= retry_delay_max)) {
    return {};
  }
  return zk::error(zk::Code::bad_arguments, path_ + ": the retry delay (" + std::to_string(delay_.first.count()) +
                                                " ms) must be between 0 and the maximum retry delay (" +
                                                std::to_string(delay_.longest.count()) +
                                                " ms), which may be up to 7 days");
}

void RetrySchedule::refresh(Retrier calls, zk::Callback<void> done) {
  if (!is_enabled()) {
    done({});
    return;
  }
  calls.children(markers_path(path_),
                 [this, calls, done = std::move(done)](const zk::Result<zk::Children>& listed) mutable {
                   if (!listed) {
                     done(std::unexpected(listed.error()));
                   } else if (!replace_markers(listed->names)) {
                     done({});
                   } else {
                     read_leader_clock(calls, markers_path(path_),
                                       [this, done = std::move(done)](const zk::Result<std::int64_t>& now_ms) mutable {
                                         if (now_ms) {
                                           set_due_times(*now_ms);
                                           done({});
                                         } else {
                                           done(std::unexpected(now_ms.error()));
                                         }
                                       });
                   }
                 });
}

// Returns whether any marker still needs its due time. Names that are no markers are ignored.
bool RetrySchedule::replace_markers(const std::vector<std::string>& names) {
  std::map<std::string, Markers> known = std::exchange(by_item_, {});
  bool needs_clock = false;
  for (const std::string& name : names) {
    std::string_view rest = name;
    const std::optional<std::int64_t> failed_ms = cut_marker_number<std::int64_t>(rest);
    const std::optional<std::int32_t> attempt = cut_marker_number<std::int32_t>(rest);
    if (failed_ms && attempt) {
      const std::string item(rest);
      const std::optional<MonoTime> due = known[item][name].due;
      by_item_[item][name] = {.attempt = *attempt, .failed_ms = *failed_ms, .due = due};
      needs_clock = needs_clock || !due;
    }
  }
  return needs_clock;
}

void RetrySchedule::set_due_times(std::int64_t leader_ms) {
  for (auto& [item, markers] : by_item_) {
    for (auto& [name, marker] : markers) {
      // A failure in the future means that a clock was wrong. Counting the distance in either direction tolerates a
      // small skew between leaders, while a large error ends the delay instead of parking the item (T-13).
      const zk::Duration waited(std::abs(leader_ms - marker.failed_ms));
      marker.due = marker.due.value_or(after(session_->now(), delay_after_attempt(delay_, marker.attempt) - waited));
    }
  }
}

std::optional<MonoTime> RetrySchedule::waits_until(const std::string& item) const {
  MonoTime latest = session_->now();
  if (const auto found = by_item_.find(item); found != by_item_.end()) {
    for (const auto& [name, marker] : found->second) {
      latest = std::max(latest, marker.due.value_or(latest));
    }
  }
  return latest > session_->now() ? std::optional(latest) : std::nullopt;
}

bool RetrySchedule::is_recorded(const std::string& item, std::int32_t attempt) const {
  const auto found = by_item_.find(item);
  return found != by_item_.end() &&
         std::ranges::any_of(found->second, [attempt](const auto& named) { return named.second.attempt == attempt; });
}

void RetrySchedule::record(Retrier calls, const std::string& item, std::int32_t attempt,
                           zk::Callback<void> done) const {
  auto create = [calls, queue = path_, item, attempt,
                 done = std::move(done)](const zk::Result<std::int64_t>& now_ms) mutable {
    if (!now_ms) {
      done(std::unexpected(now_ms.error()));
      return;
    }
    // Creating and deleting the claim proves that the attempt is over. It also wakes the consumers that wait.
    const std::string claim = child_path(queue, "taken/" + item);
    const std::string marker = item + "@" + std::to_string(attempt) + "@" + std::to_string(*now_ms);
    calls.multi({zk::Op::check(child_path(queue, "entries/" + item), attempt),
                 zk::Op::create(claim, "", {.mode = zk::CreateMode::ephemeral}), zk::Op::remove(claim),
                 zk::Op::create(child_path(markers_path(queue), marker), "", {.acl = recipe_acl()})},
                [done = std::move(done)](const zk::Result<std::vector<zk::OpResult>>& created) mutable {
                  done(created ? zk::Result<void>() : std::unexpected(created.error()));
                });
  };
  read_leader_clock(calls, markers_path(path_), std::move(create));
}

void RetrySchedule::forget(const std::string& item) {
  if (const auto forgotten = by_item_.extract(item)) {
    // A deletion that fails is not repeated here, because the next listing finds the marker again.
    for (const auto& [name, marker] : forgotten.mapped()) {
      session_->background().remove(child_path(markers_path(path_), name), zk::any_version, {});
    }
  }
}

void RetrySchedule::keep_only(const std::vector<std::string>& items) {
  // The rest is left to later listings, so that cleaning up cannot fill the session's queue of calls.
  constexpr std::size_t forgotten_max = 100;
  std::map<std::string, Markers> kept;
  for (const std::string& item : items) {
    kept.insert(by_item_.extract(item));
  }
  for (std::size_t count = 0; count < forgotten_max && !by_item_.empty(); ++count) {
    const std::string gone = by_item_.begin()->first;
    forget(gone);
  }
  by_item_ = std::move(kept);
}

}  // namespace quorate::client::recipes
