#include "replicated_log/host/common/copy_rules.hpp"

#include <algorithm>

#include "replicated_log/host/common/history_comparison.hpp"

namespace quorate::host {

namespace {

// Whether the report allows a start anew from `best`. A listed observer need not answer.
bool agrees_with(const ServerReport& report, const ServerReport& best) {
  constexpr std::uint64_t idle_timeouts_min = 3;
  if (report.state == ServerReport::State::not_seen) {
    return !report.is_voter;
  }
  const bool is_covered = report.directory == ServerReport::Directory::empty ||
                          (!report.is_restored() && covers(best.end, history_of(report)));
  return report.state == ServerReport::State::waiting && report.idle_timeouts >= idle_timeouts_min && is_covered &&
         report.damage == ServerReport::Damage::none && !is_behind(best.end, report.aside.value_or(DataEnd{}));
}

// Whether the voter may still vote in the old cluster. Its number proves nothing, because a clone takes over the number
// while the original runs elsewhere.
bool may_still_vote(const formats::LoggedVoter& voter, const ServerReports& reports) {
  bool is_accounted_for = false;
  for (const ServerReport& report : reports) {
    if (holds_directory_of(report, voter) && report.directory == ServerReport::Directory::own) {
      return true;
    }
    const bool is_at_its_address = report.is_running() && voter.address != 0 && report.address == voter.address;
    is_accounted_for =
        is_accounted_for || is_at_its_address || (holds_directory_of(report, voter) && !report.is_file_copy);
  }
  return !is_accounted_for;
}

// The directories of a quorum have every acknowledged write between them. File copies may be old, so they do not count
// if a voter is empty: its real directory may be newer, and only not mounted.
bool has_quorum_of_directories(const formats::LoggedVoters& voters, const ServerReports& reports) {
  const bool has_empty =
      std::ranges::any_of(reports, [](const ServerReport& report) { return report.is_voter && report.is_empty(); });
  return voters.is_quorum([&](const formats::LoggedVoter& voter) {
    return std::ranges::any_of(reports, [&](const ServerReport& report) {
      return holds_directory_of(report, voter) && !(has_empty && report.is_file_copy);
    });
  });
}

// Whether the directory is another server's, and is not known to be on the machine where that server has run.
bool is_misplaced(const ServerReport& report) {
  const auto has_run_here = [&report](const formats::LoggedVoter& voter) {
    return voter.id == report.owner && voter.address != 0 && voter.address == report.address;
  };
  return report.directory == ServerReport::Directory::copy && !report.is_restored() &&
         (report.voter_sets.empty() || std::ranges::none_of(report.voter_sets.front().members, has_run_here));
}

}  // namespace

std::vector<NodeId> find_swapped(const ServerReports& reports) {
  std::vector<NodeId> swapped;
  for (const ServerReport& first : reports) {
    // Go from each directory to the server that has written it. A swap leads back to the first server.
    const ServerReport* at = &first;
    for (std::size_t hops = 0; hops < reports.size() && is_misplaced(*at); ++hops) {
      const auto owner = std::ranges::find(reports, at->owner, &ServerReport::server);
      if (owner == reports.end() || owner->server == at->server || owner->end.cluster != first.end.cluster) {
        break;
      }
      if (owner->server == first.server) {
        swapped.push_back(first.server);
        break;
      }
      at = &*owner;
    }
  }
  return swapped;
}

bool holds_directory_of(const ServerReport& report, const formats::LoggedVoter& voter) {
  return report.owner == voter.id && report.incarnation == voter.incarnation;
}

NodeId find_copy_founder(const ServerReports& reports) {
  const ServerReport* best = nullptr;
  bool has_copy = false;
  for (const ServerReport& report : reports) {
    has_copy = has_copy || (report.is_voter && report.directory == ServerReport::Directory::copy);
    if (report.is_voter && report.end.index != Index{} && (best == nullptr || is_behind(best->end, report.end))) {
      best = &report;
    }
  }
  if (!has_copy || !find_swapped(reports).empty() || best == nullptr || best->voter_sets.empty() ||
      !std::ranges::all_of(reports, [best](const ServerReport& report) { return agrees_with(report, *best); })) {
    return NodeId{};
  }
  const bool are_all_equal = std::ranges::all_of(
      reports, [best](const ServerReport& report) { return !report.is_voter || covers(report.end, best->end); });
  for (const formats::LoggedVoters& voters : best->voter_sets) {
    const bool may_elect = voters.is_quorum([&reports](const auto& voter) { return may_still_vote(voter, reports); });
    if (may_elect || !(are_all_equal || has_quorum_of_directories(voters, reports))) {
      return NodeId{};
    }
  }
  return best->server;
}

bool is_copy_superseded(const ServerReport& own, const ServerReports& reports) {
  return own.damage == ServerReport::Damage::none && std::ranges::any_of(reports, [&own](const ServerReport& report) {
           return report.is_voter && report.directory != ServerReport::Directory::copy && report.origin &&
                  covers(*report.origin, history_of(own)) && (report.has_left || own.is_restored());
         });
}

}  // namespace quorate::host
