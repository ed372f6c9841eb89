// The doctor's account of the losses that a quorum system survives.

#include <algorithm>
#include <fmt/format.h>
#include <map>

#include "support/base/text.hpp"
#include "zookeeper/admin/doctor/checks.hpp"

namespace quorate::admin {
namespace {

constexpr std::size_t enumerated_voters_max = 14;  // Both sets of a joint configuration.

// Returns the servers of `running` without which the others are no quorum.
std::vector<NodeId> indispensable_among(const QuorumSystem& quorums, const std::vector<NodeId>& running) {
  std::vector<NodeId> needed;
  std::ranges::copy_if(running, std::back_inserter(needed), [&](NodeId lost) {
    return !quorums.is_quorum([&](NodeId id) { return id != lost && std::ranges::count(running, id) > 0; });
  });
  return needed;
}

// Names the groups whose loss stops the cluster, or those whose loss does not. A single group is the whole cluster.
std::string groups_where(const QuorumSystem& quorums, bool is_indispensable) {
  std::map<std::uint64_t, std::vector<NodeId>> groups;
  for (const GroupMember& member : quorums.groups) {
    groups[member.group].push_back(member.server);
  }
  std::string text;
  for (const auto& [group, servers] : groups) {
    if (groups.size() > 1 && quorums.meets_every_quorum(servers) == is_indispensable) {
      append_item(text, fmt::format("group {} ({})", group, servers_text(servers)), " or ");
    }
  }
  return text;
}

}  // namespace

bool is_at_risk(const QuorumSystem& quorums, const std::vector<NodeId>& sound) {
  return !quorums.is_quorum(sound) ||
         indispensable_among(quorums, sound) != indispensable_among(quorums, quorums.voters);
}

std::string describe_tolerance(const QuorumSystem& quorums) {
  if (quorums.voters.size() > enumerated_voters_max || !quorums.is_quorum(quorums.voters)) {
    return "It is not known which losses the cluster survives.";
  }
  const std::size_t any = quorums.failures_tolerated(quorums.voters);
  const std::vector<NodeId> needed = indispensable_among(quorums, quorums.voters);
  if (needed == quorums.voters) {
    return "The cluster does not survive the loss of a voter.";
  }
  const std::string servers = any == 0 ? "any one voter except " + servers_text(needed)
                                       : fmt::format("any {} of its {} voters", any, quorums.voters.size());
  const std::string groups = groups_where(quorums, /*is_indispensable=*/false);
  return fmt::format("With all voters up, the cluster survives the loss of {}{}.", servers,
                     groups.empty() ? "" : ", or all of " + groups);
}

void check_quorums(const Survey& survey, Diagnoses& findings) {
  if (survey.groups.empty()) {
    return;
  }
  const QuorumSystem quorums = survey.quorums();
  if (const std::vector<NodeId> needed = indispensable_among(quorums, quorums.voters); !needed.empty()) {
    const bool is_alone = quorums.is_quorum_alone(needed.front());
    findings.push_back(
        {Diagnosis::Severity::warning, "indispensable_server", needed,
         fmt::format(
             "Every quorum needs {}, so even a restart there stops the cluster.{}", servers_text(needed),
             is_alone ? " That server also commits alone, so the loss of its disk can lose acknowledged writes." : ""),
         "Unless that is intended, change or remove the group and weight lines; docs/quorums.md shows how."});
  }
  if (const std::string groups = groups_where(quorums, /*is_indispensable=*/true); !groups.empty()) {
    findings.push_back(
        {Diagnosis::Severity::warning,
         "indispensable_group",
         {},
         fmt::format("If {} is lost, the cluster stops until it returns or an operator forces a switch.", groups),
         "With two sites that cannot be avoided: practice docs/two-sites.md, and give --ignore indispensable_group. A "
         "voter in a third site removes the risk."});
  }
}

}  // namespace quorate::admin
