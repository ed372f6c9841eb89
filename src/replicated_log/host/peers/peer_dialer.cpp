#include "replicated_log/host/peers/peer_dialer.hpp"

#include <fmt/format.h>

#include "replicated_log/paxos/restore.hpp"

namespace quorate::host {

namespace {

// The connect timeout. It is short because a new attempt is quicker than waiting three seconds for TCP to retry.
constexpr std::int64_t dial_timeout_ms = 1000;
constexpr std::int64_t contested_backoff_ms = 100;
constexpr std::int64_t seek_interval_ms = 500;
constexpr std::int64_t lookup_timeout_ms = 3000;
constexpr std::int64_t lookup_reuse_ms = 1000;    // A DNS result is reused for this long.

}  // namespace

// Peers prefer the connection with the higher number. The numbers start from the clock, so that they keep rising when
// this process creates a new PeerPort.
PeerDialer::PeerDialer(const PeerPortConfig& config, PeerClock& clock, Transport& transport, PeerTable& table,
                       PeerPortStats& stats)
    : config_(config),
      clock_(clock),
      transport_(transport),
      table_(table),
      stats_(stats),
      last_connection_(static_cast<std::uint64_t>(raw(clock.now))) {}

bool PeerDialer::needs_link(const Neighbour& neighbour, formats::Lane lane) const {
  if (neighbour.peer.host.empty() || neighbour.outbound[lane] != nullptr) {
    return false;
  }
  if (lane == formats::Lane::founding) {
    return !neighbour.waiting.empty() || neighbour.doubts.is_recent(clock_.now);
  }
  const bool is_probed = is_probing_ && lane == formats::Lane::control;
  return (is_probed || neighbour.peer.incarnation != paxos::Incarnation{}) &&
         config_.self.cluster != paxos::ClusterId{};
}

void PeerDialer::dial_due(Neighbour& neighbour) {
  for (const formats::Lane lane : {formats::Lane::founding, formats::Lane::control, formats::Lane::bulk}) {
    if (!needs_link(neighbour, lane)) {
      continue;
    }
    if (neighbour.redial[lane].next <= clock_.now) {
      dial(neighbour, lane);
    } else {
      clock_.tick_by(neighbour.redial[lane].next);
    }
  }
}

void PeerDialer::dial(Neighbour& neighbour, formats::Lane lane) {
  Redial& redial = neighbour.redial[lane];
  const std::optional<net::Address> address = next_address(neighbour, redial);
  if (!address) {
    return;
  }
  Result<std::unique_ptr<Connection>> connection = transport_.connect(*address);
  if (!connection) {
    on_connect_failed(neighbour, lane, *address, connection.error());
    redial.back_off(clock_);
    return;
  }
  Link* const link = table_.add_link(std::move(*connection), /*is_outbound=*/true, /*watches_output=*/true);
  if (link == nullptr) {
    redial.back_off(clock_, Redial::backoff_ms_max);
    return;
  }
  link->peer = neighbour.peer.id;
  link->lane = lane;
  link->stage = PeerTable::Stage::connecting;
  link->connection = ++last_connection_;
  link->address = *address;
  link->deadline = after_ms(clock_.now, dial_timeout_ms);
  neighbour.outbound[lane] = link;
}

// Returns nullopt, and reschedules the attempt, while there is no address to try.
std::optional<net::Address> PeerDialer::next_address(Neighbour& neighbour, Redial& redial) {
  const Peer& peer = neighbour.peer;
  if (neighbour.reached && redial.backoff_ms == 0) {
    // A link has just closed, so retry the same address. "Connection refused" there proves that the peer is dead
    //
    return neighbour.reached;
  }
  if (std::optional<net::Address> address = net::parse_address(peer.host, peer.port)) {
    return address;
  }
  if (neighbour.addresses.empty() || after_ms(neighbour.resolved, lookup_reuse_ms) <= clock_.now) {
    start_lookup(neighbour);
    if (const MonoTime deadline = after_ms(neighbour.lookup_started, lookup_timeout_ms); clock_.now < deadline) {
      redial.next = deadline;  // The attempt is made earlier if the lookup finishes.
      clock_.tick_by(deadline);
      return std::nullopt;
    }
    table_.warn(peer.id, true,
                fmt::format("DNS lookup for server {} (\"{}\") has not returned", raw(peer.id), peer.host));
  }
  if (neighbour.addresses.empty()) {
    redial.back_off(clock_, Redial::backoff_ms_max);
    return std::nullopt;
  }
  // A stale address is safe to try, because the server that answers there has to identify itself.
  return neighbour.addresses[neighbour.next_address++ % neighbour.addresses.size()];
}

void PeerDialer::start_lookup(Neighbour& neighbour) {
  if (!neighbour.lookup) {
    neighbour.lookup = transport_.look_up(neighbour.peer.host, neighbour.peer.port);
    neighbour.lookup_host = neighbour.peer.host;
    neighbour.lookup_started = clock_.now;
  }
}

void PeerDialer::redial_now(NodeId peer) {
  Neighbour* const neighbour = table_.find(peer);
  if (neighbour == nullptr || neighbour->peer.host.empty()) {
    return;
  }
  if (net::parse_address(neighbour->peer.host, neighbour->peer.port)) {
    neighbour->redial[formats::Lane::control].next = clock_.now;
    clock_.tick_by(clock_.now);
  } else {
    start_lookup(*neighbour);  // The peer is redialed as soon as the lookup finishes.
  }
}

// This dials the bootstrap lane, because every server answers on that lane, whether it is a member or not.
void PeerDialer::seek(Neighbour& neighbour) {
  neighbour.doubts.note(clock_.now);
  if (neighbour.peer.host.empty() || clock_.now < std::max(neighbour.next_seek, neighbour.rejected_until)) {
    return;
  }
  neighbour.next_seek = after_ms(clock_.now, seek_interval_ms);
  if (!net::parse_address(neighbour.peer.host, neighbour.peer.port)) {
    start_lookup(neighbour);
  }
  neighbour.redial[formats::Lane::founding].next = clock_.now;
  clock_.tick_by(clock_.now);
}

void PeerDialer::on_lookups_finished() {
  for (auto& [id, neighbour] : table_.neighbours()) {
    if (!neighbour.lookup || neighbour.lookup->answer() == nullptr) {
      continue;
    }
    if (neighbour.lookup_host == neighbour.peer.host) {
      use_addresses(neighbour, *neighbour.lookup->answer());
    } else {
      neighbour.redial = {};  // The peer has moved meanwhile; the next attempt looks up its new name.
    }
    neighbour.lookup.reset();
    clock_.tick_by(clock_.now);
  }
}

void PeerDialer::use_addresses(Neighbour& neighbour, const Lookup::Addresses& addresses) {
  const NodeId id = neighbour.peer.id;
  if (!addresses) {
    table_.warn(
        id, true,
        fmt::format(
            "cannot resolve the address of server {0}: {1} [Cannot open channel to {0} at election address {2}]",
            raw(id), addresses.error().message, neighbour.peer.host));
  } else if (!addresses->empty()) {
    neighbour.addresses = *addresses;
    // Stop dialing addresses that the name no longer resolves to. The old address of a replaced Kubernetes pod often
    // drops packets, so each attempt there would have to time out.
    const auto is_outdated = [&neighbour](const net::Address& address) {
      return std::ranges::find(neighbour.addresses, address) == neighbour.addresses.end();
    };
    if (neighbour.reached && table_.member_control_link(id) == nullptr && is_outdated(*neighbour.reached)) {
      neighbour.reached.reset();
    }
    table_.close_if(id, "the server's name resolves to another address now", [&](const Link& link) {
      return link.stage == PeerTable::Stage::connecting && is_outdated(link.address);
    });
  }
  for (Redial& redial : neighbour.redial) {
    if (neighbour.addresses.empty()) {
      redial.back_off(clock_, Redial::backoff_ms_max);
    } else {
      neighbour.resolved = clock_.now;
      redial.next = std::min(redial.next, clock_.now);
    }
  }
}

void PeerDialer::on_connect_failed(Neighbour& neighbour, formats::Lane lane, const net::Address& address,
                                   const Error& error) {
  // The peer may be restarting with other settings, so go back to the preferred kind of handshake.
  neighbour.redial[lane].way = 0;
  if (lane == formats::Lane::founding) {
    neighbour.waiting.clear();  // Bootstrap retries by itself, with newer messages.
  }
  if (error.code == ErrorCode::refused && neighbour.reached == address) {
    table_.on_connection_refused(neighbour);
  }
  table_.warn_cannot_connect(neighbour.peer.id, address, error.message);
}

bool PeerDialer::finish_connect(Link& link) {
  Neighbour& neighbour = *table_.find(link.peer);
  const Result<void> outcome = link.pipe.connection().connect_outcome();
  if (!outcome) {
    const formats::Lane lane = link.lane;
    const net::Address address = link.address;
    table_.close(link, outcome.error().message);
    on_connect_failed(neighbour, lane, address, outcome.error());
    return false;
  }
  link.deadline = after_ms(clock_.now, peer_handshake_timeout_ms);
  if (transport_.handshake_ways() == 0) {
    return true;
  }
  link.stage = PeerTable::Stage::securing;
  link.handshake = transport_.handshake_outbound(neighbour.redial[link.lane].way, neighbour.peer.host, link.address);
  table_.want_read(link);
  return false;
}

void PeerDialer::fail_handshake(Link& link, std::string_view why) {
  Neighbour& neighbour = *table_.find(link.peer);
  Redial& redial = neighbour.redial[link.lane];
  ++stats_.refused;
  // Warn only when the preferred kind of handshake fails. Warnings are rate-limited by their text, so a different text
  // for each kind would flood the log.
  if (redial.way == 0) {
    table_.warn_cannot_connect(link.peer, link.address, why);
  }
  redial.way = (redial.way + 1) % transport_.handshake_ways();
  if (redial.way == 0 && link.lane == formats::Lane::founding) {
    neighbour.waiting.clear();
  }
  table_.close(link, why);
}

void PeerDialer::send_hello(Link& link) {
  formats::encode_hello(link.pipe.outgoing(), formats::Hello{.feature_level = config_.supported_level,
                                                             .sender = config_.self,
                                                             .receiver = link.peer,
                                                             .lane = link.lane,
                                                             .connection = link.connection,
                                                             .origin = config_.origin,
                                                             .pinned_level = config_.pinned_level});
  table_.want_flush(link);
}

namespace {

void copy_answer_to_link(const formats::HelloAnswer& answer, PeerTable::Link& link) {
  link.announced_address = answer.origin.address;
  link.birth = answer.origin.birth;
  link.pinned_level = answer.pinned_level;
  link.version = formats::common_version(formats::known_versions, answer.versions).value_or(0);
}

}  // namespace

bool PeerDialer::read_answer(Link& link) {
  const auto greeting = formats::decode_hello_answer(link.pipe.greeting());
  if (!greeting) {
    give_up(link, greeting.error().message);
    return false;
  }
  if (!*greeting) {
    return true;  // The answer is incomplete.
  }
  Neighbour& neighbour = *table_.find(link.peer);
  const formats::HelloAnswer& answer = (*greeting)->value;
  if (answer.sender.server == link.peer) {
    neighbour.answerer = {
        .incarnation = answer.sender.incarnation, .start = answer.sender.start, .birth = answer.origin.birth};
    neighbour.answers.note(clock_.now);
  }
  formats::Verdict verdict = node::judge_answer(table_.acquaintance(link.peer), answer, link.peer, link.lane);
  // Only an answer at the peer's own address counts. A rehearsal on another machine may dial this server with any id.
  neighbour.is_replacement =
      verdict != formats::Verdict::version && paxos::replaces(answer.sender.cluster.high, config_.self.cluster.high);
  if (verdict == formats::Verdict::welcome) {
    verdict = table_.check_restart(answer.sender, link.lane, answer.origin);
  }
  if (verdict == formats::Verdict::welcome) {
    if (link.lane == formats::Lane::control && transport_.handshake_ways() > 1 &&
        !link.pipe.connection().is_encrypted()) {
      config_.logger.warning(fmt::format(
          "server {} did not accept the cluster secret, so the connection is plaintext (portUnification=true)",
          raw(link.peer)));
    }
    copy_answer_to_link(answer, link);
    neighbour.reached = link.address;
    neighbour.redial[link.lane].put_off = {};
    table_.open(link, (*greeting)->bytes, answer.sender,
                formats::within_pin(answer.feature_level, answer.pinned_level));
    return true;
  }
  if (verdict == formats::Verdict::contested) {
    try_again(link, /*is_put_off=*/answer.verdict == verdict);
    return false;
  }
  // The rest of an incompatible server's answer is ignored, so that it cannot cause a member to be replaced.
  if (verdict == formats::Verdict::version) {
    table_.note_incompatible(answer.sender.server, answer.versions);
    close_refused(link, formats::describe(verdict));
    return false;
  }
  if (verdict == formats::Verdict::foreign_cluster) {
    neighbour.foreign_at = clock_.now;
  }
  refusals_.is_wanted_anew |= verdict == formats::Verdict::wanted_anew;
  // Use the peer's own verdict here. The local `verdict` is also `removed` if the peer is the one that was removed.
  refusals_.is_removed |= answer.verdict == formats::Verdict::removed;
  if (answer.verdict == formats::Verdict::copy && !std::exchange(refusals_.is_copy, true)) {
    config_.logger.warning(
        fmt::format("server {} refuses this server, whose data directory is a copy of a member's", raw(link.peer)));
  }
  if (answer.verdict == formats::Verdict::superseded && !std::exchange(refusals_.is_superseded, true)) {
    config_.logger.warning(fmt::format(
        "this server does not vote, because server {} has seen it run on a later copy of its data directory. Start it "
        "on that copy. If the copy is lost, start the other voters, and this server resyncs from them",
        raw(link.peer)));
  }
  if (answer.sender.server == link.peer && answer.sender.incarnation != neighbour.peer.incarnation) {
    neighbour.stranger = answer.sender.incarnation;
  }
  give_up(link, fmt::format("{}. Remote: {}; local: {}", formats::describe(verdict), formats::describe(answer.sender),
                            formats::describe(config_.self)));
  return false;
}

// One side cannot tell yet whether the other has restarted, or is a second process on a copy of its data directory. Or
// the peer has yet to find this server at its listed address. That is normal after a power loss and behind NAT, so
// retry soon. The first question is settled when the old links time out, so only the second one can last longer.
void PeerDialer::try_again(Link& link, bool is_put_off) {
  Redial& redial = table_.find(link.peer)->redial[link.lane];
  if (is_put_off) {
    redial.put_off.note(clock_.now);
  }
  const std::int64_t patience_ms = config_.silence_timeout_ms(formats::Lane::control) + peer_handshake_timeout_ms;
  if (is_put_off && redial.put_off.has_lasted(patience_ms, clock_.now)) {
    give_up(link, fmt::format("it does not find this server at the address that it lists for server {}. {}",
                              raw(config_.self.server), unlisted_machine_advice));
    return;
  }
  table_.close(link, formats::describe(formats::Verdict::contested));
  redial.backoff_ms = 0;
  redial.back_off(clock_, contested_backoff_ms);
}

void PeerDialer::give_up(Link& link, std::string_view why) {
  table_.warn_cannot_connect(link.peer, link.address, why);
  close_refused(link, why);
}

// Closes a link whose hello failed for a reason that is likely to last.
void PeerDialer::close_refused(Link& link, std::string_view why) {
  Neighbour& neighbour = *table_.find(link.peer);
  Redial& redial = neighbour.redial[link.lane];
  ++stats_.refused;
  table_.close(link, why);
  neighbour.waiting.clear();
  redial.back_off(clock_, Redial::backoff_ms_max);
}

}  // namespace quorate::host
