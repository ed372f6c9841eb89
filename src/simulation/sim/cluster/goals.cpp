#include "simulation/sim/cluster/goals.hpp"

#include <array>
#include <fmt/format.h>

#include "replicated_log/raft/describe.hpp"

namespace quorate::sim {

namespace {

// I-505: in a campaign, every Raft role has to receive every kind of message.
void count_messages(const Counters& counters, std::map<std::string, std::uint64_t>& goals) {
  constexpr std::array kinds{"a vote request",
                             "a vote",
                             "an append",
                             "an append's answer",
                             "a heartbeat",
                             "a heartbeat's answer",
                             "a part of a snapshot",
                             "a part's answer",
                             "an order to campaign",
                             "a read request",
                             "a read's index",
                             "a log's report",
                             "a request for a repair",
                             "entries for a repair",
                             "a snapshot for a repair",
                             "the announcement of a leader's flush",
                             "a voter's acknowledgement",
                             "a mark",
                             "a term query",
                             "a term query's answer"};
  static_assert(kinds.size() == std::variant_size_v<raft::Message>);
  constexpr std::size_t part = 6;
  constexpr std::size_t parts_answer = 7;
  constexpr std::size_t order = 8;
  constexpr std::size_t repair_request = 12;
  for (const raft::Role role : {raft::Role::follower, raft::Role::candidate, raft::Role::leader}) {
    for (std::size_t kind = 0; kind < kinds.size(); ++kind) {
      // Candidates and leaders rarely receive these kinds, so only followers are required to.
      const bool is_for_followers = kind == part || kind == order || kind >= repair_request;
      if ((is_for_followers && role != raft::Role::follower) || (kind == parts_answer && role != raft::Role::leader)) {
        continue;
      }
      goals[fmt::format("{} met {}", raft::describe(role), kinds[kind])] +=
          counters.messages[std::to_underlying(role)][kind];
    }
  }
}

}  // namespace

void count_goals(const Counters& counters, ProgramKind program, std::map<std::string, std::uint64_t>& goals) {
  const auto count = [&goals](const char* goal, std::uint64_t times) { goals[goal] += times; };
  count("starts", counters.starts);
  count("starts refused for damage", counters.refused_starts);
  count("starts that set the data aside", counters.resyncs);
  count("starts that cut damage out of the log", counters.cuts);
  count("repairs that ended without a leader", counters.leaderless_repairs);
  count("damaged files that a running server replaced", counters.scrubbed);
  count("starts that followed a bootstrap", counters.bootstraps);
  count("clean stops", counters.clean_stops);
  count("torn tails cut", counters.torn_tails);
  count("flushes", counters.flushes);
  count("flushes cut short by a crash", counters.torn_flushes);
  count("processes stopped by their disk", counters.failed_disks);
  count("flushes without space", counters.full_disks);
  count("starts, snapshots and installations cut short", counters.cut_short);
  count("recoveries cut short", counters.cut_short_recoveries);
  count("snapshots taken", counters.snapshots_taken);
  count("snapshots installed", counters.snapshots_installed);
  count("log read back for a follower", counters.log_reads);
  count("memberships changed", counters.changes_done);
  count("membership changes given up", counters.changes_failed);
  count("reads refused", counters.refused_reads);
  count("reads by lease", counters.reads_by_lease);
  count("messages of foreign incarnations", counters.foreign_messages);
  count("messages of another cluster", counters.refused_strangers);
  count("logs cut back across segments", counters.deep_truncations);
  count("leaders deposed with a full window", counters.deposed_full);
  count("snapshots superseded on their way", counters.superseded_snapshots);
  if (program == ProgramKind::registers) {
    // Only `registers` has this goal. A replica holds its writes back until a leader accepts them.
    count("proposals refused by a leader", counters.refused_proposals);
    count("servers that did not follow who had lost what they have", counters.last_witnesses);
    count("servers that healed a wrong state", counters.healed_states);
    count("reads of a leader without an entry of its own", counters.early_reads);
  }
  if (program == ProgramKind::replica) {
    count("processes that ended ahead of their disk", counters.ended_ahead);
  }
  count_messages(counters, goals);
}

// F-005, I-505: adds two coverage goals for each kind of disk operation: that such an operation fails, and that a
// process crashes during one.
void count_strikes(const Disk& disk, std::map<std::string, std::uint64_t>& goals) {
  for (std::size_t operation = 0; operation < disk.strikes().size(); ++operation) {
    const Disk::Strikes& strikes = disk.strikes()[operation];
    const std::string_view name = name_of(static_cast<Disk::Operation>(operation));
    goals[fmt::format("a {} failed", name)] += strikes.failed;
    goals[fmt::format("a {} was a process's last act", name)] += strikes.last;
  }
}

}  // namespace quorate::sim
