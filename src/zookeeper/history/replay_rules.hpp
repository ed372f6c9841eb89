#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorate::history {

// Restrictions on recording the log entries that were written before the server started (H-313).
struct ReplayRules {
  std::int64_t floor = 0;  // Clients' changes are recorded only after this zxid.
  // Until the server has caught up with its cluster, later entries are restricted too: nothing is recorded if `is_off`
  // is set, and nothing within the `excluded` subtrees.
  bool is_off = false;
  std::vector<std::string> excluded{};

  friend bool operator==(const ReplayRules&, const ReplayRules&) = default;
};

// The rules that a server stores on disk for its next start.
struct StoredReplayRules {
  std::uint64_t incarnation = 0;  // The incarnation of the data directory.
  std::uint64_t start = 0;        // The server's start counter at the time when it wrote the rules.
  ReplayRules rules{};

  // Whether the start with the counter `last_run`, or a later start of the same directory, has stored these rules.
  // Counters are not consecutive: they follow the clock in a cluster, and a start may end before it opens the log.
  [[nodiscard]] bool are_current(std::uint64_t own_incarnation, std::uint64_t last_run) const {
    return incarnation == own_incarnation && start >= last_run;
  }

  friend bool operator==(const StoredReplayRules&, const StoredReplayRules&) = default;
};

// Decides which rules apply while a server replays its log and catches up. The log still has values that were written
// while the history was off or their path was excluded, and recording them now would expose them. Old entries are
// therefore recorded only if the previous run's settings are known to have allowed it.
class ReplayGuard {
 public:
  struct Start {
    StoredReplayRules present;                 // The current run's incarnation, start number and configured rules.
    std::optional<StoredReplayRules> earlier;  // The rules found on disk.
    std::uint64_t last_run = 0;                // The start counter of the latest start that has opened the log.
    std::int64_t log_end = 0;
    // A fallback for when the previous run stored no rules, as with version 0.2.0: the excluded subtrees that are
    // listed in the journal's last block. Set only if the journal reaches about as far as the log, which shows that the
    // previous run had the history turned on.
    std::optional<std::vector<std::string>> last_exclusions{};
  };

  explicit ReplayGuard(const Start& start);

  // The rules to store. They must be durable before any entry is applied, and should be stored again whenever they
  // change.
  [[nodiscard]] const StoredReplayRules& stored() const { return stored_; }
  [[nodiscard]] const ReplayRules& rules() const { return stored_.rules; }
  [[nodiscard]] bool has_caught_up() const { return has_caught_up_; }
  // Call once the server has applied everything that was committed when it started. `applied` is its current zxid.
  void catch_up(std::int64_t applied);
  // Call after the journal's blocks up to this zxid have been erased, so that no replay records them again.
  void raise_floor(std::int64_t zxid);

 private:
  ReplayRules present_;
  StoredReplayRules stored_;
  std::int64_t log_end_;
  bool has_caught_up_ = false;
};

}  // namespace quorate::history
