#include "replicated_log/host/common/copy_rules.hpp"

#include <algorithm>

#include "replicated_log/host/common/history_comparison.hpp"

namespace quorate::host {

namespace {

// Whether the row allows a start anew from `best`. A listed observer need not answer.
bool agrees_with(const ServerReport& row, const ServerReport& best) {
  constexpr std::uint64_t idle_timeouts_min = 3;
  if (row.state == ServerReport::State::not_seen) {
    return !row.is_voter;
  }
  const bool is_covered =
      row.directory == ServerReport::Directory::empty || (!row.is_restored() && covers(best.end, history_of(row)));
  return row.state == ServerReport::State::waiting && row.idle_timeouts >= idle_timeouts_min && is_covered &&
         row.damage == ServerReport::Damage::none && !is_behind(best.end, row.aside.value_or(DataEnd{}));
}

// Whether the voter may still vote in the old cluster. Its number proves nothing, because a clone takes over the number
// while the original runs elsewhere.
bool may_still_vote(const formats::LoggedVoter& voter, const ServerReports& rows) {
  bool is_accounted_for = false;
  for (const ServerReport& row : rows) {
    if (holds_directory_of(row, voter) && row.directory == ServerReport::Directory::own) {
      return true;
    }
    const bool is_at_its_address = row.is_running() && voter.address != 0 && row.address == voter.address;
    is_accounted_for = is_accounted_for || is_at_its_address || (holds_directory_of(row, voter) && !row.is_file_copy);
  }
  return !is_accounted_for;
}

// The directories of a quorum have every acknowledged write between them. File copies may be old, so they do not count
// if a voter is empty: its real directory may be newer, and only not mounted.
bool has_quorum_of_directories(const formats::LoggedVoters& voters, const ServerReports& rows) {
  const bool has_empty =
      std::ranges::any_of(rows, [](const ServerReport& row) { return row.is_voter && row.is_empty(); });
  return voters.is_quorum([&](const formats::LoggedVoter& voter) {
    return std::ranges::any_of(rows, [&](const ServerReport& row) {
      return holds_directory_of(row, voter) && !(has_empty && row.is_file_copy);
    });
  });
}

}  // namespace

bool holds_directory_of(const ServerReport& row, const formats::LoggedVoter& voter) {
  return row.owner == voter.id && row.incarnation == voter.incarnation;
}

NodeId find_copy_founder(const ServerReports& rows) {
  const ServerReport* best = nullptr;
  bool has_copy = false;
  for (const ServerReport& row : rows) {
    has_copy = has_copy || (row.is_voter && row.directory == ServerReport::Directory::copy);
    if (row.is_voter && row.end.index != Index{} && (best == nullptr || is_behind(best->end, row.end))) {
      best = &row;
    }
  }
  if (!has_copy || best == nullptr || best->voter_sets.empty() ||
      !std::ranges::all_of(rows, [best](const ServerReport& row) { return agrees_with(row, *best); })) {
    return NodeId{};
  }
  const bool are_all_equal = std::ranges::all_of(
      rows, [best](const ServerReport& row) { return !row.is_voter || covers(row.end, best->end); });
  for (const formats::LoggedVoters& voters : best->voter_sets) {
    const bool may_elect = voters.is_quorum([&rows](const auto& voter) { return may_still_vote(voter, rows); });
    if (may_elect || !(are_all_equal || has_quorum_of_directories(voters, rows))) {
      return NodeId{};
    }
  }
  return best->server;
}

bool is_copy_superseded(const ServerReport& own, const ServerReports& rows) {
  return own.damage == ServerReport::Damage::none && std::ranges::any_of(rows, [&own](const ServerReport& row) {
           return row.is_voter && row.directory != ServerReport::Directory::copy && row.origin &&
                  covers(*row.origin, history_of(own)) && (row.has_left || own.is_restored());
         });
}

}  // namespace quorate::host
