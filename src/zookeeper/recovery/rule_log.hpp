#pragma once

// Reads the latest changes of access rules from a server's data, so that a recovery can carry them over or say which
// of them it gives up. Nothing here takes a lock or changes a file. Data that cannot be read narrows the
// log's range.

#include <cstdint>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "zookeeper/history/rule_changes.hpp"
#include "zookeeper/recovery/carried_acls.hpp"
#include "zookeeper/recovery/environment.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::recovery {

// What one journal or data directory shows of the rules.
struct KnownRules {
  formats::RuleLog log{};
  std::uint64_t time_ms = 0;  // The time of its last entry.
  bool is_set_aside = false;
  tree::AccessTable snapshot_rules{};
  // The positions (cluster and zxid) up to which the snapshot includes all writes. The first is the snapshot's own. If
  // its cluster was restored from other data, the second is the end of that data. It is empty without a snapshot.
  std::vector<formats::DataEnd> snapshot_includes{};
  LatestAcls acls{};  // From the snapshot and the log. Those in the journal are read only when they are needed.
  journal::JournalConfig journal{};
};

// `through` is the last zxid that the search has covered.
[[nodiscard]] formats::RuleLog rule_log_of(const history::RuleChanges& found, std::uint64_t through);

// Reads the journal in `folder`, which need not exist.
[[nodiscard]] KnownRules read_journal_rules(storage::Disk& disk, const std::string& folder, paxos::ClusterId cluster);
// The same for the journal of a data directory, whichever cluster that belongs to.
[[nodiscard]] KnownRules read_journal_rules(storage::Disk& disk, const storage::Paths& paths);

// Reads the journal, the snapshot and the log of a data directory that is about to be replaced, and the data that is
// set aside in it. It may replay the log, as read_rules_of() does.
[[nodiscard]] std::vector<KnownRules> read_known_rules(const Environment& environment, const storage::Paths& paths);

// Returns the value of ServerReport::rules. If a stopped server's log has changes that its journal lacks, this replays
// the log, which takes as much memory as the server does.
[[nodiscard]] formats::RuleLog read_rules_of(const Environment& environment, const formats::ServerReport& report);

// Adds the steps of `more` to `log`. If the two ranges do not touch, the later one remains.
void merge_rules(formats::RuleLog& log, const formats::RuleLog& more);
// Drops the oldest steps until the log fits into a report.
void fit_into_report(formats::RuleLog& log);

}  // namespace quorate::recovery
