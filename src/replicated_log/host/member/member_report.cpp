#include "replicated_log/host/member/member_report.hpp"

#include <utility>

#include "replicated_log/host/common/history_comparison.hpp"
#include "replicated_log/node/state/lineage.hpp"

namespace quorate::host {
namespace {

// `earlier` may know the times of entries that are no longer in memory.
formats::Ancestry present_ancestry(const node::Node& node, const formats::Ancestry& earlier) {
  const raft::Core& core = node.core();
  const Index commit = core.commit_index();
  formats::Lineage lineage = node.gate().lineage_at({.term = *core.log().term_at(commit), .index = commit});
  if (core.log().last().index != Index{}) {
    node::follow_log(lineage, core.log());
  }
  add_times(lineage, earlier.lineage);
  return make_ancestry(std::move(lineage), commit, core.term());
}

}  // namespace

ServerReport updated_row(ServerReport row, const node::Node& node, StorageService& storage, bool is_led) {
  using enum ServerReport::State;
  const raft::Core& core = node.core();
  row.state = waiting;
  if (is_led && node.is_serving() && !node.is_forming()) {
    row.state = serving;
  } else if (core.is_receiving_snapshot() && core.leader() != NodeId{}) {
    row.state = loading;
  }
  row.obstacle = storage.log().is_disk_full() && row.state != serving ? "its disk is full" : "";
  row.is_file_copy = row.is_file_copy && row.state != serving && core.doubts_copy();

  row.applied = node.applied();
  const raft::LogId last = core.log().last();
  row.end.term = last.term;
  row.end.index = last.index;
  row.end.zxid = static_cast<std::uint64_t>(raw(node.snapshot_header().zxid_base)) + raw(last.index);
  row.end.time_ms =
      static_cast<std::uint64_t>(raw(core.log().size() > 0 ? core.log().at(last.index).time : core.newest_time()));
  row.end.ancestry = present_ancestry(node, row.end.ancestry);
  row.voter_sets = voter_sets_of(core.configuration(), core.configuration_at(core.commit_index()).configuration);

  row.damage = core.repair().is_active() ? ServerReport::Damage::log : ServerReport::Damage::none;
  row.acceptance = ServerReport::Acceptance::none;
  if (row.damage == ServerReport::Damage::none) {
    row.lost_through = Index{};
  } else if (storage.loss().is_accepted()) {
    row.acceptance = ServerReport::Acceptance::pending;
  } else if (!is_led && !storage.loss().refusal()) {
    row.acceptance = ServerReport::Acceptance::possible;
  }
  if (!is_led && node.gate().is_on_shorter_fork()) {
    row.damage = ServerReport::Damage::diverged;
  }
  return row;
}

NodeId find_bypassed_data(const raft::Core& core, const ReportExchange& rows) {
  const raft::Configuration& configuration = core.configuration();
  // A restored or rescued cluster is meant to replace the other one.
  if (configuration.groups.empty() || rows.own().origin ||
      !raft::incoming_quorums(configuration).is_quorum_alone(core.self())) {
    return NodeId{};
  }
  for (const ServerReport& row : rows.rows()) {
    const raft::Member* const member = raft::find_member(configuration, row.server);
    const bool has_other_data = row.directory >= ServerReport::Directory::restored && row.end.cluster != 0 &&
                                row.end.cluster != rows.own().end.cluster;
    if (row.is_voter && has_other_data && member != nullptr && raft::is_awaited(*member)) {
      return row.server;
    }
  }
  return NodeId{};
}

}  // namespace quorate::host
