#include "replicated_log/node/members/change_driver.hpp"

#include <algorithm>
#include <ranges>

#include "support/base/ensure.hpp"
#include "support/base/text.hpp"

namespace quorate::node {

namespace {

bool lists_id(const std::vector<std::uint64_t>& ids, NodeId id) {
  return std::ranges::find(ids, raw(id)) != ids.end();
}

std::string peer_address_text(const formats::ServerLine& line) {
  return host_and_port(line.addresses.front().host, line.addresses.front().quorum_port);
}

// Whether both lines have the same peer address. A wildcard never matches, because it does not identify a machine.
bool take_one_place(const formats::ServerLine& one, const formats::ServerLine& other, AddressMatcher& matcher) {
  const auto is_any = [](const std::string& address) { return formats::is_wildcard(address); };
  return !is_any(one.addresses.front().host) && matcher.is_same(one, other) &&
         std::ranges::none_of(matcher.addresses_of(one), is_any);
}

}  // namespace

void ChangeDriver::on_requested(const ServerList& servers, std::vector<std::uint64_t> leaving, bool is_whole) {
  leaving_ = std::move(leaving);
  if (is_whole) {
    for (const raft::Member& member : state_.configuration().members) {
      if (is_extended(member.id) && !has_line(servers, raw(member.id))) {
        leaving_.push_back(raw(member.id));
      }
    }
    // A server that is being replaced after a disk loss is missing from the member list that clients read. So a request
    // that omits it is not taken as a removal.
    std::erase_if(leaving_, [this](std::uint64_t id) { return departed_.contains(node_id(id)); });
  }
  std::erase_if(refused_joiners_,
                [&](NodeId id) { return is_whole || has_line(servers, raw(id)) || lists_id(leaving_, id); });
}

void ChangeDriver::on_refused() {
  const ServerList visible = servers_of(state_.configuration());
  for (const formats::ServerLine& line : parse_servers(state_.ended_change()->change.servers)) {
    if (!has_line(visible, line.id) && !departed_.contains(node_id(line.id))) {
      refused_joiners_.insert(node_id(line.id));
    }
  }
}

void ChangeDriver::on_configuration() {
  const AppliedState::EndedChange* const ended = state_.ended_change();
  const std::optional<formats::PendingChange> change = ended != nullptr ? ended->change : state_.pending_change();
  for (const raft::Member& member : state_.former_configuration().members) {
    if (raft::find_member(state_.configuration(), member.id) == nullptr &&
        (!change || has_line(parse_servers(change->servers), raw(member.id)))) {
      departed_.insert_or_assign(member.id, member.address);  // No client asked for its removal.
    }
  }
  forget_returned();
  // A removed directory's request to join is dropped now, because the tombstone that bars the directory may be pruned
  // later.
  std::erase_if(candidates_, [this](const auto& each) {
    return std::ranges::binary_search(state_.configuration().removed,
                                      raft::RemovedMember{each.first, each.second.high, each.second.low});
  });
  if (ended != nullptr && ended->is_done) {
    std::erase_if(departed_, [this](const auto& each) { return lists_id(leaving_, each.first); });
  }
}

void ChangeDriver::on_installed() {
  forget_returned();
  leaving_.clear();
  candidates_.clear();  // The snapshot may hide a removal. A server that still waits asks again.
}

void ChangeDriver::tick_as_leader(MonoTime now) {
  const std::vector<raft::Member>& members = core_.configuration().members;
  if (state_.pending_change()) {
    drive_change(*state_.pending_change(), now);
  } else if (raw(core_.configuration_id().index) == 0 && !members.front().address.empty() && core_.takes_changes()) {
    // Write the bootstrap configuration to the log. Only the initial members know it, and other servers and clients can
    // learn it only from a log entry. After --found, the initial members may be too few for the groups.
    const bool has_quorum = raft::can_decide({.members = members, .groups = initial_groups_});
    ensure(core_.change_members(members, true, has_quorum ? initial_groups_ : QuorumGroups()).has_value(),
           "the configuration in force can be proposed again");
  }
}

void ChangeDriver::set_candidate(NodeId server, raft::Incarnation incarnation) {
  ensure(is_server(server), "a link knows its peer's id (R-801)");
  candidates_[server] = incarnation;
}

// Removes from `departed_` the servers that have regained their old role. Rejoining as a learner is not enough, because
// `departed_` is the only record of that role.
void ChangeDriver::forget_returned() {
  const ServerList visible = servers_of(state_.configuration());
  std::erase_if(departed_, [&visible](const auto& each) { return has_line(visible, raw(each.first)); });
}

// A new leader starts the change from the beginning, and Raft skips the steps that are already done.
void ChangeDriver::drive_change(const formats::PendingChange& change, MonoTime now) {
  if (attempt_.term != core_.term() || attempt_.asked != change.asked) {
    attempt_ = Attempt{.term = core_.term(), .asked = change.asked, .since = now};
  }
  // Wait until the newest configuration is applied, because it may complete the change. Also wait until Raft accepts
  // changes, so that a refusal below is permanent and not worth a retry.
  if (attempt_.is_begun || !core_.takes_changes() || core_.configuration_id() != state_.configuration_entry()) {
    return;
  }
  AddressMatcher matcher(lookup_);
  const std::optional<std::vector<raft::Member>> target = target_members(change, matcher);
  std::string reason = find_shared_address(change, matcher);
  if (matcher.is_waiting()) {
    return;
  }
  if (reason.empty() && !target) {
    reason = explain_absence(matcher);  // Called before the timeout, so that its host lookups have time to finish.
    if (elapsed_us(attempt_.since, now) <= core_.config().timing.catch_up_us) {
      return;
    }
  }
  attempt_.is_begun = true;
  if (!reason.empty()) {
    refuse(std::move(reason));
  } else if (const Result<QuorumGroups> groups = parse_groups(change.servers); !groups) {
    refuse(groups.error().message);
  } else if (const Result<void> begun = core_.change_members(*target, false, *groups); !begun) {
    refuse(begun.error().message);
  }
}

// Returns the reason for a refusal if two servers would share an address, or else an empty string. The application has
// compared the addresses only as text, because resolving names is not deterministic.
std::string ChangeDriver::find_shared_address(const formats::PendingChange& change, AddressMatcher& matcher) const {
  const ServerList lines = parse_servers(change.servers);
  const ServerList before = servers_of(core_.configuration());
  for (const formats::ServerLine& line : lines) {
    const formats::ServerLine* const known = find_line(before, node_id(line.id));
    if (known != nullptr && peer_address_text(*known) == peer_address_text(line)) {
      continue;
    }
    for (const formats::ServerLine& other : lines) {
      if (other.addresses.front().host != line.addresses.front().host && take_one_place(line, other, matcher)) {
        return "the address " + peer_address_text(line) + " of server " + std::to_string(line.id) +
               " is the same as the address " + peer_address_text(other) + " of server " + std::to_string(other.id);
      }
    }
  }
  return {};
}

// Explains why the new voters that target_members() waits for are missing.
std::string ChangeDriver::explain_absence(const AddressMatcher& matcher) const {
  std::string reasons;
  for (const formats::ServerLine& line : wanted_members()) {
    if (line.observer) {
      continue;
    }
    std::string reason = "server " + std::to_string(line.id) + " has not connected";
    if (std::ranges::count(core_.configuration().removed, node_id(line.id), &raft::RemovedMember::id) > 0) {
      reason +=
          " with an empty data directory. It was removed, and sets its old data aside by itself only if it is "
          "running at the requested address, " +
          peer_address_text(line);
    } else {
      reason += ": start it with a configuration that lists a current member";
    }
    append_item(reasons, matcher.is_unresolvable(line) ? reason + " (its host name cannot be resolved)" : reason, "; ");
  }
  return reasons.empty() ? "a joining server has not connected" : reasons;
}

// If the change failed because the leadership was lost, propose no refusal. The next leader restarts the
// change.
void ChangeDriver::on_change_ended(const raft::ChangeOutcome& outcome) {
  const bool is_own = attempt_.is_begun && attempt_.term == core_.term() && core_.role() == raft::Role::leader;
  if (!outcome.done && is_own && state_.pending_change()) {
    refuse(std::string(outcome.reason));
  }
}

void ChangeDriver::refuse(std::string reason) {
  refusal_ = std::move(reason);
  std::string request;
  formats::encode_change_refusal(request, {.decided = core_.term(), .asked = state_.pending_change()->asked});
  forwarder_.enqueue(Caller{}, formats::refuse_change_kind, request);
}

// Returns nothing while a new voter has not connected, because its incarnation is unknown until then. An
// observer may start later.
std::optional<std::vector<raft::Member>> ChangeDriver::target_members(const formats::PendingChange& change,
                                                                      AddressMatcher& matcher) const {
  const raft::Configuration& current = core_.configuration();
  std::vector<raft::Member> target;
  for (const formats::ServerLine& line : parse_servers(change.servers)) {
    raft::Member member{.id = node_id(line.id), .address = formats::canonical_value(line)};
    member.role = line.observer ? raft::MemberRole::learner : raft::MemberRole::voter;
    const raft::Member* known = raft::find_member(current, member.id);
    const raft::Incarnation* candidate = find_candidate(member.id);
    if (known != nullptr && (!raft::is_awaited(*known) || candidate == nullptr)) {
      member.incarnation_high = known->incarnation_high;
      member.incarnation_low = known->incarnation_low;
    } else if (candidate != nullptr) {
      member.incarnation_high = candidate->high;
      member.incarnation_low = candidate->low;
    }
    if (member.role == raft::MemberRole::voter && member.incarnation_high == 0 && member.incarnation_low == 0) {
      return std::nullopt;
    }
    target.push_back(std::move(member));
  }
  // A learner that was never promoted is hidden from clients. It keeps catching up, unless the request removes it or
  // gives its address to another server. Of two such learners with one address, the higher id stays.
  const ServerList visible = servers_of(current);
  for (const raft::Member& member : current.members | std::views::reverse) {
    const bool is_hidden = member.role == raft::MemberRole::learner && !has_line(visible, raw(member.id));
    const auto replaces_it = [&](const raft::Member& other) {
      const auto line = parse_line(member.id, member.address);
      const auto other_line = parse_line(other.id, other.address);
      return other.id == member.id || other.address == member.address ||
             (line && other_line && take_one_place(*line, *other_line, matcher));
    };
    if (is_hidden && std::ranges::none_of(target, replaces_it) && !lists_id(leaving_, member.id)) {
      target.push_back(member);
    }
  }
  return target;
}

// A removed server cannot rejoin with its old data directory, so it is no candidate.
const raft::Incarnation* ChangeDriver::find_candidate(NodeId id) const {
  const auto found = candidates_.find(id);
  if (found == candidates_.end()) {
    return nullptr;
  }
  const std::vector<raft::RemovedMember>& removed = core_.configuration().removed;
  const raft::RemovedMember same{
      .id = id, .incarnation_high = found->second.high, .incarnation_low = found->second.low};
  return std::ranges::find(removed, same) == removed.end() ? &found->second : nullptr;
}

std::vector<formats::ServerLine> ChangeDriver::wanted_members() const {
  const auto is_missing = [this](const formats::ServerLine& line) {
    const raft::Member* known = raft::find_member(core_.configuration(), node_id(line.id));
    return (known == nullptr || raft::is_awaited(*known)) && find_candidate(node_id(line.id)) == nullptr;
  };
  std::vector<formats::ServerLine> wanted;
  std::ranges::copy_if(servers_of(core_.configuration()), std::back_inserter(wanted), is_missing);
  if (state_.pending_change()) {
    std::ranges::copy_if(parse_servers(state_.pending_change()->servers), std::back_inserter(wanted), is_missing);
  }
  return wanted;
}

}  // namespace quorate::node
