#pragma once

// The file in which a server leaves the replay rules for its next start (H-313, docs/internals/formats/journal.md).

#include <cstdint>
#include <optional>
#include <string>

#include "history/replay_rules.hpp"
#include "storage/disk.hpp"

namespace quorate::journal {

// `directory` is the journal's directory. If the file exists but is unreadable, returns rules that forbid all
// recording.
[[nodiscard]] std::optional<history::StoredReplayRules> read_replay_rules(storage::Disk& disk,
                                                                          const std::string& directory);
// On success the file is durable. The directory must exist.
Result<void> write_replay_rules(storage::Disk& disk, const std::string& directory,
                                const history::StoredReplayRules& stored);
// Call this before a start opens the log. If the stored rules are current, it stores them again in the name of this
// start, tightened by the `present` settings. So they stay current wherever the start is interrupted. After a failure
// they count as outdated, which is safe.
void renew_replay_rules(storage::Disk& disk, const std::string& directory, const history::StoredReplayRules& present,
                        std::uint64_t last_run);

}  // namespace quorate::journal
