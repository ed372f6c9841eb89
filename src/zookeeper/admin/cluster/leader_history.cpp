#include "zookeeper/admin/cluster/leader_history.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <functional>
#include <map>
#include <ranges>
#include <utility>

namespace quorate::admin {
namespace {

// An event can explain the loss of a leader only if it happened at most this many election timeouts before.
constexpr std::int64_t evidence_timeouts = 3;

std::uint64_t milliseconds_between(MonoTime earlier, MonoTime later) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(elapsed_us(earlier, later) / 1000, 0));
}

// Prefers the report with the later previous term, because a member that missed a term blames the wrong leader.
bool explains_better(const LeaderChange& a, const LeaderChange& b) {
  return std::pair(a.previous_term, a.cause) > std::pair(b.previous_term, b.cause);
}

}  // namespace

void LeaderHistory::observe(const Observation& seen) {
  const Observation before = std::exchange(last_, seen);
  first_term_ = first_term_.value_or(seen.term);
  if (reign_.leader == self_ && !reign_.lost && seen.now > after_ms(before.now, election_ms_)) {
    reign_.pause_began = before.now;
    reign_.pause_ended = seen.now;
  }
  if (seen.term == reign_.term && seen.leader != NodeId{}) {
    reign_.contact = seen.contact;
    reign_.lost.reset();
    return;
  }
  reign_.lost = reign_.lost.value_or(seen.now);
  if (seen.leader == NodeId{}) {
    return;
  }
  LeaderChange change = change_to(seen.leader);
  if (reign_.leader == NodeId{} && (seen.leader == self_ || (seen.has_voted && seen.term > *first_term_))) {
    change.cause = LeaderCause::startup;
  }
  if (change.cause >= LeaderCause::unexplained && change.cause <= LeaderCause::full_disk) {
    ++unplanned_;
  }
  if (changes_.size() == changes_max) {
    changes_.erase(changes_.begin());
  }
  changes_.push_back(change);
  reign_ = {.term = seen.term, .leader = seen.leader, .contact = seen.now};
}

void LeaderHistory::note_abdication(const Abdication& abdication, MonoTime now) {
  if (abdication.term == reign_.term) {
    reign_.abdication = abdication;
    reign_.abdicated = now;
  }
}

void LeaderHistory::note_process_ended(NodeId server, MonoTime now) {
  if (server == reign_.leader && !reign_.process_ended) {
    reign_.process_ended = now;
  }
}

std::optional<LeaderChange> LeaderHistory::vacancy() const {
  return reign_.lost && reign_.leader != NodeId{} ? std::optional(change_to(NodeId{})) : std::nullopt;
}

LeaderChange LeaderHistory::change_to(NodeId successor) const {
  LeaderChange change{.term = last_.term,
                      .leader = successor,
                      .previous_term = reign_.term,
                      .previous = reign_.leader,
                      .time_ms = last_.wall_ms};
  if (reign_.leader == NodeId{}) {
    return change;
  }
  const MonoTime lost = reign_.lost.value_or(last_.now);
  const MonoTime recent = after_ms(lost, -evidence_timeouts * election_ms_);
  const Abdication& abdication = reign_.abdication;
  MonoTime since = reign_.contact;
  change.cause = LeaderCause::unexplained;
  if (abdication.term == reign_.term && reign_.abdicated >= recent &&
      (abdication.successor == NodeId{} || abdication.successor == successor)) {
    change.cause = abdication.cause;
    since = reign_.abdicated;
  } else if (reign_.process_ended && *reign_.process_ended <= after_ms(reign_.contact, election_ms_)) {
    // A process that ended any later had already lost its leadership through silence.
    change.cause = LeaderCause::process_ended;
    since = *reign_.process_ended;
  } else if (reign_.pause_ended > std::max(recent, reign_.pause_began)) {
    change.cause = LeaderCause::paused;
    change.silence_ms = milliseconds_between(reign_.pause_began, reign_.pause_ended);
    since = reign_.pause_began;
  } else if (lost >= after_ms(reign_.contact, election_ms_)) {
    change.cause = reign_.leader == self_ ? LeaderCause::lost_quorum : LeaderCause::timeout;
    change.silence_ms = milliseconds_between(reign_.contact, lost);
  }
  change.leaderless_ms = milliseconds_between(since, last_.now);
  return change;
}

std::vector<LeaderChange> merge_leader_changes(const Survey& survey) {
  struct Accounts {
    LeaderChange best;
    LeaderChange earliest;  // A member that was cut off learns of a change late.
  };
  std::map<Term, Accounts, std::greater<>> terms;
  for (const MemberAnswer& answer : survey.members) {
    if (!answer.report.member) {
      continue;
    }
    for (const LeaderChange& change : answer.report.member->changes) {
      Accounts& accounts = terms.try_emplace(change.term, Accounts{change, change}).first->second;
      accounts.best = explains_better(change, accounts.best) ? change : accounts.best;
      const auto order = [](const LeaderChange& each) { return std::pair(each.previous == NodeId{}, each.time_ms); };
      accounts.earliest = order(change) < order(accounts.earliest) ? change : accounts.earliest;
    }
  }
  std::vector<LeaderChange> merged;
  for (const Accounts& accounts : std::views::values(terms)) {
    merged.push_back(accounts.best);
    merged.back().time_ms = accounts.earliest.time_ms;
    merged.back().leaderless_ms = accounts.earliest.leaderless_ms;
  }
  return merged;
}

std::optional<LeaderChange> merge_vacancies(const Survey& survey) {
  std::optional<LeaderChange> best;
  for (const MemberAnswer& answer : survey.members) {
    const std::optional<LeaderChange> vacancy = answer.report.member ? answer.report.member->vacancy : std::nullopt;
    if (vacancy && (!best || explains_better(*vacancy, *best))) {
      best = vacancy;
    }
  }
  return best;
}

std::string_view name_of(LeaderCause cause) {
  constexpr auto names = std::to_array<std::string_view>(
      {"unknown", "startup", "unexplained", "timeout", "lost_quorum", "paused", "process_ended", "stalled_disk",
       "full_disk", "removed", "shutdown", "requested", "drained", "preferred", "slow_disk"});
  return std::to_underlying(cause) < names.size() ? names.at(std::to_underlying(cause)) : names.front();
}

std::string explain(const LeaderChange& change) {
  const std::uint64_t previous = raw(change.previous);
  const std::string silence = duration_text(change.silence_ms);
  switch (change.cause) {
    case LeaderCause::unknown:
      return "No reachable member was running when the previous leader was lost.";
    case LeaderCause::startup:
      if (change.previous != NodeId{}) {
        return fmt::format("Server {} was the leader until an outage, which ended with a restart.", previous);
      }
      return "This was the first election after the servers started.";
    case LeaderCause::unexplained:
      return fmt::format("Server {} handed over or stopped, and no reachable member recorded why.", previous);
    case LeaderCause::timeout:
      return fmt::format("Server {} was silent for {}: its machine or network failed, or it was paused.", previous,
                         silence);
    case LeaderCause::lost_quorum:
      return fmt::format("Server {} stepped down after {} without contact with a majority.", previous, silence);
    case LeaderCause::paused:
      return fmt::format("Server {} was paused for {}: its process was stopped or got no CPU time.", previous, silence);
    case LeaderCause::process_ended:
      return fmt::format("The process of server {} ended without a handover: it crashed or was killed.", previous);
    case LeaderCause::stalled_disk:
      return fmt::format("Server {} gave up leadership because its log flush had stalled.", previous);
    case LeaderCause::full_disk:
      return fmt::format("Server {} handed over because its disk was full.", previous);
    case LeaderCause::removed:
      return fmt::format("A membership change removed server {} from the voters.", previous);
    case LeaderCause::shutdown:
      return fmt::format("Server {} handed over because it was shutting down.", previous);
    case LeaderCause::requested:
      return fmt::format("Server {} handed over at an operator's request.", previous);
    case LeaderCause::drained:
      return fmt::format("Server {} handed over because an operator drained it.", previous);
    case LeaderCause::preferred:
      return fmt::format("Server {} handed over to a server with a higher priority.", previous);
    case LeaderCause::slow_disk:
      return fmt::format("Server {} handed over to a server with a faster disk.", previous);
  }
  return "A member with a newer release recorded the cause; ask that member.";
}

std::string duration_text(std::uint64_t milliseconds) {
  if (milliseconds < 1000) {
    return fmt::format("{} ms", milliseconds);
  }
  const std::uint64_t tenths = milliseconds / 100 % 10;
  return tenths == 0 ? fmt::format("{} s", milliseconds / 1000) : fmt::format("{}.{} s", milliseconds / 1000, tenths);
}

}  // namespace quorate::admin
