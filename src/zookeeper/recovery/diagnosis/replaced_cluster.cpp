#include "zookeeper/recovery/diagnosis/replaced_cluster.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "replicated_log/host/common/newer_members.hpp"
#include "replicated_log/host/common/split_risk.hpp"
#include "replicated_log/paxos/restore.hpp"

namespace quorate::recovery {
namespace {

bool has_replaced_cluster_of(const ServerReport& other, const ServerReport& old) {
  return other.directory == ServerReport::Directory::own && old.directory == ServerReport::Directory::own &&
         paxos::replaces(other.end.cluster, old.end.cluster);
}

// Some servers that wait, and those that they wait because of.
struct Standoff {
  std::vector<NodeId> waiting;
  std::vector<NodeId> causes;
};

Standoff find_standoff(const ServerReports& reports, bool (*stops)(const ServerReport&, const ServerReport&)) {
  const auto is_pair = [stops](const ServerReport& cause, const ServerReport& report) {
    return report.state == ServerReport::State::waiting && stops(cause, report);
  };
  Standoff found;
  for (const ServerReport& report : reports) {
    if (std::ranges::any_of(reports, [&](const ServerReport& other) { return is_pair(other, report); })) {
      found.waiting.push_back(report.server);
    }
    if (std::ranges::any_of(reports, [&](const ServerReport& other) { return is_pair(report, other); })) {
      found.causes.push_back(report.server);
    }
  }
  return found;
}

}  // namespace

std::optional<Step> give_up_replacement(const ServerReports& reports, const std::vector<Side>& sides) {
  if (sides.size() < 2) {
    return std::nullopt;
  }
  const ServerReport& best = report_at(reports, sides.front().best);
  const auto runs_intact = [&](const formats::LoggedVoter& voter) {
    return std::ranges::contains(sides.front().servers, voter.id) &&
           std::ranges::any_of(reports, [&voter](const ServerReport& report) {
             return report.server == voter.id && report.incarnation == voter.incarnation && report.is_running() &&
                    report.damage == ServerReport::Damage::none && !report.is_file_copy;
           });
  };
  const auto has_quorum = [&](const formats::LoggedVoters& voters) { return voters.is_quorum(runs_intact); };
  Step step{.kind = Step::Kind::set_aside, .sides = sides};
  for (const ServerReport& report : reports) {
    if (has_replaced_cluster_of(report, best)) {
      step.servers.push_back(report.server);
    }
  }
  if (step.servers.empty() || best.voter_sets.empty() || !std::ranges::all_of(best.voter_sets, has_quorum)) {
    return std::nullopt;
  }
  return step;
}

std::string describe_superseded(const ServerReports& reports) {
  std::string text;
  if (const Standoff old = find_standoff(reports, has_replaced_cluster_of); !old.waiting.empty()) {
    text += fmt::format("The cluster of {} elects no leader, because a restore or a rescue has replaced it on {}. ",
                        host::servers_named(old.waiting), host::servers_named(old.causes));
  }
  if (const Standoff restored = find_standoff(reports, host::has_more_than_restored); !restored.waiting.empty()) {
    text += fmt::format("The restored data of {} lacks later writes that are on {}. ",
                        host::servers_named(restored.waiting), host::servers_named(restored.causes));
  }
  return text;
}

}  // namespace quorate::recovery
