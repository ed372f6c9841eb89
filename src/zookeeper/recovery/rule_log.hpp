#pragma once

// Reads the latest changes of access rules from a server's data, so that a recovery can say which of them it gives up
// . Nothing here takes a lock or changes a file. Data that cannot be read narrows the log's range.

#include <cstdint>
#include <string>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "zookeeper/history/rule_changes.hpp"
#include "zookeeper/recovery/environment.hpp"

namespace quorate::recovery {

// `through` is the last zxid that the search has covered.
[[nodiscard]] formats::RuleLog rule_log_of(const history::RuleChanges& found, std::uint64_t through);

// Reads the journal in `folder`, which need not exist.
[[nodiscard]] formats::RuleLog read_journal_rules(storage::Disk& disk, const std::string& folder,
                                                  paxos::ClusterId cluster);
// The same for the journal of a data directory, whichever cluster that belongs to.
[[nodiscard]] formats::RuleLog read_journal_rules(storage::Disk& disk, const storage::Paths& paths);

// Returns the value of ServerReport::rules. If a stopped server's log has changes that its journal lacks, this replays
// the log, which takes as much memory as the server does.
[[nodiscard]] formats::RuleLog read_rules_of(const Environment& environment, const formats::ServerReport& report);

// Adds the steps of `more` to `log`. If the two ranges do not touch, the later one remains.
void merge_rules(formats::RuleLog& log, const formats::RuleLog& more);
// Drops the oldest steps until the log fits into a report.
void fit_into_report(formats::RuleLog& log);

}  // namespace quorate::recovery
