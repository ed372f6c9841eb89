#include "zookeeper/recovery/diagnosis/observer_choice.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/host/common/history_comparison.hpp"

namespace quorate::recovery {
namespace {

void add_to_side(Side& side, const ServerReport& report) {
  if (side.servers.empty() || is_behind(side.end, report.end)) {
    side.best = report.server;
    side.end = report.end;
  }
  side.servers.push_back(report.server);
}

// Each voter goes by the members in its own log, which may be older than those in an observer's.
bool can_elect_among(const ServerReports& reports, std::vector<NodeId> voters) {
  std::erase_if(voters, [&reports](NodeId id) {
    const ServerReport& report = report_at(reports, id);
    return report.directory != ServerReport::Directory::own || report.damage != ServerReport::Damage::none;
  });
  const auto has_quorum = [&voters](const formats::LoggedVoters& set) { return set.quorums().is_quorum(voters); };
  return std::ranges::any_of(voters, [&](NodeId id) {
    const std::vector<formats::LoggedVoters>& sets = report_at(reports, id).voter_sets;
    return !sets.empty() && std::ranges::all_of(sets, has_quorum);
  });
}

}  // namespace

bool lacks_commit_of(const ServerReport& voter, const ServerReport& observer) {
  // A running server may have applied more than its ancestry shows, which is empty for data that 0.6.0 has stored.
  const formats::Ancestry ancestry = host::history_of(observer).ancestry;
  const Index committed = std::min(std::max(ancestry.committed, observer.applied), observer.end.index);
  Term term = committed == observer.end.index ? observer.end.term : Term{};
  for (const formats::Leadership& each : ancestry.lineage) {
    term = each.first <= committed ? std::max(term, each.term) : term;
  }
  return voter.end.index < committed || voter.end.term < term;
}

std::optional<formats::HeardCommit> find_missing_commit(const ServerReports& reports,
                                                        const std::vector<NodeId>& servers) {
  // The log decides who votes, whatever the server lines say.
  const auto is_logged_voter = [](const ServerReport& report) {
    return std::ranges::any_of(report.voter_sets, [&report](const formats::LoggedVoters& voters) {
      return std::ranges::contains(voters.members, report.server, &formats::LoggedVoter::id);
    });
  };
  for (const ServerReport& listener : reports) {
    const auto has_it = [&](NodeId id) {
      const ServerReport& report = report_at(reports, id);
      return is_logged_voter(report) && !is_behind(report.end, listener.heard->end);
    };
    if (listener.heard && std::ranges::contains(servers, listener.server) && std::ranges::none_of(servers, has_it)) {
      return listener.heard;
    }
  }
  return std::nullopt;
}

std::vector<Side> split_at_observers(const ServerReports& reports, const Side& side) {
  // Restored data shows that the operator has already chosen.
  if (side.is_serving || std::ranges::any_of(reports, &ServerReport::is_restored)) {
    return {};
  }
  Side voters;
  for (const NodeId id : side.servers) {
    if (const ServerReport& report = report_at(reports, id); report.is_voter) {
      add_to_side(voters, report);
    }
  }
  Side observers;
  for (const NodeId id : side.servers) {
    const ServerReport& report = report_at(reports, id);
    const auto is_behind_it = [&](NodeId voter) { return lacks_commit_of(report_at(reports, voter), report); };
    if (!report.is_voter && std::ranges::all_of(voters.servers, is_behind_it)) {
      add_to_side(observers, report);
    }
  }
  if (observers.servers.empty() || !can_elect_among(reports, voters.servers)) {
    return {};
  }
  return {std::move(observers), std::move(voters)};
}

}  // namespace quorate::recovery
