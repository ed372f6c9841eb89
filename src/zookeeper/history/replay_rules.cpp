#include "zookeeper/history/replay_rules.hpp"

#include <algorithm>
#include <cstddef>

#include "support/base/generic/collect.hpp"
#include "zookeeper/history/paths.hpp"

namespace quorate::history {
namespace {

// Adds to `rules` all that `other` forbids.
void tighten_replay_rules(ReplayRules& rules, const ReplayRules& other) {
  rules.floor = std::max(rules.floor, other.floor);
  rules.is_off = rules.is_off || other.is_off;
  for (const std::string& path : other.excluded) {
    if (!is_within_any(path, rules.excluded)) {
      rules.excluded.push_back(path);
    }
  }
}

}  // namespace

ReplayGuard::ReplayGuard(const Start& start)
    : present_(start.present.rules), stored_(start.present), log_end_(start.log_end) {
  // Limits the size of `rules.excluded`, which can grow each time the server restarts before it has caught up.
  constexpr std::size_t excluded_bytes_max = 16U << 10;
  ReplayRules& rules = stored_.rules;
  const bool is_own = start.earlier && start.earlier->incarnation == stored_.incarnation;
  if (start.earlier) {
    tighten_replay_rules(rules, start.earlier->rules);
    rules.floor = is_own ? rules.floor : 0;  // A zxid from another data directory may mean a different entry.
  }
  if (!is_own || !start.earlier->are_current(stored_.incarnation, start.last_run)) {
    tighten_replay_rules(rules, {.is_off = !start.last_exclusions,
                                 .excluded = start.last_exclusions.value_or(std::vector<std::string>())});
  }
  const std::size_t bytes =
      total_of<std::size_t>(rules.excluded, [](const std::string& path) { return path.size() + 1; });
  if (bytes > excluded_bytes_max) {
    rules = {.floor = rules.floor, .is_off = true, .excluded = present_.excluded};
  }
}

// If the replay used stricter rules than the configured ones, switch to the configured rules now. To keep a later
// replay from recording what was skipped, raise `floor` to cover the applied entries. It also covers the rest of the
// log that existed at startup, because those entries may still be committed.
void ReplayGuard::catch_up(std::int64_t applied) {
  ReplayRules& rules = stored_.rules;
  if (rules.is_off != present_.is_off || rules.excluded != present_.excluded) {
    rules = {
        .floor = std::max({rules.floor, applied, log_end_}), .is_off = present_.is_off, .excluded = present_.excluded};
  }
  has_caught_up_ = true;
}

void ReplayGuard::raise_floor(std::int64_t zxid) {
  stored_.rules.floor = std::max(stored_.rules.floor, zxid);
}

}  // namespace quorate::history
