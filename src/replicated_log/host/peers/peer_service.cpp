#include "replicated_log/host/peers/peer_service.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <memory>
#include <utility>
#include <variant>

#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/host/common/report_exchange.hpp"
#include "replicated_log/host/common/split_risk.hpp"
#include "replicated_log/host/peers/host_cache.hpp"
#include "replicated_log/node/members/relocation.hpp"
#include "replicated_log/node/members/wildcard_lines.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "support/base/text.hpp"

namespace quorate::host {

namespace {

constexpr std::int64_t hurried_tick_ms = 5;
constexpr std::int64_t difference_patience_ms = 30'000;
// Before a server leaves the cluster, it fails its readiness probe for this long but keeps serving. That gives load
// balancers time to stop routing to it.
constexpr std::int64_t unready_before_leaving_ms = 10'000;

// A leader replies to its own clients before it sends the new commit index to the followers, but only if at most this
// many entries remain to be applied. With more, the followers' clients would lose more time than the leader's gain.
constexpr std::uint64_t replies_first_entries_max = 64;

bool is_commit_notice(const formats::PeerEnvelope& envelope) {
  const auto* message = std::get_if<raft::Message>(&envelope.message);
  const auto* append = message != nullptr ? std::get_if<raft::AppendRequest>(message) : nullptr;
  return append != nullptr && append->sequence == 0;
}

std::string describe_holder(NodeId holder, const raft::Configuration& configuration) {
  if (raft::is_voter(configuration, holder)) {
    return fmt::format(
        "no leader can be elected, because only server {} has the newest writes, and it has no weight. Run quorate "
        "doctor",
        raw(holder));
  }
  return fmt::format(
      "no leader can be elected, because only server {0} has the newest writes, and it is an observer. The voters that "
      "run lack committed writes, so their disks may have gone back in time. Do not restart them while server "
      "{0} is down, because they would then go on without those writes. Start any other voter, and run quorate doctor",
      raw(holder));
}

// Members of the library have no doctor.
std::string describe_silent_holder(NodeId holder, bool has_doctor) {
  return fmt::format(
      "no leader can be elected, because server {0} has reported committed writes, and no server that answers now has "
      "them. Start server {0} and any other voter. A restart of this server makes it forget those writes, so {1}",
      raw(holder), has_doctor ? "run quorate doctor instead" : "restart the voters only if that data is lost for good");
}

paxos::FoundingState member_of(const paxos::Cluster& cluster) {
  paxos::FoundingState state;
  state.cluster = cluster;
  return state;
}

node::MembershipSettings membership_settings(const PeerOptions& options, const storage::DataDirectory& directory,
                                             Transport& transport) {
  const auto lookup = [&transport, cache = std::make_shared<HostCache>(transport)](const std::string& host) {
    return cache->addresses_of(host, transport.now());
  };
  return {.self = {.id = options.node, .incarnation = identity_of(directory.identity()).incarnation},
          .listed = options.cluster.servers,
          .election_ms = options.cluster.election_ms,
          .supported_level = options.supported_level,
          .reconfig_enabled = options.reconfig_enabled,
          .reconfig_moves = options.cluster.reconfig_moves,
          .allows_single_voter = options.cluster.allows_single_voter,
          .reloads_lines = options.cluster.watcher != nullptr,
          .is_copy = directory.is_copy(),
          .lookup = lookup,
          .groups = options.cluster.groups};
}

}  // namespace

PeerService::PeerService(PeerOptions options, StorageService& storage, const paxos::Cluster& cluster,
                         Transport& transport, node::Node& node, MemberObserver& observer)
    : options_(std::move(options)),
      node_(node),
      observer_(observer),
      loss_(storage.loss()),
      self_(identity_of(storage.directory().identity())),
      listed_(options_.cluster.servers),
      port_(
          PeerPortConfig{.self = self_,
                         .feature_level = node.state().feature_level(),
                         .supported_level = options_.supported_level,
                         .pinned_level = node.levels().pin(),
                         .election_ms = options_.cluster.election_ms,
                         .origin = {.address = node::listed_address(options_.cluster.servers, options_.node),
                                    .last_index = node.core().log().last().index,
                                    .is_bound = !options_.cluster.listens_everywhere,
                                    .is_copy = storage.directory().is_copy(),
                                    .birth = storage.directory().disk().birth_of(storage.directory().identity_path())},
                         .incumbent_of = [this](NodeId id) { return membership_.incumbent_of(id); },
                         .listed = options_.reconfig_enabled ? formats::ListedServers()
                                                             : node::report_of_lines(options_.cluster.servers, groups_),
                         .line_of = [this](NodeId id) { return node::line_to_report(listed_, id); },
                         .hosts_of = [this](NodeId id) { return membership_.hosts_of(id); },
                         .needs_guest = [this](NodeId id) { return !is_led(turn_) || node_.core().leader() == id; },
                         .logger = options_.logger},
          transport),
      founding_(options_, storage.directory(), member_of(cluster)),
      membership_(membership_settings(options_, storage.directory(), transport),
                  storage::founders_configuration(cluster), node, links_),
      pace_(options_.cluster.heartbeat_ms) {
  loss_.set_listed(listed_, groups_);
}

void PeerService::receive(MonoTime now) {
  turn_ = now;
  if (std::optional<node::PeerList> list = membership_.follow_log()) {
    set_peers(*std::move(list), now);
  }
  if (node_.core().leader() != NodeId{}) {
    port_.note_leader();
  }
  port_.read(now);
  port_.tick(now);
  manage_members(now);
  if (port_.is_superseded()) {
    node_.gate().note_superseded();
  }
  if (!has_served_) {
    yield_to_replacement(now);
  }
  const bool has_work = port_.has_work();
  if (has_work) {
    take_link_events(now);
  }
  if (std::optional<std::string> reason = node_.gate().tick(now, node_.is_serving())) {
    node_.halt_for_other_history(*std::move(reason));
  }
  if (has_work) {
    take_messages(now);
  }
  const auto answer_of = [this](NodeId id) { return node_.gate().answer_of(id); };
  if (!first_election_.is_over() && first_election_.is_due(now, answer_of, listed_)) {
    node_.mutable_core().campaign_early();
    next_round_ = now;  // The winner raises the feature level at once, so it must know which members are connected.
  }
}

// A replacement takes several changes of the members, so the next round follows as soon as one is committed.
void PeerService::manage_members(MonoTime now) {
  const raft::StoredConfiguration& committed = node_.core().configuration_at(node_.core().commit_index());
  if (std::exchange(managed_, committed.id) == committed.id && now < next_round_) {
    return;
  }
  next_round_ = after_ms(now, node::MembershipManager::round_ms);
  founding_.follow(committed.configuration);
  describe_links();
  observer_.before_round();
  node::MembershipManager::Round round = membership_.manage(now);
  observer_.after_round(round);
  port_.set_wanted(std::move(round.recalled));
  write_log_lines();
}

void PeerService::take_messages(MonoTime now) {
  port_.take_messages(messages_);
  for (PeerPort::Received& received : messages_) {
    node_.gate().note_sender(received.from, received.process, received.is_guest);
    const bool is_standing = std::holds_alternative<formats::Standing>(received.message);
    deliver(received.from, received.message);
    if (is_standing) {
      for (formats::PeerMessage& held : node_.gate().take_held(received.from)) {
        deliver(received.from, held);
      }
    }
  }
  messages_.clear();
  take_founding(now);
}

// A server that has just started helps to elect no leader beside the cluster that has replaced its own. It
// still follows a leader, so this never stops a cluster that serves.
void PeerService::yield_to_replacement(MonoTime now) {
  has_served_ = node_.is_serving();
  NodeId found{};
  for (const raft::Member& member : node_.core().configuration().members) {
    found = port_.is_replacement(member.id) ? member.id : found;
  }
  for (const formats::ServerLine& line : listed_) {
    found = port_.is_replacement(node_id(line.id)) ? node_id(line.id) : found;
  }
  const bool must_wait = found != NodeId{} && !has_served_;
  node_.gate().set_replaced(must_wait);
  if (must_wait && now >= warn_of_replacement_) {
    warn_of_replacement_ = after_ms(now, difference_patience_ms);
    warn_of_wait(fmt::format(
        "this server does not vote, because its cluster was replaced: server {0} belongs to a cluster that was "
        "restored or rescued from it. {1}. If that cluster is gone for good, restart this server",
        raw(found),
        options_.cluster.report_exchange ? "Run quorate doctor"
                                         : "To join that cluster, start this server with an empty directory"));
  }
}

void PeerService::deliver(NodeId from, formats::PeerMessage& message) {
  if (!node_.gate().admits(from, message)) {
    return;
  }
  observer_.before_message(from, message, turn_);
  pace_.received(message, turn_);
  if (const auto* const for_core = std::get_if<raft::Message>(&message);
      for_core != nullptr && std::holds_alternative<raft::VoteRequest>(*for_core)) {
    first_election_.note_rival(std::get<raft::VoteRequest>(*for_core));
  }
  const Result<void> taken = node_.step(from, std::move(message));
  observer_.after_message(taken);
  if (!taken) {
    port_.reject(from, taken.error().message);
  }
}

void PeerService::take_link_events(MonoTime now) {
  port_.take_events(events_);
  for (const LinkEvent& event : events_) {
    observer_.before_link_event(event);
    membership_.note_progress();
    if (event.change != LinkChange::connected) {
      node_.gate().disconnected(event.peer);
    }
    if (port_.is_connected(event.peer)) {
      node_.gate().connected(event.peer);
    }
    switch (event.change) {
      case LinkChange::connected:
        node_.levels().set_member_level(event.peer, port_.feature_level_of(event.peer),
                                        port_.pinned_level_of(event.peer));
        node_.connected(event.peer);
        break;
      case LinkChange::lost:
      case LinkChange::undelivered:
        node_.mutable_core().unreachable(event.peer, event.change == LinkChange::undelivered);
        break;
      case LinkChange::gone:
        node_.mutable_core().process_is_gone(event.peer);
        ended_processes_.insert(event.peer);
        hurries_until_ = after_ms(now, options_.cluster.election_ms);
        break;
    }
  }
}

void PeerService::send(const std::vector<formats::PeerEnvelope>& messages) {
  for (const formats::PeerEnvelope& envelope : messages) {
    port_.send(envelope.to, envelope.message);
    pace_.sent(envelope.message, turn_);
  }
  const raft::Core& core = node_.core();
  const std::uint64_t to_apply = raw(core.commit_index()) - raw(core.applied_index());
  if (to_apply == 0 || to_apply > replies_first_entries_max || node_.writes().unapplied() == 0 ||
      !std::ranges::all_of(messages, is_commit_notice)) {
    port_.flush();
  }
}

bool PeerService::send_status(NodeId to, ByteView payload) {
  const bool is_queued = port_.send_status(to, payload);
  port_.flush();
  return is_queued;
}

node::PeerLinks::State PeerService::PortLinks::state_of(NodeId peer) const {
  return {.is_connected = port_.is_connected(peer),
          .is_reached = port_.is_reached(peer),
          .feature_level = port_.feature_level_of(peer),
          .announced_address = port_.announced_address(peer),
          .listed = port_.listed_by(peer),
          .our_line = port_.our_line_at(peer),
          .is_gone = port_.is_gone(peer)};
}

void PeerService::set_peers(node::PeerList list, MonoTime now) {
  write_log_lines();
  observer_.on_peers(list);
  port_.set_peers(std::move(list.peers), std::move(list.removed), now);
}

void PeerService::describe_links() {
  for (const raft::Member& member : node_.core().configuration().members) {
    node_.mutable_core().set_link(member.id,
                                  {.is_slow = port_.round_trip_us(member.id) >= options_.slow_round_trip_us});
    // Without a leader, a copy promises nothing, so the operator may still go back to its original.
    if (const auto birth = port_.birth_of(member.id); birth && node_.core().leader() != NodeId{}) {
      node_.levels().set_member_birth(member.id, *birth);
    }
  }
  node_.gate().check_connections([this](NodeId peer) { return port_.is_connected(peer); });
}

void PeerService::write_log_lines() {
  for (const node::MembershipManager::LogLine& line : membership_.take_log_lines()) {
    if (line.is_warning) {
      options_.logger.warning(line.text);
    } else {
      options_.logger.info(line.text);
    }
  }
}

bool PeerService::is_led(MonoTime now) const {
  return elapsed_us(node_.contact().last_contact(), now) < options_.cluster.election_ms * 1000;
}

MonoTime PeerService::deadline(MonoTime now, bool is_idle) const {
  if (const std::optional<MonoTime> attempt = first_election_.deadline()) {
    return std::min({port_.deadline(), pace_.busy_tick(now), *attempt});
  }
  if (now < hurries_until_) {
    return std::min(port_.deadline(), after_ms(now, hurried_tick_ms));
  }
  if (!is_idle) {
    return std::min(port_.deadline(), pace_.busy_tick(now));
  }
  // If no peer needs dialing, the port's routine checks can wait for the next heartbeat.
  const auto is_reached = [this](NodeId id) { return id == options_.node || port_.is_reached(id); };
  const bool reaches_all = std::ranges::all_of(node_.core().configuration().members, is_reached, &raft::Member::id);
  const MonoTime tick = pace_.idle_tick(node_.core().role(), now);
  return reaches_all ? tick : std::min(port_.deadline(), tick);
}

void PeerService::take_founding(MonoTime now) {
  port_.take_founding(questions_);
  founding_.set_led(is_led(now));
  for (const auto& [from, message] : questions_) {
    const paxos::Seat seat{.id = from, .incarnation = message.sender};
    const auto* ask = std::get_if<paxos::Ask>(&message.content);
    const auto* answer = std::get_if<paxos::Answer>(&message.content);
    if ((ask != nullptr && !ask->cluster) || (answer != nullptr && !answer->cluster)) {
      if (membership_.on_join_request(seat, now) && ask != nullptr) {
        port_.look_again(from);
      }
      write_log_lines();
    } else if (answer != nullptr && answer->cluster->id == self_.cluster && port_.is_at_home(seat)) {
      membership_.on_found(seat);
    }
    loss_.hear(from, message, now);
    if (options_.cluster.report_exchange) {
      const raft::Member* const member = raft::find_member(node_.core().configuration(), from);
      const bool is_twin =
          member != nullptr && port_.is_connected(from) && member->incarnation_high != message.sender.high;
      options_.cluster.report_exchange->hear(from, message, now, is_twin);
    }
    founding_.receive(from, message);
  }
  if (!questions_.empty()) {
    answer_founding(now);
  }
}

void PeerService::follow_server_lines(MonoTime now) {
  if (options_.cluster.watcher == nullptr) {
    return;
  }
  must_restart_ = node_.is_forming() && options_.cluster.has_new_lines();
  std::vector<formats::ServerLine> lines = options_.cluster.watcher->lines();
  const bool is_listed = node::find_line(lines, options_.node) != nullptr;
  unlisted_since_ = is_listed ? std::nullopt : std::optional(unlisted_since_.value_or(now));
  if (unlisted_since_ && now < after_ms(*unlisted_since_, unready_before_leaving_ms)) {
    lines = options_.cluster.watcher->lines_for_start();
  }
  QuorumGroups groups = options_.cluster.watcher->groups();
  if (must_restart_ || (node::listed_ids(lines) == node::listed_ids(listed_) && groups == groups_)) {
    return;
  }
  listed_ = std::move(lines);
  groups_ = std::move(groups);
  membership_.set_listed(listed_, groups_);
  loss_.set_listed(listed_, groups_);
  if (options_.cluster.report_exchange) {
    options_.cluster.report_exchange->set_listed(listed_);
  }
  port_.set_listed(node::report_of_lines(listed_, groups_));
  port_.flush();
}

void PeerService::tick(MonoTime now) {
  follow_server_lines(now);
  set_peers(membership_.tick(now), now);
  port_.set_feature_level(node_.state().feature_level());
  answer_founding(now);
  port_.set_probing(!options_.reconfig_enabled && !is_led(now));
  if (membership_.is_leading()) {
    ask_absent();
  }
  if (const std::optional<std::string> why = node_.changes().take_change_refusal()) {
    options_.logger.warning("membership change refused: " + *why);
  }
  if (const std::string& why = node_.levels().obstacle(); std::exchange(level_obstacle_, why) != why && !why.empty()) {
    options_.logger.info(fmt::format("the feature level stays at {}, because {}", node_.state().feature_level(), why));
  }
  tell_difference(now);
  tell_other_cluster(now);
  tell_withheld_vote(now);
}

void PeerService::warn_of_wait(std::string text) {
  options_.logger.warning(text);
  if (options_.cluster.report_exchange) {
    options_.cluster.report_exchange->set_wait_reason(std::move(text));
  }
}

void PeerService::tell_withheld_vote(MonoTime now) {
  constexpr std::int64_t patience_timeouts = 5;
  const node::RollCall::Verdict& verdict = node_.gate().roll_call();
  std::vector<NodeId> awaited = verdict.awaited;
  std::erase(awaited, options_.node);
  if (!warn_of_vote_ || is_led(now) || (awaited.empty() && verdict.holder == NodeId{})) {
    warn_of_vote_ = after_ms(now, patience_timeouts * options_.cluster.election_ms);
  } else if (now >= *warn_of_vote_) {
    warn_of_vote_ = after_ms(now, difference_patience_ms);
    if (awaited.empty() && verdict.is_holder_silent) {
      return warn_of_wait(describe_silent_holder(verdict.holder, options_.cluster.report_exchange != nullptr));
    }
    warn_of_wait(
        awaited.empty()
            ? describe_holder(verdict.holder, node_.core().configuration())
            : fmt::format(
                  "this server does not vote, because its data directory is a copy, and {} may "
                  "have later writes. Start all servers. If you cannot, but the directory was "
                  "copied after this server had stopped, and the original has not run since, create the file {} in it, "
                  "and restart this server. Both ways keep the sessions and the history. Never create that file in a "
                  "backup or an older copy{}",
                  servers_named(awaited), storage::trust_file_name,
                  options_.cluster.report_exchange ? "; run quorate doctor instead" : ""));
  }
}

void PeerService::send_reports() {
  if (options_.cluster.report_exchange) {
    for (const paxos::FoundingEnvelope& envelope : options_.cluster.report_exchange->take_outgoing(self_.incarnation)) {
      port_.send(envelope.to, envelope.message);
    }
    port_.flush();
  }
}

void PeerService::answer_founding(MonoTime now) {
  send_reports();
  if (const Result<void> turned = founding_.turn(now); !turned) {
    failed_ = turned.error();
    return;
  }
  std::vector<paxos::FoundingEnvelope> answers;
  founding_.take_outgoing(answers);
  std::ranges::move(loss_.take_outgoing(), std::back_inserter(answers));
  for (const paxos::FoundingEnvelope& answer : answers) {
    port_.send(answer.to, answer.message);
  }
  if (!answers.empty()) {
    port_.flush();
  }
}

// Asks each absent server which cluster it belongs to. If it answers "none", that counts as a request to join.
void PeerService::ask_absent() {
  const paxos::FoundingMessage question{.sender = self_.incarnation,
                                        .content = paxos::Ask{.nonce = 1, .cluster = self_.cluster}};
  for (const NodeId id : membership_.absent_servers()) {
    port_.send_home(id, question);
  }
  port_.flush();
}

// Warns if the configuration file's server list differs from the membership. The warning is delayed, because a newly
// listed server usually joins within seconds.
void PeerService::tell_difference(MonoTime now) {
  const std::int64_t leaderless_ms = 5 * options_.cluster.election_ms;
  std::string difference = node::difference_between(listed_, node_.core().configuration(), membership_.host_lookup());
  if (const QuorumGroups& logged = node_.core().configuration().groups; logged != groups_) {
    append_item(difference, fmt::format("the file has {} but the cluster has {}", formats::describe_groups(groups_),
                                        formats::describe_groups(logged)));
  }
  if (difference != difference_) {
    difference_ = std::move(difference);
    differs_since_ = now;
    is_difference_told_ = difference_.empty();
  } else if (!is_difference_told_ &&
             now >= after_ms(differs_since_, is_led(now) ? difference_patience_ms : leaderless_ms)) {
    warn_of_wait("the server lines differ from the cluster's membership, which takes precedence: " + difference_ +
                 ". " + difference_remedy());
    is_difference_told_ = true;
  }
}

std::string PeerService::dropped_voters() const {
  const std::vector<NodeId> ids = membership_.dropped_voters();
  return ids.empty() ? std::string() : servers_named(ids);
}

std::string PeerService::difference_remedy() const {
  const raft::Configuration& logged = node_.core().configuration();
  const auto is_here = [this](NodeId id) { return id == options_.node || port_.is_connected(id); };
  if (!is_led(turn_) && !raft::incoming_quorums(logged).is_quorum(is_here)) {
    return node::remedy_without_quorum(logged);
  }
  if (const std::string dropped = dropped_voters(); !dropped.empty()) {
    return fmt::format(
        "The cluster has no quorum without {}, which the files of other voters have dropped. Stop no server yet. Give "
        "all running members the same server lines, and restart them one at a time. To leave old hosts behind, "
        "remove the old hosts' lines only from the new hosts' files.",
        dropped);
  }
  return node::remedy_for_difference(options_.reconfig_enabled) +
         (logged.groups == groups_ ? ""
                                   : " Groups and weights in the files count only once all members have loaded the "
                                     "same ones, so check the other servers' files and logs too; see docs/quorums.md.");
}

std::vector<NodeId> PeerService::foreign_servers() const {
  std::vector<NodeId> ids = node::listed_ids(listed_);
  std::erase_if(ids, [this](NodeId id) { return !port_.is_foreign(id); });
  return ids;
}

// Logs an error if another server belongs to a second cluster. This server keeps serving (F-704).
void PeerService::tell_other_cluster(MonoTime now) {
  if (now < look_for_others_) {
    return;
  }
  look_for_others_ = after_ms(now, difference_patience_ms);
  const paxos::Report report = founding_.report();
  const auto is_successor = [this](const auto& told) { return paxos::is_successor(told.second, self_.cluster); };
  const bool will_follow = !is_led(now) && std::ranges::any_of(report.told, is_successor);
  if (report.objection == paxos::Objection::two_clusters && !will_follow) {
    options_.logger.error(paxos::describe(report) + (options_.cluster.report_exchange ? ". Run quorate doctor" : ""));
  }
}

bool PeerService::is_removed() const {
  const raft::Core& core = node_.core();
  const auto is_self = [this](const raft::RemovedMember& gone) {
    return gone.id == options_.node && gone.incarnation_high == self_.incarnation.high;
  };
  // The port remembers a refusal for good, so it counts only while some peer goes on refusing.
  return std::ranges::any_of(core.configuration_at(core.commit_index()).configuration.removed, is_self) ||
         (port_.is_removed() && !is_led(turn_) &&
          std::ranges::contains(port_.troubles(), formats::PeerTrouble::Kind::refusing, &formats::PeerTrouble::kind));
}

bool PeerService::must_begin_anew() const {
  return membership_.must_reset(
      {.is_recalled = port_.is_wanted_anew(), .is_removed = port_.is_removed(), .is_copy = port_.is_refused_as_copy()});
}

std::uint16_t PeerService::client_port() const {
  const raft::Core& core = node_.core();
  const raft::Member* own = raft::find_member(core.configuration_at(core.commit_index()).configuration, options_.node);
  const auto line = node::parse_line(options_.node, own ? own->address : "");
  return line && line->has_client ? line->client_port : std::uint16_t{0};
}

NodeId PeerService::successor(NodeId last) const {
  const raft::Core& core = node_.core();
  std::vector<NodeId> besides;
  for (const raft::Progress& peer : core.peers()) {
    if (!port_.is_connected(peer.id())) {
      besides.push_back(peer.id());
    }
  }
  const NodeId best = core.successor(besides);
  besides.push_back(last);
  const NodeId other = core.successor(besides);
  return other != NodeId{} ? other : best;
}

}  // namespace quorate::host
