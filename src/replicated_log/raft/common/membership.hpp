#pragma once

// Which configuration is in force, and which one may follow it (dissertation chapter 4).

#include <vector>

#include "replicated_log/raft/common/configuration.hpp"
#include "replicated_log/raft/common/entry.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

struct StoredConfiguration {
  LogId id;  // The entry that carries it, or zero for the cluster's first configuration.
  Configuration configuration;
};

// The configurations in the log that may still be needed. The newest one is in force, even before it is committed. If a
// new leader overwrites that uncommitted entry, the previous configuration is in force again.
class ConfigurationHistory {
 public:
  explicit ConfigurationHistory(StoredConfiguration base);

  [[nodiscard]] const Configuration& effective() const { return stack_.back().configuration; }
  [[nodiscard]] const StoredConfiguration& newest() const { return stack_.back(); }
  [[nodiscard]] LogId effective_id() const { return stack_.back().id; }
  // Returns the newest configuration at or below `index`.
  [[nodiscard]] const StoredConfiguration& at(Index index) const;

  void append(LogId id, Configuration configuration);
  // The entries from `first` on have been deleted. Returns whether another configuration is in force now.
  bool truncate(Index first);
  // Forgets all configurations that are older than the one in force at `index`.
  void compact(Index index);
  // Replaces all configurations with `base`. Call this when a snapshot has replaced the whole log.
  void reset(StoredConfiguration base);

 private:
  std::vector<StoredConfiguration> stack_;  // It is never empty, and is sorted by index.
};

// Returns the first configuration on the way from `current` to `target`. That is the target itself if at most one voter
// differs among plain majorities, or if voters and groups stay the same. Otherwise it is a joint configuration.
[[nodiscard]] Configuration first_step(const Configuration& current, std::vector<Member> target,
                                       const QuorumGroups& groups = {});
// Returns the configuration that follows a joint one.
[[nodiscard]] Configuration after_joint(const Configuration& joint);

// Returns whether the configuration has a quorum, and at most `voters_max` voters, in each set.
[[nodiscard]] bool can_decide(const Configuration& configuration);
// Fails with the reason if `target` is no valid successor of `current`.
[[nodiscard]] Result<void> check_target(const Configuration& current, const std::vector<Member>& target,
                                        const QuorumGroups& groups = {});

}  // namespace quorate::raft
