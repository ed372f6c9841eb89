// What the links with a server say about it: connected, lost, gone.

#include <algorithm>
#include <fmt/format.h>

#include "server/peers/peer_port.hpp"
#include "server/peers/peer_security.hpp"
#include "server/process/logging.hpp"
#include "wire/listed_payload.hpp"

namespace quorate::server {

namespace {

constexpr std::int64_t trouble_again_ms = 60'000;
// A link that lived as long as this is made anew at once when it ends.
constexpr std::int64_t proven_ms = 1000;
// A lost connection is made anew within this time, or not at all soon.
constexpr std::int64_t expected_ms = 200;

}  // namespace

PeerPort::Neighbour* PeerPort::find_neighbour(NodeId id) {
  const auto found = neighbours_.find(id);
  return found == neighbours_.end() ? nullptr : &found->second;
}

const PeerPort::Neighbour* PeerPort::find_neighbour(NodeId id) const {
  const auto found = neighbours_.find(id);
  return found == neighbours_.end() ? nullptr : &found->second;
}

replica::Acquaintance PeerPort::acquaintance(const Neighbour* neighbour) const {
  replica::Acquaintance known{.self = config_.self,
                              .feature_level = config_.feature_level,
                              .incarnation = {},
                              .start = 0,
                              .is_here = false,
                              .removed = removed_};
  if (neighbour != nullptr) {
    known.incarnation = neighbour->peer.incarnation;
    known.start = neighbour->start;
    known.is_here = is_member(*neighbour, route(*neighbour, wire::Lane::control)) ||
                    is_member(*neighbour, route(*neighbour, wire::Lane::bulk));
  }
  return known;
}

// F-706: a later start of a member is its restart, or a copy of its data directory.
wire::Verdict PeerPort::check_restart(const wire::PeerIdentity& other, wire::Lane lane, const wire::Origin& origin) {
  Neighbour* const neighbour = find_neighbour(other.server);
  if (lane == wire::Lane::founding || neighbour == nullptr || neighbour->peer.incarnation != other.incarnation) {
    return wire::Verdict::welcome;
  }
  auto incumbent = config_.incumbent_of ? config_.incumbent_of(other.server) : replica::RestartCheck::Incumbent{};
  incumbent.start = neighbour->start;
  incumbent.address = neighbour->announced_address;
  std::vector<Link*> live;
  for (auto& [number, each] : links_) {
    const MonoTime heard = each.is_readable ? now_ : each.heard;
    if (each.peer == other.server && each.lane != wire::Lane::founding && is_member(*neighbour, &each) &&
        !each.hangup && now_ < after_ms(heard, silence_ms(wire::Lane::control))) {
      live.push_back(&each);
      incumbent.heard = std::max(incumbent.heard.value_or(heard), heard);
    }
  }
  const wire::Verdict verdict =
      neighbour->restart_check.judge(other.start, origin, incumbent, config_.election_ms, now_);
  if (verdict == wire::Verdict::contested) {
    for (Link* const each : live) {  // A machine that has rebooted answers with a reset, which ends the link.
      wire::encode_empty_frame(each->pipe.outgoing(), wire::FrameType::ping, each->pipe.counter());
      list(*each);
    }
  }
  return verdict;
}

std::uint64_t PeerPort::announced_address(NodeId peer) const {
  const Neighbour* const neighbour = find_neighbour(peer);
  if (neighbour == nullptr) {
    return 0;
  }
  const Link* const joiner = route(*neighbour, wire::Lane::founding);
  const bool is_joiner = joiner != nullptr && !is_member(*neighbour, joiner) && !is_connected(peer);
  return is_joiner ? joiner->announced_address : neighbour->announced_address;
}

// Whether the member itself is at the other end, not a guest; nobody is at the end of none.
bool PeerPort::is_member(const Neighbour& neighbour, const Link* link) {
  return link != nullptr && link->stage == Stage::open && link->incarnation == neighbour.peer.incarnation;
}

// Where messages of the lane leave; nullptr: nowhere.
PeerPort::Link* PeerPort::route(const Neighbour& neighbour, wire::Lane lane) {
  Link* const theirs = neighbour.theirs[at(lane)];
  Link* const own = neighbour.own[at(lane)];
  if (lane == wire::Lane::founding && theirs != nullptr) {
    return theirs;  // An answer goes back to who asked, even if two servers use one id.
  }
  return own != nullptr && own->stage == Stage::open ? own : theirs;
}

paxos::Seats PeerPort::strangers() const {
  paxos::Seats seats;
  for (const auto& [id, neighbour] : neighbours_) {
    if (neighbour.stranger != paxos::Incarnation{} && !is_connected(id)) {
      seats.push_back({.id = id, .incarnation = neighbour.stranger});
    }
  }
  return seats;
}

bool PeerPort::is_connected(NodeId peer) const {
  const Neighbour* const neighbour = find_neighbour(peer);
  return neighbour != nullptr && is_member(*neighbour, route(*neighbour, wire::Lane::control));
}

bool PeerPort::is_reached(NodeId peer) const {
  const Neighbour* const neighbour = find_neighbour(peer);
  return neighbour != nullptr && is_member(*neighbour, neighbour->own[at(wire::Lane::control)]);
}

std::uint32_t PeerPort::feature_level_of(NodeId peer) const {
  const Neighbour* const neighbour = find_neighbour(peer);
  const Link* const link = neighbour != nullptr ? route(*neighbour, wire::Lane::control) : nullptr;
  return link != nullptr && is_member(*neighbour, link) ? link->feature_level : 0;
}

const std::vector<NodeId>* PeerPort::listed_by(NodeId peer) const {
  const Neighbour* const neighbour = find_neighbour(peer);
  const Link* const link = neighbour != nullptr ? route(*neighbour, wire::Lane::control) : nullptr;
  return link != nullptr && is_member(*neighbour, link) && !link->listed.empty() ? &link->listed : nullptr;
}

std::uint16_t PeerPort::version_of(NodeId peer) const {
  const Neighbour* const neighbour = find_neighbour(peer);
  return neighbour != nullptr ? neighbour->version : std::uint16_t{0};
}

// The report lives and ends with its link, so it always describes the file of the process at the other end.
void PeerPort::report_listed(Link& link, wire::VersionRange versions) {
  if (link.lane != wire::Lane::control) {
    return;
  }
  const std::uint16_t version = wire::common_version(wire::known_versions, versions).value_or(0);
  neighbours_[link.peer].version = version;
  link.version = version;
  if (version >= wire::listed_servers_version && !config_.listed.empty()) {
    wire::encode_listed_servers(link.pipe.outgoing(), config_.listed, link.pipe.counter());
    list(link);
  }
}

std::string PeerPort::trouble_with(NodeId peer) const {
  const Neighbour* const neighbour = find_neighbour(peer);
  if (neighbour == nullptr) {
    return {};
  }
  const auto& [with_theirs, with_own] = neighbour->troubles;
  return with_own.text.empty() ? with_theirs.text : with_own.text;
}

// The greetings are over, and both sides are content.
void PeerPort::open_link(Link& link, std::size_t greeting_bytes, const wire::PeerIdentity& identity,
                         std::uint32_t feature_level) {
  Neighbour& neighbour = neighbours_[link.peer];
  neighbour.peer.id = link.peer;
  link.incarnation = identity.incarnation;
  link.start = identity.start;
  link.feature_level = feature_level;
  link.pipe.begin_frames(greeting_bytes, link.lane, link.connection);
  link.stage = Stage::open;
  link.opened = link.heard = link.used = now_;
  neighbour.troubles[link.is_own ? 1 : 0] = {};
  if (!link.is_own) {
    neighbour.theirs[at(link.lane)] = &link;
  }
  if (!link.is_own && neighbour.rejected_until <= now_) {
    // Who connects lives: this side need not wait any longer either.
    for (Dialing& dialing : neighbour.dialing) {
      dialing.next = now_;
      dialing.pause_ms = 0;
    }
    schedule(now_);
  }
  if (link.is_own && link.lane == wire::Lane::control && config_.security != nullptr &&
      config_.security->outbound_ways() > 1 && !link.pipe.stream().is_encrypted()) {
    log_warning(fmt::format(
        "server {} did not accept the cluster secret, so the connection is plaintext (portUnification=true)",
        raw(link.peer)));
  }
  if (link.lane != wire::Lane::founding) {
    welcome_member(neighbour);
    neighbour.is_alive = true;
    tell_connection(neighbour, false, {});
  }
}

// Guests go when the member itself has come, or one of them turns out to be it.
void PeerPort::welcome_member(Neighbour& neighbour) {
  neighbour.stranger = {};
  std::uint64_t start = 0;
  for (const auto& [number, link] : links_) {
    const bool is_its = link.peer == neighbour.peer.id && link.lane != wire::Lane::founding;
    if (is_its && is_member(neighbour, &link) && link.start > start) {
      start = link.start;
      neighbour.announced_address = link.announced_address;
    }
  }
  if (start != 0) {
    close_links(neighbour.peer.id, "the member with this id has connected", [&neighbour](const Link& link) {
      return link.stage == Stage::open && link.lane != wire::Lane::founding && !is_member(neighbour, &link);
    });
    note_start(neighbour, start);
  }
}

// The link is about to go.
void PeerPort::forget_link(Neighbour& neighbour, const Link& link, std::string_view why) {
  const std::size_t lane = at(link.lane);
  const bool was_route = link.stage == Stage::open && route(neighbour, link.lane) == &link;
  if (neighbour.theirs[lane] == &link) {
    neighbour.theirs[lane] = nullptr;
  }
  if (neighbour.own[lane] == &link) {
    neighbour.own[lane] = nullptr;
    Dialing& dialing = neighbour.dialing[lane];
    if (link.stage == Stage::open && after_ms(link.opened, proven_ms) <= now_) {
      dialing = {};  // at once.
      schedule(now_);
    } else {
      plan_again(dialing, 0);
    }
    if (link.stage == Stage::open) {
      dialing.expected = after_ms(now_, expected_ms);
      schedule(dialing.expected);
    }
  }
  if (link.lane != wire::Lane::founding) {
    tell_connection(neighbour, was_route, why);
  }
}

// A later start that check_restart() has admitted is proof that the one before is dead.
void PeerPort::note_start(Neighbour& neighbour, std::uint64_t start) {
  const std::uint64_t before = std::exchange(neighbour.start, std::max(neighbour.start, start));
  if (before == 0 || start <= before) {
    return;
  }
  close_links(neighbour.peer.id, "the server has restarted", [&neighbour](const Link& link) {
    return link.lane != wire::Lane::founding && is_member(neighbour, &link) && link.start < neighbour.start;
  });
  if (std::exchange(neighbour.is_alive, false)) {
    log_info(fmt::format("server {} has restarted", raw(neighbour.peer.id)));
    end_process(neighbour.peer.id);
  }
}

// What it had said last, and nobody has heard yet, may not count any more: events are taken before messages.
void PeerPort::end_process(NodeId peer) {
  std::erase_if(messages_, [peer](const Received& received) { return received.from == peer; });
  events_.push_back(LinkEvent{.peer = peer, .change = LinkChange::gone});
}

// A process that dies takes one connection after the other with it: the one that still stands is no sign of life, until
// it has outlived this side's by a while.
bool PeerPort::takes_messages(const Neighbour& neighbour, wire::Lane lane) const {
  const Link* const link = route(neighbour, lane);
  return is_member(neighbour, link) && !link->is_choked &&
         (link->is_own || neighbour.is_connected || neighbour.dialing[at(lane)].expected <= now_);
}

// `is_cut`: something that was sent may be lost.
void PeerPort::tell_connection(Neighbour& neighbour, bool is_cut, std::string_view why) {
  const auto is_whole = [&] {
    return takes_messages(neighbour, wire::Lane::control) && takes_messages(neighbour, wire::Lane::bulk);
  };
  if (neighbour.is_connected && (is_cut || !is_whole())) {
    neighbour.is_connected = false;
    log_info(fmt::format("lost the connection to server {}: {}", raw(neighbour.peer.id), why));
    events_.push_back(LinkEvent{.peer = neighbour.peer.id, .change = LinkChange::lost});
  }
  if (!neighbour.is_connected && is_whole()) {
    neighbour.is_connected = true;
    log_info(fmt::format("connected to server {}", raw(neighbour.peer.id)));
    events_.push_back(LinkEvent{.peer = neighbour.peer.id, .change = LinkChange::connected});
  }
}

// Nobody listens where it was reached. If none of its connections stands either, there is no process any more; if one
// does, the next attempt tells.
void PeerPort::tell_death(Neighbour& neighbour) {
  const auto stands = [](const Link* link) { return link != nullptr && link->stage == Stage::open; };
  if (!neighbour.is_alive || std::ranges::any_of(neighbour.own, stands) ||
      std::ranges::any_of(neighbour.theirs, stands)) {
    return;
  }
  neighbour.is_alive = false;
  log_info(fmt::format("server {} is down: its address refuses connections", raw(neighbour.peer.id)));
  end_process(neighbour.peer.id);
}

void PeerPort::close_links(NodeId peer, std::string_view why, const std::function<bool(const Link&)>& which) {
  for (auto place = links_.begin(); place != links_.end();) {
    Link& link = (place++)->second;
    if (link.peer == peer && which(link)) {
      close_link(link, why);
    }
  }
}

// Once, and then once a minute: what stays wrong is tried again every second.
void PeerPort::complain(NodeId peer, bool is_own, std::string text) {
  Neighbour* const neighbour = find_neighbour(peer);
  if (neighbour == nullptr) {
    if (const std::optional<std::uint64_t> unsaid = stranger_lines_.admit(now_)) {
      log_warning(fmt::format("{} ({} similar messages suppressed)", text, *unsaid));
    }
    return;
  }
  Trouble& trouble = neighbour->troubles[is_own ? 1 : 0];
  if ((trouble.text == text || trouble.former == text) && now_ < trouble.said_again) {
    return;
  }
  log_warning(text);
  trouble = Trouble{.text = std::move(text),
                    .former = std::exchange(trouble.text, {}),
                    .said_again = after_ms(now_, trouble_again_ms)};
}

}  // namespace quorate::server
