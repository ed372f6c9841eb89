#include "zookeeper/admin/cluster/outage_view.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <map>
#include <utility>
#include <vector>

#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"

namespace quorate::admin {
namespace {

// An expiry comes later than the timeout, by up to a tick and the delay of the members' reports.
constexpr std::int64_t expiry_delay_ms_min = 4000;
// Members notice an event at different moments, and their reports are not made at the same instant.
constexpr std::int64_t notice_ms = 1000;
constexpr std::int64_t long_ago = INT64_MIN / 4;

// Times are in milliseconds relative to the survey, so all are negative or 0.
struct Interval {
  std::int64_t from = long_ago;
  std::int64_t to = 0;

  [[nodiscard]] Interval within(const Interval& other) const {
    return {std::max(from, other.from), std::min(to, other.to)};
  }
  [[nodiscard]] bool overlaps(const Interval& other) const { return from <= other.to && other.from <= to; }
  [[nodiscard]] std::string length() const { return duration_text(static_cast<std::uint64_t>(to - from)); }
};

std::int64_t before_survey(std::uint64_t time_ms, std::uint64_t now_ms) {
  return time_ms >= now_ms ? 0 : -static_cast<std::int64_t>(std::min<std::uint64_t>(now_ms - time_ms, -long_ago));
}

Interval interval_of(const Outage& outage, const Report& report) {
  const bool is_start = outage.cause == OutageCause::starting;
  const std::uint64_t began_ms = is_start ? outage.down_since_ms : outage.began_ms;
  return {.from = is_start && began_ms == 0 ? long_ago : before_survey(began_ms, report.time_ms),
          .to = outage.ended_ms == 0 ? 0 : before_survey(outage.ended_ms, report.time_ms)};
}

// Returns the periods in which a member did not serve, as far as `counts` accepts them. An outage during which the
// server was restarted has two records, which are joined here.
std::vector<Interval> own_outages(const MemberAnswer& answer, bool (*counts)(const Outage&)) {
  std::vector<Interval> periods;
  for (const Outage& outage : answer.report.outages) {
    if (outage.server != answer.server || !counts(outage)) {
      continue;
    }
    const Interval own = interval_of(outage, answer.report);
    if (outage.down_since_ms != 0 && !periods.empty() && periods.back().overlaps(own)) {
      periods.back().to = own.to;
    } else {
      periods.push_back(own);
    }
  }
  return periods;
}

// Returns a phrase to follow a server's name, as in "server 2 was down".
std::string_view outage_words(OutageCause cause) {
  constexpr auto words = std::to_array<std::string_view>(
      {"was down", "was cut off from the other servers", "was behind the leader or was not heard by it",
       "was paused or got no CPU time", "waited for a stalled log flush", "had a full disk",
       "was removed from the cluster", "was drained by an operator", "was at its limit of connections",
       "was down or cut off", "was down"});
  return std::to_underlying(cause) < words.size() ? words.at(std::to_underlying(cause)) : "could not serve clients";
}

// Returns the outage of `server` in the witness's report that overlaps `interval` the most. Any other cause is
// preferred to `starting`, which is the least informative.
const Outage* outage_during(const MemberAnswer& witness, NodeId server, const Interval& interval) {
  const Outage* longest = nullptr;
  std::int64_t longest_ms = -1;
  for (const Outage& outage : witness.report.outages) {
    const Interval common = interval_of(outage, witness.report).within(interval);
    const bool replaces_start =
        longest != nullptr && longest->cause == OutageCause::starting && common.from <= common.to;
    if (outage.server == server && (replaces_start || common.to - common.from > longest_ms)) {
      longest = &outage;
      longest_ms = common.to - common.from;
    }
  }
  return longest;
}

// Returns the longest period that ended within `ending` and in which none of the reporting voters was serving. If those
// voters are a quorum, it proves that the whole cluster was unavailable.
std::optional<Interval> common_outage(const Survey& survey, const Interval& ending, bool needs_quorum) {
  std::vector<Interval> common{Interval{}};
  std::vector<NodeId> witnesses;
  for (const MemberAnswer& answer : survey.members) {
    const bool is_witness = answer.is_voter || (!needs_quorum && answer.server == survey.self);
    if (!is_witness || answer.report.time_ms == 0) {
      continue;
    }
    witnesses.push_back(answer.server);
    std::vector<Interval> narrowed;
    for (const Interval& own : own_outages(answer, [](const Outage&) { return true; })) {
      for (const Interval& earlier : common) {
        if (own.overlaps(earlier) && own.within(earlier).to >= ending.from && narrowed.size() < report_rows_max) {
          narrowed.push_back(own.within(earlier));
        }
      }
    }
    common = std::move(narrowed);
  }
  std::erase_if(common, [&](const Interval& each) { return each.to > ending.to; });
  if (common.empty() || witnesses.empty() || (needs_quorum && !survey.quorums().is_quorum(witnesses))) {
    return std::nullopt;
  }
  return std::ranges::max(common, {}, [](const Interval& each) { return each.to - each.from; });
}

// Returns a sentence such as "The cluster had no quorum for 33 s: server 1 was down, server 2 was down."
// `absence` is what it says about a voter that did not answer.
std::string describe_common(const Survey& survey, const Interval& outage, std::string_view absence) {
  if (outage.from == long_ago) {
    return survey.members.size() == 1 ? "The server was down."
                                      : "The cluster had no quorum, because all of its servers were down.";
  }
  std::string causes;
  for (const MemberAnswer& answer : survey.members) {
    const Outage* own = answer.is_voter ? outage_during(answer, answer.server, outage) : nullptr;
    if (own != nullptr && own->cause != OutageCause::no_leader && own->cause != OutageCause::unconfirmed) {
      append_item(causes, fmt::format("server {} {}", raw(answer.server), outage_words(own->cause)));
    } else if (answer.is_voter && own == nullptr && answer.reach != MemberAnswer::Reach::up) {
      append_item(causes, fmt::format("server {} {}", raw(answer.server), absence));
    }
  }
  return fmt::format("{} for {}: {}.",
                     survey.members.size() == 1 ? "No client was served" : "The cluster had no quorum", outage.length(),
                     causes.empty() ? "the servers could not reach each other" : causes);
}

// Describes an outage that fewer than a majority report. A server without a leader cannot tell whether it was cut off
// or the others were down. Returns an empty text if the reporting members know another cause.
std::string describe_unproven(const Survey& survey, const Interval& outage) {
  std::string leaderless;
  std::string missing;
  for (const MemberAnswer& answer : survey.members) {
    const Outage* own = outage_during(answer, answer.server, outage);
    if (own != nullptr && (own->cause == OutageCause::no_leader || own->cause == OutageCause::unconfirmed)) {
      append_item(leaderless, fmt::format("{}", raw(answer.server)));
    } else if (answer.is_voter && answer.report.time_ms == 0) {
      append_item(missing, fmt::format("{}", raw(answer.server)));
    }
  }
  if (leaderless.empty() || missing.empty()) {
    return {};
  }
  return fmt::format(
      "Server{} {} had no quorum for {}. This server cannot tell whether the others had one, because the records of "
      "server{} {} are missing.",
      leaderless.contains(',') ? "s" : "", leaderless, outage.length(), missing.contains(',') ? "s" : "", missing);
}

// The time before a session's expiry in which an outage could have caused it. An action of the client, such as a ping
// or closing its connection, shows that earlier outages were not the cause.
struct Suspicion {
  Interval window;
  std::int64_t client_left = 0;  // When the client closed its connection. An outage that began later is not the cause.
  bool stayed_connected = false;
};

Suspicion suspicion_of(const Survey& survey, const EndReport& end, const ClientReport* client) {
  const std::int64_t ended = -age_ms_of(survey, end);
  const auto timeout = static_cast<std::int64_t>(std::min<std::uint64_t>(end.timeout_ms, INT32_MAX));
  Suspicion suspicion{.window = {ended - timeout - std::max(expiry_delay_ms_min, timeout / 2), ended}};
  const auto owner = std::ranges::find(survey.members, end.owner, &MemberAnswer::server);
  if (client == nullptr || owner == survey.members.end()) {
    return suspicion;
  }
  const std::uint64_t now_ms = owner->report.time_ms;
  // Ignore a ping heard shortly before the expiry or after it, because a paused server reads pings late.
  if (const std::int64_t heard = before_survey(client->heard_ms, now_ms); heard < ended - (timeout / 2)) {
    suspicion.window.from = std::clamp(heard + notice_ms, suspicion.window.from, ended);
  }
  suspicion.stayed_connected = client->closed_ms == 0 || client->outlasted_session;
  if (!suspicion.stayed_connected && client->close_reason.empty()) {
    suspicion.client_left = before_survey(client->closed_ms, now_ms);
  }
  return suspicion;
}

// What was wrong with the server that a session's client was connected to.
struct OwnerOutage {
  std::string words;  // A phrase to follow the server's name, such as "was restarted".
  Interval time;
};

std::optional<OwnerOutage> own_account(const Outage& own, const Report& report, const Suspicion& suspicion) {
  using enum OutageCause;
  const Interval outage = interval_of(own, report);
  const bool still_hears_pings = own.cause == stalled_disk || own.cause == full_disk || own.cause == no_connections;
  if ((still_hears_pings && suspicion.stayed_connected) ||
      (own.cause != no_connections && outage.from > suspicion.client_left)) {
    return std::nullopt;
  }
  return OwnerOutage{fmt::format("{} for {}", outage_words(own.cause), outage.length()), outage};
}

std::optional<OwnerOutage> witness_account(const Survey& survey, NodeId owner, const Interval& window) {
  std::optional<OwnerOutage> seen;
  for (const MemberAnswer& witness : survey.members) {
    const Outage* outage = witness.server == owner ? nullptr : outage_during(witness, owner, window);
    if (outage != nullptr && outage->cause == OutageCause::process_ended) {
      return OwnerOutage{"was stopped or had crashed", interval_of(*outage, witness.report)};
    }
    // A witness that was cut off or starting saw every other member as unreachable.
    const Interval last{window.to - notice_ms, window.to};
    if (outage != nullptr && interval_of(*outage, witness.report).overlaps(last) &&
        outage_during(witness, witness.server, last) == nullptr) {
      seen = {std::string(outage_words(outage->cause)), interval_of(*outage, witness.report)};
    }
  }
  return seen;
}

std::optional<OwnerOutage> outage_of_owner(const Survey& survey, NodeId owner, const Suspicion& suspicion,
                                           bool has_client) {
  const Interval& window = suspicion.window;
  const auto answer = std::ranges::find(survey.members, owner, &MemberAnswer::server);
  if (answer == survey.members.end()) {
    // The owner is no longer a member. That does not explain the expiry, because the removal may have come much later,
    // so rely on what the other members observed.
    return witness_account(survey, owner, window);
  }
  const Outage* own = outage_during(*answer, owner, window);
  if (own != nullptr && own->cause != OutageCause::starting) {
    return own_account(*own, answer->report, suspicion);
  }
  if (std::optional<OwnerOutage> seen = has_client ? std::nullopt : witness_account(survey, owner, window);
      seen || has_client) {
    return seen;
  }
  if (const std::int64_t started = own != nullptr ? before_survey(own->began_ms, answer->report.time_ms) : 0;
      started < window.to) {
    return OwnerOutage{"was restarted", {started, interval_of(*own, answer->report).to}};
  }
  return std::nullopt;
}

// A server that only turns clients away still votes, and a start without a record proves nothing about the time before.
bool proves_absence(const Outage& outage) {
  return outage.cause != OutageCause::drained && outage.cause != OutageCause::no_connections &&
         (outage.cause != OutageCause::starting || outage.down_since_ms != 0);
}

// The voters whose record begins at one moment, and by how much the number of voters in an outage changes then.
struct VoterStep {
  std::vector<NodeId> recorded;
  std::ptrdiff_t out = 0;
};

void add_steps(const MemberAnswer& voter, std::map<std::int64_t, VoterStep>& steps) {
  const auto first = std::ranges::find(voter.report.outages, voter.server, &Outage::server);
  if (first == voter.report.outages.end()) {
    return;
  }
  const Interval oldest = interval_of(*first, voter.report);
  std::int64_t covered = proves_absence(*first) ? oldest.from : oldest.to;
  steps[covered].recorded.push_back(voter.server);
  for (const Interval& own : own_outages(voter, proves_absence)) {
    // The beginning of an outage is dated back, so it may overlap the previous one.
    if (const std::int64_t from = std::max(own.from, covered); from < own.to) {
      ++steps[from].out;
      --steps[own.to].out;
      covered = own.to;
    }
  }
}

ClusterOutage describe_outage(const Survey& survey, const Interval& time) {
  ClusterOutage outage{.began_ms = survey.time_ms - std::min(survey.time_ms, static_cast<std::uint64_t>(-time.from)),
                       .length_ms = static_cast<std::uint64_t>(time.to - time.from),
                       .is_over = time.to < 0,
                       .reason = describe_common(survey, time, "cannot be asked now")};
  for (const MemberAnswer& answer : survey.members) {
    if (!answer.report.member) {
      continue;
    }
    const auto is_during = [&](const LeaderChange& change) {
      const std::int64_t then = before_survey(change.time_ms, answer.report.time_ms);
      return time.overlaps({then - notice_ms, then});
    };
    for (const LeaderChange& change : answer.report.member->changes) {
      if (change.cause == LeaderCause::startup && is_during(change)) {
        outage.first_term = outage.first_term == Term{} ? change.term : std::min(outage.first_term, change.term);
      }
    }
  }
  return outage;
}

}  // namespace

std::vector<ClusterOutage> cluster_outages(const Survey& survey) {
  std::map<std::int64_t, VoterStep> steps;
  const QuorumSystem quorums = survey.quorums();
  for (const MemberAnswer& answer : survey.members) {
    if (answer.is_voter) {
      add_steps(answer, steps);
    }
  }
  std::vector<ClusterOutage> outages;
  VoterStep sum;
  std::int64_t began = 0;
  bool was_out = false;
  for (const auto& [time, step] : steps) {
    sum.recorded.insert(sum.recorded.end(), step.recorded.begin(), step.recorded.end());
    sum.out += step.out;
    const bool is_out = sum.out == std::ssize(sum.recorded) && quorums.meets_every_quorum(sum.recorded);
    if (was_out && !is_out) {
      // A shorter gap is an ordinary election, which the leader changes show.
      if (ClusterOutage outage = describe_outage(survey, {began, time});
          time - began >= notice_ms || outage.first_term != Term{}) {
        outages.push_back(std::move(outage));
      }
    }
    began = was_out ? began : time;
    was_out = is_out;
  }
  std::ranges::reverse(outages);
  return outages;
}

std::int64_t age_ms_of(const Survey& survey, const EndReport& end) {
  std::optional<std::int64_t> earliest;
  for (const MemberAnswer& answer : survey.members) {
    const auto own = std::ranges::find(answer.report.ends, end.zxid, &EndReport::zxid);
    if (own != answer.report.ends.end() && own->seen_ms != 0) {
      earliest = std::min(earliest.value_or(0), before_survey(own->seen_ms, answer.report.time_ms));
    }
  }
  return -earliest.value_or(before_survey(end.time_ms, survey.time_ms));
}

std::optional<ServerFault> fault_behind(const Survey& survey, const EndReport& end, const ClientReport* client) {
  if (end.cause != SessionCause::expired || end.owner == NodeId{}) {  // A recovery has cleared the owner.
    return std::nullopt;
  }
  const Suspicion suspicion = suspicion_of(survey, end, client);
  const std::string timeout = duration_text(end.timeout_ms);
  const std::optional<Interval> proven = common_outage(survey, suspicion.window, /*needs_quorum=*/true);
  const std::optional<Interval> common =
      proven ? proven : common_outage(survey, suspicion.window, /*needs_quorum=*/false);
  const std::optional<OwnerOutage> owner = outage_of_owner(survey, end.owner, suspicion, client != nullptr);
  // A cluster-wide outage is not the cause if it ended before the session's server failed. Nor is it if it was short
  // and that server stayed down longer, because then it was only the election after the failure.
  const bool is_beside_the_point = common && owner &&
                                   (common->to < owner->time.from || (common->to - common->from < expiry_delay_ms_min &&
                                                                      owner->time.to > common->to + notice_ms));
  const bool is_suspect = common && common->from <= suspicion.client_left && !is_beside_the_point;
  if (const std::string doubt = is_suspect && !proven ? describe_unproven(survey, *common) : ""; !doubt.empty()) {
    return ServerFault{.kind = "no_quorum",
                       .reason = fmt::format("{} The client was not heard within its timeout of {}.", doubt, timeout)};
  }
  if (is_suspect && proven) {
    return ServerFault{.kind = "no_quorum",
                       .reason = fmt::format(
                           "{} Its client could not be served then, and did not return within its timeout of {} "
                           "afterwards. Many clients give up a session in an outage that is longer than its timeout.",
                           describe_common(survey, *proven, "is still down or cut off"), timeout)};
  }
  if (!owner) {
    return std::nullopt;
  }
  const bool is_alone = survey.members.size() == 1 && survey.members.front().server == end.owner;
  return ServerFault{
      .kind = "server",
      .reason = fmt::format(
          "Server {}, to which its client was connected, {}. The client did not reach {} within its timeout of {}.{}",
          raw(end.owner), owner->words, is_alone ? "it again" : "another server", timeout,
          is_alone ? "" : " Check that its connect string names all servers.")};
}

std::string present_outage(const Survey& survey) {
  const std::optional<Interval> common = common_outage(survey, {.from = 0, .to = 0}, /*needs_quorum=*/false);
  if (!common) {
    return {};
  }
  return fmt::format("No member that server {} can reach has been able to serve clients {}.", raw(survey.self),
                     common->from == long_ago ? "since it started" : "for " + common->length());
}

}  // namespace quorate::admin
