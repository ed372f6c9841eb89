#include "replicated_log/host/member/member_report.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/host/common/history_comparison.hpp"
#include "replicated_log/node/state/lineage.hpp"

namespace quorate::host {
namespace {

// `earlier` may know the times of entries that are no longer in memory.
formats::Ancestry present_ancestry(const node::Node& node, Index end, const formats::Ancestry& earlier) {
  const raft::Core& core = node.core();
  const Index commit = core.commit_index();
  formats::Lineage lineage = node.gate().lineage_at({.term = *core.log().term_at(commit), .index = commit});
  if (core.log().last().index != Index{}) {
    node::follow_log(lineage, core.log());
  }
  add_times(lineage, earlier.lineage);
  return make_ancestry(node::lineage_through(std::move(lineage), end), std::min(commit, end), core.term());
}

// Returns the end of the log on disk. Whoever goes on from this server's data stops the server first, and so gets none
// of the entries that are only in memory.
DataEnd flushed_end(const node::Node& node, const DataEnd& earlier) {
  const raft::Log& log = node.core().log();
  const Index index = log.durable();
  DataEnd end{.cluster = earlier.cluster,
              .term = *log.term_at(index),
              .index = index,
              .zxid = static_cast<std::uint64_t>(raw(node.snapshot_header().zxid_base)) + raw(index),
              .ancestry = present_ancestry(node, index, earlier.ancestry)};
  if (index >= log.first()) {
    end.time_ms = static_cast<std::uint64_t>(raw(log.at(index).time));
  } else if (log.size() == 0) {
    end.time_ms = static_cast<std::uint64_t>(raw(node.core().newest_time()));
  } else if (earlier.index == index && earlier.term == end.term) {
    end.time_ms = earlier.time_ms;
  }
  return end;
}

}  // namespace

ServerReport updated_report(ServerReport report, const node::Node& node, StorageService& storage, bool is_led) {
  using enum ServerReport::State;
  const raft::Core& core = node.core();
  report.state = waiting;
  if (is_led && node.is_serving() && !node.is_forming()) {
    report.state = serving;
  } else if (core.is_receiving_snapshot() && core.leader() != NodeId{}) {
    report.state = loading;
  }
  report.obstacle = storage.log().is_disk_full() && report.state != serving ? "its disk is full" : "";
  report.is_file_copy = report.is_file_copy && report.state != serving && core.doubts_copy();

  report.applied = node.applied();
  report.end = flushed_end(node, report.end);
  const raft::LogId last = core.log().last();
  report.voter_sets = voter_sets_of(core.configuration(), core.configuration_at(core.commit_index()).configuration);
  report.heard.reset();
  if (const node::RollCall::Commit& heard = node.gate().roll_call().highest; !is_led && heard.position > last) {
    report.heard = formats::HeardCommit{
        .from = heard.from,
        .end = {.cluster = report.end.cluster, .term = heard.position.term, .index = heard.position.index}};
  }

  report.damage = core.repair().is_active() ? ServerReport::Damage::log : ServerReport::Damage::none;
  report.acceptance = ServerReport::Acceptance::none;
  if (report.damage == ServerReport::Damage::none) {
    report.lost_through = Index{};
  } else if (storage.loss().is_accepted()) {
    report.acceptance = ServerReport::Acceptance::pending;
  } else if (!is_led && !storage.loss().refusal()) {
    report.acceptance = ServerReport::Acceptance::possible;
  }
  if (!is_led && node.gate().is_on_shorter_fork()) {
    report.damage = ServerReport::Damage::diverged;
  }
  return report;
}

NodeId find_bypassed_data(const raft::Core& core, const ReportExchange& exchange) {
  const raft::Configuration& configuration = core.configuration();
  // A restored or rescued cluster is meant to replace the other one.
  if (configuration.groups.empty() || exchange.own().origin ||
      !raft::incoming_quorums(configuration).is_quorum_alone(core.self())) {
    return NodeId{};
  }
  for (const ServerReport& report : exchange.reports()) {
    const raft::Member* const member = raft::find_member(configuration, report.server);
    const bool has_other_data = report.directory >= ServerReport::Directory::restored && report.end.cluster != 0 &&
                                report.end.cluster != exchange.own().end.cluster;
    if (report.is_voter && has_other_data && member != nullptr && raft::is_awaited(*member)) {
      return report.server;
    }
  }
  return NodeId{};
}

}  // namespace quorate::host
