#pragma once

// The file in which a server leaves the replay rules for its next start (H-313, docs/internals/formats/journal.md).

#include <cstdint>
#include <optional>
#include <string>

#include "replicated_log/storage/disk.hpp"
#include "zookeeper/history/replay_rules.hpp"

namespace quorate::journal {

// `directory` is the journal's directory. If the file exists but is unreadable, returns rules that forbid all
// recording.
[[nodiscard]] std::optional<history::StoredReplayRules> read_replay_rules(storage::Disk& disk,
                                                                          const std::string& directory);
// On success the file is durable. The directory must exist.
Result<void> write_replay_rules(storage::Disk& disk, const std::string& directory,
                                const history::StoredReplayRules& stored);
// Call this before the starting server opens its log. If the stored rules are current, this function tightens them by
// the `present` settings and stores them with the new start counter. The rules therefore stay current even if the start
// is interrupted. If the write fails, the rules count as outdated, which is safe.
void renew_replay_rules(storage::Disk& disk, const std::string& directory, const history::StoredReplayRules& present,
                        std::uint64_t last_run);

}  // namespace quorate::journal
