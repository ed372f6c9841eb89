#include "replicated_log/node/members/listings.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"

namespace quorate::node {

namespace {

// Gives a member the other role, both in Raft and in its logged line.
void set_observer(raft::Member& member, formats::ServerLine line, bool is_observer) {
  line.observer = is_observer;
  member.role = is_observer ? raft::MemberRole::learner : raft::MemberRole::voter;
  member.address = formats::canonical_value(line);
}

}  // namespace

std::vector<NodeId> listed_ids(std::span<const formats::ServerLine> lines) {
  return vector_of(lines, [](const formats::ServerLine& line) { return node_id(line.id); });
}

formats::ListedServers report_of_lines(std::span<const formats::ServerLine> lines, const QuorumGroups& groups) {
  std::vector<NodeId> observers;
  for (const formats::ServerLine& line : lines) {
    if (line.observer) {
      observers.push_back(node_id(line.id));
    }
  }
  return {.ids = listed_ids(lines), .observers = std::move(observers), .groups = groups};
}

std::vector<formats::ServerLine> reloaded_lines(std::span<const formats::ServerLine> before,
                                                std::span<const formats::ServerLine> file) {
  std::vector<formats::ServerLine> lines;
  lines.reserve(file.size());
  for (const formats::ServerLine& line : file) {
    const formats::ServerLine* const kept = find_line(before, node_id(line.id));
    lines.push_back(kept != nullptr ? *kept : line);
  }
  return lines;
}

void Listings::observe(const raft::Configuration& current, const std::function<MemberReport(NodeId)>& report_of,
                       MonoTime now) {
  const formats::ListedServers own = report_of_lines(own_, own_groups_);
  const std::map<NodeId, MonoTime> before = std::exchange(unlinked_since_, {});
  listed_.clear();
  disputed_.clear();
  caught_up_.clear();
  are_groups_disputed_ = false;
  bool is_anyone_unknown = false;
  std::vector<NodeId> reporting;
  ReachableFiles files;
  for (const raft::Member& member : current.members) {
    const MemberReport report = member.id == self_
                                    ? MemberReport{.is_linked = true, .has_acknowledged = true, .listed = &own}
                                    : report_of(member.id);
    if (report.is_linked) {
      files[member.id] = report.listed;
    }
    if (!report.is_linked) {
      const auto known = before.find(member.id);
      const MonoTime since = known == before.end() ? now : known->second;
      unlinked_since_[member.id] = since;
      // Wait before ignoring a disconnected member, because it may be restarting with a file that lists more servers.
      is_anyone_unknown = is_anyone_unknown || now < after_ms(since, unreachable_after_ms);
    } else if (report.listed == nullptr) {
      is_anyone_unknown = true;
    } else {
      if (member.role == raft::MemberRole::learner && std::ranges::binary_search(report.listed->observers, member.id)) {
        note_observers_file(current, member.id, *report.listed);
      } else {
        note_voters_file(*report.listed);
      }
      if (report.has_caught_up) {
        caught_up_.insert(member.id);
      }
      if (report.has_acknowledged) {
        reporting.push_back(member.id);
      }
    }
  }
  is_complete_ = !is_anyone_unknown && raft::incoming_quorums(current).is_quorum(reporting);
  note_demotion(current, files, now);
}

void Listings::note_demotion(const raft::Configuration& current, const ReachableFiles& files, MonoTime now) {
  demotion_ = find_demotion(current, files);
  if (!demotion_) {
    dropped_since_.reset();
    return;
  }
  dropped_since_ = dropped_since_.value_or(now);
  const auto may_be_restarting = [&](NodeId id) {
    const auto since = unlinked_since_.find(id);
    return since != unlinked_since_.end() && now < after_ms(since->second, kept_voter_restart_ms);
  };
  // The running voters stay until their successors can take over, so that the cluster never rests on too few voters.
  const bool is_successor_behind =
      std::ranges::any_of(demotion_->promoted, [this](NodeId id) { return !caught_up_.contains(id); });
  const bool spares_running =
      is_successor_behind || (is_reloading_ && now < after_ms(*dropped_since_, leaving_voter_notice_ms));
  const auto spared =
      std::erase_if(demotion_->demoted, [&](NodeId id) { return spares_running && files.contains(id); });
  if (spared > 0) {
    demotion_->promoted.clear();
  }
  const bool is_partial_under_groups = spared > 0 && !current.groups.empty();
  if (demotion_->demoted.empty() || is_partial_under_groups ||
      std::ranges::any_of(demotion_->kept, may_be_restarting) ||
      std::ranges::any_of(demotion_->successors, may_be_restarting)) {
    demotion_.reset();
  }
}

// An observer's file has no say about the voters, as in ZooKeeper. If it had, one that the operator has forgotten would
// keep stopped voters in the quorum.
void Listings::note_observers_file(const raft::Configuration& current, NodeId observer,
                                   const formats::ListedServers& listed) {
  for (const NodeId id : listed.observers) {
    if (!raft::is_voter(current, id)) {
      listed_.insert(id);
    }
  }
  if (const formats::ServerLine* const line = find_line(own_, observer); line != nullptr && !line->observer) {
    disputed_.insert(observer);
  }
}

void Listings::note_voters_file(const formats::ListedServers& listed) {
  listed_.insert(listed.ids.begin(), listed.ids.end());
  are_groups_disputed_ = are_groups_disputed_ || listed.groups != own_groups_;
  for (const formats::ServerLine& line : own_) {
    const NodeId id = node_id(line.id);
    if (!std::ranges::binary_search(listed.ids, id) ||
        std::ranges::binary_search(listed.observers, id) != line.observer) {
      disputed_.insert(id);
    }
  }
}

void Listings::reset() {
  unlinked_since_.clear();
  listed_.clear();
  dropped_since_.reset();
  is_complete_ = false;
}

std::optional<Joiners::Step> Listings::retire(const raft::Configuration& current) const {
  if (!is_complete_ || raft::is_joint(current)) {
    return std::nullopt;
  }
  const auto urgency = [this](const raft::Member& member) {
    return std::tuple(unlinked_since_.contains(member.id), member.id != self_, member.role == raft::MemberRole::voter);
  };
  const raft::Member* chosen = nullptr;
  for (const raft::Member& member : current.members) {
    if (!listed_.contains(member.id) && (chosen == nullptr || urgency(member) >= urgency(*chosen))) {
      chosen = &member;
    }
  }
  if (chosen == nullptr) {
    return std::nullopt;
  }
  const bool is_unreachable = unlinked_since_.contains(chosen->id);
  Joiners::Step step{.target = current.members,
                     .words = "retiring server " + std::to_string(raw(chosen->id)) +
                              (is_unreachable ? ": it is unreachable and no reachable voter lists it"
                                              : ": neither that server nor a reachable voter lists it") +
                              " in its configuration file",
                     .is_warning = is_unreachable};
  std::erase(step.target, *chosen);
  return step;
}

std::optional<Listings::DemotionStep> Listings::demote_dropped(const raft::Configuration& current) const {
  if (!is_complete_ || !demotion_) {
    return std::nullopt;
  }
  Joiners::Step step{.target = current.members, .words = {}, .is_warning = true};
  std::string ids;
  std::string promoted_ids;
  for (raft::Member& member : step.target) {
    const auto line = parse_line(member.id, member.address);
    if (line && std::ranges::binary_search(demotion_->demoted, member.id)) {
      set_observer(member, *line, true);
      append_item(ids, std::to_string(raw(member.id)));
    } else if (line && std::ranges::binary_search(demotion_->promoted, member.id)) {
      set_observer(member, *line, false);
      append_item(promoted_ids, std::to_string(raw(member.id)));
    }
  }
  if (ids.empty()) {
    return std::nullopt;
  }
  step.words = "making observers of the voters that the other voters' configuration files have dropped: server " + ids;
  if (!promoted_ids.empty()) {
    step.words += "; making voters of the observers that replace them: server " + promoted_ids;
  }
  return DemotionStep{.step = std::move(step), .groups = demotion_->groups};
}

std::optional<Joiners::Step> Listings::change_role(const raft::Configuration& current) const {
  if (!is_complete_ || raft::is_joint(current)) {
    return std::nullopt;
  }
  const auto count = [](auto number) { return static_cast<std::size_t>(number); };
  const std::size_t voters = count(std::ranges::count(current.members, raft::MemberRole::voter, &raft::Member::role));
  const std::size_t wanted = count(std::ranges::count(own_, false, &formats::ServerLine::observer));
  const bool may_demote = voters > std::clamp<std::size_t>(wanted, 1, raft::voters_max - 1);
  const auto urgency = [this](const raft::Member& member) {
    return std::tuple(member.role != raft::MemberRole::voter, unlinked_since_.contains(member.id), member.id != self_);
  };
  std::optional<raft::Member> chosen;
  for (const raft::Member& member : current.members) {
    const formats::ServerLine* const line = find_line(own_, member.id);
    const auto logged = parse_line(member.id, member.address);
    if (line == nullptr || !logged || logged->observer == line->observer || disputed_.contains(member.id)) {
      continue;
    }
    const bool is_possible = line->observer ? may_demote || member.role != raft::MemberRole::voter
                                            : caught_up_.contains(member.id) && voters < raft::voters_max;
    if (is_possible && (!chosen || urgency(member) > urgency(*chosen))) {
      chosen = member;
    }
  }
  if (!chosen) {
    return std::nullopt;
  }
  const formats::ServerLine line = parse_line(chosen->id, chosen->address).value();
  Joiners::Step step{.target = current.members,
                     .words = "making server " + std::to_string(line.id) +
                              (line.observer ? " a voter" : " an observer") +
                              ", as the configuration files of all reachable voters say"};
  set_observer(*std::ranges::find(step.target, chosen->id, &raft::Member::id), line, !line.observer);
  return step;
}

std::map<NodeId, std::string> Listings::still_listed(const std::map<NodeId, std::string>& departed) const {
  std::map<NodeId, std::string> kept;
  for (const auto& [id, address] : departed) {
    if (const formats::ServerLine* line = find_line(own_, id)) {
      kept[id] = formats::canonical_value(*line);
    } else if (listed_.contains(id)) {
      kept[id] = address;
    }
  }
  return kept;
}

paxos::Seats Listings::recalled(const raft::Configuration& committed, const paxos::Seats& at_address) const {
  paxos::Seats seats;
  for (const raft::RemovedMember& gone : committed.removed) {
    const paxos::Seat seat{.id = gone.id, .incarnation = {.high = gone.incarnation_high, .low = gone.incarnation_low}};
    const bool is_free =
        raft::find_member(committed, gone.id) == nullptr || std::ranges::find(at_address, seat) != at_address.end();
    if (is_free && find_line(own_, gone.id) != nullptr) {
      seats.push_back(seat);
    }
  }
  return seats;
}

}  // namespace quorate::node
