#include "replicated_log/host/common/succession.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>

#include "replicated_log/host/common/split_risk.hpp"

namespace quorate::host {

namespace {

using Stance = paxos::LossNote::Stance;

// A member waits this many election timeouts before it leaves, so that servers that have just connected can still
// repair the cluster without data loss.
constexpr std::int64_t ready_timeouts = 3;
constexpr std::int64_t heard_us_max = 3'500'000;  // A peer's message is forgotten after three one-second ticks.
constexpr std::int64_t fresh_us_max = 1'500'000;

raft::LogId last_in(const paxos::LossNote& note) {
  return {.term = note.last_term, .index = note.last_index};
}

}  // namespace

void Succession::hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now) {
  if (const auto* note = std::get_if<paxos::LossNote>(&message.content); note != nullptr && note->cluster == cluster_) {
    notes_[from] = {.content = *note, .at = now};
  } else if (const auto* answer = std::get_if<paxos::Answer>(&message.content)) {
    answers_[from] = {.content = *answer, .at = now};
  }
}

void Succession::forget_old(MonoTime now) {
  const auto is_old = [now](const auto& each) { return elapsed_us(each.second.at, now) > heard_us_max; };
  std::erase_if(notes_, is_old);
  std::erase_if(answers_, is_old);
}

NodeId Succession::find_stance(Stance stance) const {
  const auto found = std::ranges::find(notes_, stance, [](const auto& each) { return each.second.content.stance; });
  return found == notes_.end() ? NodeId{} : found->first;
}

NodeId Succession::find_led_member() const {
  for (const auto& [id, heard] : answers_) {
    if (heard.content.is_led && heard.content.cluster && heard.content.cluster->id == cluster_) {
      return id;
    }
  }
  return NodeId{};
}

NodeId Succession::find_founder(const View& view) const {
  for (const auto& [id, heard] : answers_) {
    const std::optional<paxos::Cluster>& cluster = heard.content.cluster;
    if (cluster && !cluster->founders.empty() && paxos::is_successor(cluster->id, cluster_)) {
      return cluster->founders.front().seat.id;
    }
  }
  // Follow only a server that has all our entries. The operator has not agreed to lose entries that a running member
  // still has.
  for (const auto& [id, heard] : notes_) {
    if (heard.content.stance == Stance::has_left && view.last <= last_in(heard.content) && !view.split_risk) {
      return id;
    }
  }
  return NodeId{};
}

// Returns the voters that the new cluster cannot count on. It can count on a voter that has sent a LossNote, and on one
// that belongs to no cluster, as after a lost disk. An unmounted volume looks the same as a lost disk, so `quorate
// repair` asks the operator to rule that out.
std::vector<NodeId> Succession::missing_voters(const View& view) const {
  std::vector<NodeId> missing;
  for (const NodeId id : view.voters) {
    const auto answer = answers_.find(id);
    if (id != self_ && (answer == answers_.end() || (answer->second.content.cluster && !notes_.contains(id)))) {
      missing.push_back(id);
    }
  }
  return missing;
}

std::string Succession::find_obstacle(const View& view) const {
  if (const auto risk = view.split_risk ? view.split_risk : objection_of(find_stance(Stance::objects))) {
    return "waiting for a rescue, because going on could leave two clusters: " + *risk;
  }
  if (const NodeId led = find_led_member(); led != NodeId{}) {
    return fmt::format("waiting for the leader that server {} follows", raw(led));
  }
  for (const auto& [id, heard] : notes_) {
    if (last_in(heard.content) > view.last) {
      return fmt::format("waiting for the entries of server {}, which has a longer log", raw(id));
    }
    // That server has left with a shorter log. If we left too, the two different logs would block the new cluster's
    // election.
    if (heard.content.stance == Stance::has_left) {
      return fmt::format(
          "waiting for the operator to set aside the data of server {}, which has accepted the loss with fewer "
          "entries. Run quorate doctor",
          raw(id));
    }
  }
  const QuorumSystem listed{.voters = view.voters, .groups = view.groups};
  if (const std::vector<NodeId> missing = missing_voters(view); listed.meets_every_quorum(missing)) {
    return fmt::format(
        "waiting for a {} of the listed voters to go on after the accepted loss. Start {} "
        "with all volumes mounted. Run quorate doctor",
        view.groups.empty() ? "majority" : "quorum", servers_named(missing));
  }
  return {};
}

Succession::Step Succession::tick(const View& view, MonoTime now) {
  forget_old(now);
  if (view.is_led) {
    leaderless_since_.reset();
    ready_since_.reset();
    return {};
  }
  leaderless_since_ = leaderless_since_.value_or(now);
  if (const NodeId founder = find_founder(view); founder != NodeId{} && find_led_member() == NodeId{}) {
    return {.follows = founder};
  }
  const bool is_voter = std::ranges::binary_search(view.voters, self_);
  Step step{.objector = find_stance(Stance::objects)};
  // Send a LossNote only after a whole election timeout without a leader, so that ordinary elections cause no notes. A
  // member with a damaged log sends it at once.
  if (view.is_incomplete || elapsed_us(*leaderless_since_, now) >= election_us_) {
    step.note = paxos::LossNote{.cluster = cluster_, .last_term = view.last.term, .last_index = view.last.index};
    if (view.split_risk) {
      step.note->stance = Stance::objects;
    } else if (view.is_accepted && !is_voter) {
      step.note->stance = Stance::accepts;
    }
  }
  std::string obstacle = find_obstacle(view);
  const bool is_accepted = view.is_accepted || find_stance(Stance::accepts) != NodeId{};
  if (std::exchange(ready_with_, view.last) != view.last || !is_accepted || view.is_fetching || !obstacle.empty()) {
    ready_since_.reset();
  } else if (!ready_since_) {
    ready_since_ = now;
  }
  if (view.is_incomplete && is_accepted) {
    // A server that has just stopped must not count towards the majority. So wait until every stale answer has been
    // renewed or has expired.
    const bool are_answers_fresh = std::ranges::all_of(
        answers_, [now](const auto& each) { return elapsed_us(each.second.at, now) <= fresh_us_max; });
    step.founds = is_voter && are_answers_fresh && ready_since_ &&
                  elapsed_us(*ready_since_, now) >= ready_timeouts * election_us_;
    step.wait = obstacle.empty() ? "about to go on after the accepted loss" : std::move(obstacle);
  } else if (const NodeId left = find_stance(Stance::has_left); left != NodeId{}) {
    step.wait = fmt::format(
        "not following server {0}, which has accepted a loss and knows less than this server. Restart all members. If "
        "they elect no leader, quorate doctor may advise to set aside the data of server {0}, and to rescue this one",
        raw(left));
  }
  return step;
}

}  // namespace quorate::host
