#include "replicated_log/host/peers/peer_table.hpp"

#include <fmt/format.h>

#include "replicated_log/formats/peer/listed_payload.hpp"
#include "support/base/ensure.hpp"

namespace quorate::host {

namespace {

constexpr std::int64_t first_backoff_ms = 10;
constexpr std::int64_t rejection_backoff_ms = 1000;
constexpr std::int64_t stable_link_ms = 1000;  // A link that lasted this long is redialed without a backoff.
constexpr std::int64_t redial_grace_ms = 200;  // A redial to a live peer succeeds within this time.
constexpr std::int64_t warning_repeat_ms = 60'000;
constexpr std::int64_t streak_gap_ms = 3 * PeerTable::Redial::backoff_ms_max;
// A network path may drop large packets but pass small ones, and pings do not detect that. So a link is also closed if
// TCP leaves sent data unacknowledged for this many election timeouts.
constexpr std::int64_t unacknowledged_election_timeouts = 3;
constexpr std::int64_t unacknowledged_ms_min = 2'000;

bool is_open_raft_link(const PeerTable::Link& link) {
  return link.stage == PeerTable::Stage::open && link.lane != formats::Lane::founding;
}

}  // namespace

void PeerTable::Streak::note(MonoTime now) {
  first_ = is_recent(now) ? first_ : now;
  last_ = now;
}

bool PeerTable::Streak::is_recent(MonoTime now) const {
  return last_ && now < after_ms(*last_, streak_gap_ms);
}

void PeerTable::Redial::back_off(PeerClock& clock, std::int64_t backoff_ms_min) {
  backoff_ms = std::clamp(2 * backoff_ms, std::max(first_backoff_ms, backoff_ms_min), backoff_ms_max);
  next = after_ms(clock.now, backoff_ms);
  clock.tick_by(next);
}

PeerTable::Link* PeerTable::Neighbour::route(formats::Lane lane) const {
  if (lane == formats::Lane::founding && inbound[lane] != nullptr) {
    return inbound[lane];  // Reply on the link that the request came from, in case two servers use the same id.
  }
  return outbound[lane] != nullptr && outbound[lane]->stage == Stage::open ? outbound[lane] : inbound[lane];
}

void PeerTable::set_peers(std::vector<Peer> peers, paxos::Seats removed) {
  removed_ = std::move(removed);
  for (const auto& [id, neighbour] : neighbours_) {
    if (std::ranges::find(peers, id, &Peer::id) == peers.end()) {
      peers.push_back(Peer{.id = id, .incarnation = {}, .host = {}, .port = 0});  // No longer listed.
    }
  }
  for (Peer& peer : peers) {
    ensure(peer.id != config_.self.server, "a server is not its own peer");
    Neighbour& neighbour = neighbours_[peer.id];
    set_peer(neighbour, std::move(peer));
  }
  clock_.tick_by(clock_.now);
}

void PeerTable::set_peer(Neighbour& neighbour, Peer peer) {
  const bool is_replaced = neighbour.peer.incarnation != peer.incarnation;
  const bool has_moved = neighbour.peer.host != peer.host || neighbour.peer.port != peer.port;
  neighbour.peer = std::move(peer);
  if (is_replaced || has_moved) {
    neighbour.redial = {};
  }
  if (has_moved) {
    neighbour.addresses.clear();
    neighbour.reached.reset();
    neighbour.answers = {};
    neighbour.is_replacement = false;
    // Close pending and bootstrap links to the old address. An answer on them would be taken as proof that the server
    // is at the new address.
    close_if(neighbour.peer.id, "the server's address has changed",
             [](const Link& link) { return link.is_outbound && !is_open_raft_link(link); });
  }
  close_if(neighbour.peer.id, "the cluster has removed it", [this](const Link& link) {
    return is_open_raft_link(link) && paxos::holds(removed_, {.id = link.peer, .incarnation = link.incarnation});
  });
  if (is_replaced) {
    neighbour.start = 0;
    neighbour.announced_address = 0;
    neighbour.is_alive = neighbour.route(formats::Lane::control) != nullptr;
    settle_member(neighbour);
    update_connected(neighbour, false, "the membership has changed");
  }
}

void PeerTable::forget_unlisted() {
  std::erase_if(neighbours_, [this](const auto& each) {
    // Search `links_` instead of using the Neighbour's pointers, which miss some links if two servers use the same id.
    return each.second.peer.host.empty() && each.second.peer.incarnation == paxos::Incarnation{} &&
           std::ranges::none_of(links_, [&each](const auto& link) { return link.second.peer == each.first; });
  });
}

PeerTable::Neighbour* PeerTable::find(NodeId id) {
  const auto found = neighbours_.find(id);
  return found == neighbours_.end() ? nullptr : &found->second;
}

const PeerTable::Neighbour* PeerTable::find(NodeId id) const {
  const auto found = neighbours_.find(id);
  return found == neighbours_.end() ? nullptr : &found->second;
}

PeerTable::Link* PeerTable::find_link(std::uint32_t number) {
  const auto found = links_.find(number);
  return found == links_.end() ? nullptr : &found->second;
}

PeerTable::Link* PeerTable::member_control_link(NodeId id) const {
  const Neighbour* const neighbour = find(id);
  Link* const link = neighbour != nullptr ? neighbour->route(formats::Lane::control) : nullptr;
  return link != nullptr && neighbour->is_member(link) ? link : nullptr;
}

paxos::Seats PeerTable::strangers() const {
  paxos::Seats seats;
  for (const auto& [id, neighbour] : neighbours_) {
    if (neighbour.stranger != paxos::Incarnation{} && member_control_link(id) == nullptr) {
      seats.push_back({.id = id, .incarnation = neighbour.stranger});
    }
  }
  return seats;
}

PeerTable::Link* PeerTable::add_link(std::unique_ptr<Connection> connection, bool is_outbound, bool watches_output) {
  const std::int64_t give_up_ms =
      std::max(unacknowledged_ms_min, unacknowledged_election_timeouts * config_.election_ms);
  const std::uint32_t number = ++last_link_;
  if (!connection->attach(number, give_up_ms, watches_output)) {
    return nullptr;
  }
  const auto [place, is_new] = links_.emplace(number, Link{.pipe = PeerLink(std::move(connection)),
                                                           .number = number,
                                                           .is_outbound = is_outbound,
                                                           .last_input = clock_.now});
  ensure(is_new, "a link's number is not used twice");
  return &place->second;
}

node::Acquaintance PeerTable::acquaintance(NodeId id) const {
  node::Acquaintance known{
      .self = config_.self, .feature_level = config_.feature_level, .incarnation = {}, .removed = removed_};
  if (const Neighbour* const neighbour = find(id)) {
    known.incarnation = neighbour->peer.incarnation;
    known.start = neighbour->start;
    known.is_here = neighbour->is_member(neighbour->route(formats::Lane::control)) ||
                    neighbour->is_member(neighbour->route(formats::Lane::bulk));
  }
  return known;
}

formats::Verdict PeerTable::check_restart(const formats::PeerIdentity& other, formats::Lane lane,
                                          const formats::Origin& origin) {
  Neighbour* const neighbour = find(other.server);
  if (lane == formats::Lane::founding || neighbour == nullptr || neighbour->peer.incarnation != other.incarnation) {
    return formats::Verdict::welcome;
  }
  auto incumbent = config_.incumbent_of ? config_.incumbent_of(other.server) : node::RestartCheck::Incumbent{};
  incumbent.start = neighbour->start;
  incumbent.address = neighbour->announced_address != 0 ? neighbour->announced_address : incumbent.address;
  std::vector<Link*> live;
  for (auto& [number, link] : links_) {
    const MonoTime heard = link.io.awaits_read ? clock_.now : link.last_input;
    if (link.peer == other.server && is_open_raft_link(link) && neighbour->is_member(&link) && !link.io.hangup &&
        clock_.now < after_ms(heard, config_.silence_timeout_ms(formats::Lane::control))) {
      live.push_back(&link);
      incumbent.heard = std::max(incumbent.heard.value_or(heard), heard);
    }
  }
  const formats::Verdict verdict =
      neighbour->restart_check.judge(other.start, origin, incumbent, config_.election_ms, clock_.now);
  if (verdict == formats::Verdict::contested) {
    // Ping the old process. If its machine has rebooted, the reply is a TCP reset, which closes the stale link.
    for (Link* const link : live) {
      send_empty_frame(*link, formats::FrameType::ping);
    }
  }
  return verdict;
}

void PeerTable::open(Link& link, std::size_t greeting_bytes, const formats::PeerIdentity& other,
                     std::uint32_t feature_level) {
  Neighbour& neighbour = neighbours_[link.peer];
  neighbour.peer.id = link.peer;
  neighbour.incompatible_at.reset();
  if (link.lane == formats::Lane::control && neighbour.route(link.lane) == nullptr) {
    neighbour.traffic = {.established = transport_.wall_time()};
  }
  link.incarnation = other.incarnation;
  link.start = other.start;
  link.feature_level = feature_level;
  link.pipe.begin_frames(greeting_bytes, link.lane, link.connection);
  link.stage = Stage::open;
  link.opened = link.last_input = link.last_founding_message = clock_.now;
  (link.is_outbound ? neighbour.outbound_warning : neighbour.inbound_warning) = Warning{};
  if (!link.is_outbound) {
    neighbour.inbound[link.lane] = &link;
  }
  if (!link.is_outbound && neighbour.rejected_until <= clock_.now) {
    for (Redial& redial : neighbour.redial) {  // The peer is evidently up, so there is no reason to back off.
      redial.next = clock_.now;
      redial.backoff_ms = 0;
    }
    clock_.tick_by(clock_.now);
  }
  if (link.lane == formats::Lane::control) {
    report_listed(link);
  }
  if (link.lane != formats::Lane::founding) {
    settle_member(neighbour);
    neighbour.is_alive = true;
    update_connected(neighbour);
  }
}

// The list is sent on every new link, so the peer always sees the configuration file of the current process.
void PeerTable::report_listed(Link& link) {
  if (!config_.listed.ids.empty()) {
    formats::encode_listed_servers(link.pipe.outgoing(), config_.listed, link.pipe.counter());
    want_flush(link);
  }
  // A server that announces no address lists itself by a wildcard, and needs to be told how the others reach it.
  if (link.announced_address == 0 && config_.line_of) {
    if (const std::string line = config_.line_of(link.peer); !line.empty()) {
      std::string& out = link.pipe.outgoing();
      const std::size_t begun = formats::begin_frame(out);
      out += line;
      formats::finish_frame(out, begun, formats::FrameType::receiver_line, link.pipe.counter());
      want_flush(link);
    }
  }
}

// Once the member itself is connected, closes the stale links with the same server id: those from other incarnations,
// and those from before the member's latest restart.
void PeerTable::settle_member(Neighbour& neighbour) {
  const NodeId id = neighbour.peer.id;
  neighbour.stranger = {};
  std::uint64_t start = 0;
  for (const auto& [number, link] : links_) {
    if (link.peer == id && is_open_raft_link(link) && neighbour.is_member(&link) && link.start > start) {
      start = link.start;
      neighbour.announced_address = link.announced_address;
    }
  }
  if (start == 0) {
    return;
  }
  close_if(id, "the member with this id has connected",
           [&neighbour](const Link& link) { return is_open_raft_link(link) && !neighbour.is_member(&link); });
  const std::uint64_t previous = std::exchange(neighbour.start, std::max(neighbour.start, start));
  if (previous == 0 || start <= previous) {
    return;
  }
  // The member has connected with a higher start counter, and check_restart() has accepted that. So its previous
  // process is dead.
  close_if(id, "the server has restarted",
           [start](const Link& link) { return is_open_raft_link(link) && link.start < start; });
  if (std::exchange(neighbour.is_alive, false)) {
    config_.logger.info(fmt::format("server {} has restarted", raw(id)));
    report_gone(id);
  }
}

void PeerTable::close(Link& link, std::string_view why) {
  if (Neighbour* const neighbour = find(link.peer)) {
    const bool was_open = link.stage == Stage::open;
    const bool was_route = was_open && neighbour->route(link.lane) == &link;
    if (neighbour->inbound[link.lane] == &link) {
      neighbour->inbound[link.lane] = nullptr;
    }
    if (neighbour->outbound[link.lane] == &link) {
      neighbour->outbound[link.lane] = nullptr;
      Redial& redial = neighbour->redial[link.lane];
      if (was_open && after_ms(link.opened, stable_link_ms) <= clock_.now) {
        redial = {};  // an immediate redial shows whether the process is dead.
        clock_.tick_by(clock_.now);
      } else {
        redial.back_off(clock_);
      }
      if (was_open) {
        redial.grace_end = after_ms(clock_.now, redial_grace_ms);
        clock_.tick_by(redial.grace_end);
      }
    }
    if (link.lane != formats::Lane::founding) {
      update_connected(*neighbour, was_route, why);
    }
  }
  links_.erase(link.number);
}

void PeerTable::close_if(NodeId peer, std::string_view why, const std::function<bool(const Link&)>& matches) {
  for (auto place = links_.begin(); place != links_.end();) {
    Link& link = (place++)->second;
    if (link.peer == peer && matches(link)) {
      close(link, why);
    }
  }
}

// A peer that has violated the protocol will probably do so again. A server normally dials back as soon as a peer
// connects, so the two would reconnect in a tight loop. `rejected_until` prevents that for a second.
void PeerTable::reject(NodeId peer, std::string_view why) {
  close_if(peer, why, [](const Link&) { return true; });
  Neighbour& neighbour = neighbours_[peer];
  neighbour.rejected_until = after_ms(clock_.now, rejection_backoff_ms);
  for (Redial& redial : neighbour.redial) {
    redial.backoff_ms = rejection_backoff_ms;
    redial.next = neighbour.rejected_until;
  }
}

void PeerTable::want_read(Link& link) {
  if (!std::exchange(link.io.awaits_read, true)) {
    readable_.push_back(link.number);
  }
}

void PeerTable::want_flush(Link& link) {
  if (!std::exchange(link.io.awaits_flush, true)) {
    unflushed_.push_back(link.number);
  }
}

void PeerTable::send_empty_frame(Link& link, formats::FrameType type) {
  formats::encode_empty_frame(link.pipe.outgoing(), type, link.pipe.counter());
  want_flush(link);
}

// Whether the lane has a usable link to the member. A dying process closes its connections one by one. So after the
// outbound link has closed, the inbound link counts only if it is still open at the end of a grace period.
bool PeerTable::can_send(const Neighbour& neighbour, formats::Lane lane) const {
  const Link* const link = neighbour.route(lane);
  return neighbour.is_member(link) && !link->io.is_choked &&
         (link->is_outbound || neighbour.is_connected || neighbour.redial[lane].grace_end <= clock_.now);
}

void PeerTable::update_connected(Neighbour& neighbour, bool may_have_lost_data, std::string_view why) {
  const auto has_both_lanes = [&] {
    return can_send(neighbour, formats::Lane::control) && can_send(neighbour, formats::Lane::bulk);
  };
  if (neighbour.is_connected && (may_have_lost_data || !has_both_lanes())) {
    neighbour.is_connected = false;
    config_.logger.info(fmt::format("lost the connection to server {0}: {1} [Connection broken for id {0}]",
                                    raw(neighbour.peer.id), why));
    inbox_.events.push_back(LinkEvent{.peer = neighbour.peer.id, .change = LinkChange::lost});
  }
  if (!neighbour.is_connected && has_both_lanes()) {
    neighbour.is_connected = true;
    config_.logger.info(fmt::format("connected to server {}", raw(neighbour.peer.id)));
    inbox_.events.push_back(LinkEvent{.peer = neighbour.peer.id, .change = LinkChange::connected});
  }
}

void PeerTable::on_connection_refused(Neighbour& neighbour) {
  const auto is_open = [](const Link* link) { return link != nullptr && link->stage == Stage::open; };
  if (!neighbour.is_alive || std::ranges::any_of(neighbour.outbound, is_open) ||
      std::ranges::any_of(neighbour.inbound, is_open)) {
    return;
  }
  neighbour.is_alive = false;
  config_.logger.info(fmt::format("server {} is down: its address refuses connections", raw(neighbour.peer.id)));
  report_gone(neighbour.peer.id);
}

// Reports that the peer's process is dead, and drops its queued messages. The inbox's reader handles events before
// messages, so those messages would appear to have been sent after the process died.
void PeerTable::report_gone(NodeId peer) {
  std::erase_if(inbox_.messages, [peer](const ReceivedPeerMessage& received) { return received.from == peer; });
  inbox_.events.push_back(LinkEvent{.peer = peer, .change = LinkChange::gone});
}

void PeerTable::warn(NodeId peer, bool is_outbound, std::string text) {
  Neighbour* const neighbour = find(peer);
  if (neighbour == nullptr) {
    if (const std::optional<std::uint64_t> suppressed = stranger_warnings_.admit(clock_.now)) {
      config_.logger.warning(fmt::format("{} ({} similar messages suppressed)", text, *suppressed));
    }
    return;
  }
  Warning& warning = is_outbound ? neighbour->outbound_warning : neighbour->inbound_warning;
  if ((warning.text == text || warning.previous == text) && clock_.now < warning.repeat_at) {
    return;
  }
  config_.logger.warning(text);
  warning.previous = std::exchange(warning.text, std::move(text));
  warning.repeat_at = after_ms(clock_.now, warning_repeat_ms);
}

void PeerTable::warn_cannot_connect(NodeId peer, const net::Address& address, std::string_view why) {
  warn(peer, true,
       fmt::format("cannot connect to server {0} at {1}: {2} [Cannot open channel to {0} at election address /{1}]",
                   raw(peer), net::describe(address), why));
}

// Both directions count as outbound here, so that the line appears once, whichever side dials.
void PeerTable::note_incompatible(NodeId peer, formats::VersionRange versions) {
  if (Neighbour* const neighbour = find(peer)) {
    neighbour->incompatible_at = clock_.now;
  }
  warn(peer, /*is_outbound=*/true, formats::describe_incompatible(peer, versions));
}

}  // namespace quorate::host
