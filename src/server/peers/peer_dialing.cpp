// This side's connections: names, attempts, greetings.

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

#include "server/peers/peer_port.hpp"
#include "server/peers/peer_security.hpp"
#include "server/process/logging.hpp"
#include "server/process/loop_tags.hpp"

namespace quorate::server {

namespace {

constexpr std::int64_t connect_ms = 1000;   // Then anew: the system itself would ask again after three seconds only.
constexpr std::int64_t greeting_ms = 3000;  // Until the answer.
constexpr std::int64_t pause_first_ms = 10;
constexpr std::int64_t pause_max_ms = 1000;
constexpr std::int64_t contested_pause_ms = 100;
constexpr std::int64_t name_deadline_ms = 3000;
constexpr std::int64_t name_age_ms = 1000;       // Attempts that follow each other so closely ask once.
constexpr std::array lanes = {wire::Lane::founding, wire::Lane::control, wire::Lane::bulk};

}  // namespace

void PeerPort::schedule(MonoTime at) {
  next_tick_ = std::min(next_tick_, at);
}

void PeerPort::plan_again(Dialing& dialing, std::int64_t pause_ms_min) {
  dialing.pause_ms = std::clamp(2 * dialing.pause_ms, std::max(pause_first_ms, pause_ms_min), pause_max_ms);
  dialing.next = after_ms(now_, dialing.pause_ms);
  schedule(dialing.next);
}

bool PeerPort::wants_link(const Neighbour& neighbour, wire::Lane lane) const {
  if (neighbour.peer.host.empty() || neighbour.own[at(lane)] != nullptr) {
    return false;
  }
  if (lane == wire::Lane::founding) {
    return !neighbour.waiting.empty();
  }
  const bool is_probed = is_probing_ && lane == wire::Lane::control;
  return (is_probed || neighbour.peer.incarnation != paxos::Incarnation{}) &&
         config_.self.cluster != paxos::ClusterId{};
}

void PeerPort::dial_due(Neighbour& neighbour) {
  for (const wire::Lane lane : lanes) {
    if (!wants_link(neighbour, lane)) {
      continue;
    }
    if (neighbour.dialing[at(lane)].next <= now_) {
      dial(neighbour, lane);
    } else {
      schedule(neighbour.dialing[at(lane)].next);
    }
  }
}

void PeerPort::dial(Neighbour& neighbour, wire::Lane lane) {
  const std::optional<net::Address> address = next_address(neighbour, neighbour.dialing[at(lane)]);
  if (!address) {
    return;
  }
  Result<net::Stream> stream = net::Stream::connect(*address);
  if (!stream) {
    note_failure(neighbour, lane, *address, stream.error());
    plan_again(neighbour.dialing[at(lane)], 0);
    return;
  }
  Link* const link = add_link(std::move(*stream), true, net::Interest::input_or_output);
  if (link == nullptr) {
    plan_again(neighbour.dialing[at(lane)], pause_max_ms);
    return;
  }
  link->peer = neighbour.peer.id;
  link->lane = lane;
  link->stage = Stage::connecting;
  link->connection = ++last_connection_;
  link->address = *address;
  link->deadline = after_ms(now_, connect_ms);
  neighbour.own[at(lane)] = link;
}

// nullopt: the name service is asked, or has no answer; the attempt is planned again.
std::optional<net::Address> PeerPort::next_address(Neighbour& neighbour, Dialing& dialing) {
  if (neighbour.reached && dialing.pause_ms == 0) {
    return neighbour
        .reached;  // a link has just ended, and the question is whether somebody still listens there.
  }
  if (std::optional<net::Address> address = net::parse_address(neighbour.peer.host, neighbour.peer.port)) {
    return address;
  }
  const bool is_fresh = !neighbour.addresses.empty() && now_ < after_ms(neighbour.resolved, name_age_ms);
  if (!is_fresh) {
    if (!neighbour.asked) {
      neighbour.asked = now_;
      names_.ask(neighbour.peer.id, neighbour.peer.host, neighbour.peer.port);
    }
    if (const MonoTime deadline = after_ms(*neighbour.asked, name_deadline_ms); now_ < deadline) {
      dialing.next = deadline;  // Or when the answer comes.
      schedule(deadline);
      return std::nullopt;
    }
    complain(
        neighbour.peer.id, true,
        fmt::format("DNS lookup for server {} (\"{}\") has not returned", raw(neighbour.peer.id), neighbour.peer.host));
  }
  if (neighbour.addresses.empty()) {
    plan_again(dialing, pause_max_ms);
    return std::nullopt;
  }
  // If need be where it was before: whoever answers there has to say who he is.
  return neighbour.addresses[neighbour.next_address++ % neighbour.addresses.size()];
}

void PeerPort::look_again(NodeId peer) {
  Neighbour* const neighbour = find_neighbour(peer);
  if (neighbour == nullptr || neighbour->peer.host.empty()) {
    return;
  }
  if (net::parse_address(neighbour->peer.host, neighbour->peer.port)) {
    neighbour->dialing[at(wire::Lane::control)].next = now_;
    schedule(now_);
  } else if (!neighbour->asked) {
    neighbour->asked = now_;  // The answer brings the next attempt forward.
    names_.ask(peer, neighbour->peer.host, neighbour->peer.port);
  }
}

void PeerPort::take_names() {
  names_.waker().drain();
  names_.take_answers(answers_);
  for (PeerNames::Answer& answer : answers_) {
    Neighbour* const neighbour = find_neighbour(answer.peer);
    if (neighbour == nullptr) {
      continue;
    }
    neighbour->asked.reset();
    if (answer.host != neighbour->peer.host) {
      neighbour->dialing = {};  // It has moved meanwhile, and is asked for anew.
    } else {
      note_answer(*neighbour, std::move(answer.addresses));
    }
    schedule(now_);
  }
  answers_.clear();
}

// A name service that is gone takes nobody's address away: the old ones are tried on.
void PeerPort::note_answer(Neighbour& neighbour, Result<std::vector<net::Address>>&& addresses) {
  if (!addresses) {
    complain(
        neighbour.peer.id, true,
        fmt::format("cannot resolve the address of server {}: {}", raw(neighbour.peer.id), addresses.error().message));
  } else if (!addresses->empty()) {
    neighbour.addresses = std::move(*addresses);
    // The former address of a replaced pod often drops packets, and an attempt there would wait for its timeout.
    const auto is_outdated = [&neighbour](const net::Address& address) {
      return std::ranges::find(neighbour.addresses, address) == neighbour.addresses.end();
    };
    if (neighbour.reached && !is_connected(neighbour.peer.id) && is_outdated(*neighbour.reached)) {
      neighbour.reached.reset();
    }
    close_links(neighbour.peer.id, "the server's name resolves to another address now",
                [&](const Link& link) { return link.stage == Stage::connecting && is_outdated(link.address); });
  }
  const bool has_address = !neighbour.addresses.empty();
  neighbour.resolved = has_address ? now_ : neighbour.resolved;
  for (Dialing& dialing : neighbour.dialing) {
    if (has_address) {
      dialing.next = std::min(dialing.next, now_);
    } else {
      plan_again(dialing, pause_max_ms);
    }
  }
}

void PeerPort::note_failure(Neighbour& neighbour, wire::Lane lane, const net::Address& address, const Error& error) {
  neighbour.dialing[at(lane)].way = 0;  // The next process there may accept a better one.
  if (lane == wire::Lane::founding) {
    neighbour.waiting.clear();  // Whoever founds asks again, with newer words.
  }
  if (error.code == ErrorCode::refused && neighbour.reached == address) {
    tell_death(neighbour);
  }
  complain(neighbour.peer.id, true,
           fmt::format("cannot connect to server {} at {}: {}", raw(neighbour.peer.id), net::describe(address),
                       error.message));
}

void PeerPort::finish_connect(Link& link) {
  const net::Stream& stream = link.pipe.stream();
  Result<void> outcome = stream.connect_outcome();
  // Two ends of one socket: nobody listens there, and the system gave this side the very port that it looked for.
  if (outcome && stream.local_address() == stream.peer_address()) {
    outcome = failure(ErrorCode::refused, "connection refused");
  }
  if (!outcome) {
    const NodeId peer = link.peer;
    const wire::Lane lane = link.lane;
    const net::Address address = link.address;
    close_link(link, outcome.error().message);
    note_failure(*find_neighbour(peer), lane, address, outcome.error());
    return;
  }
  link.deadline = after_ms(now_, greeting_ms);
  if (config_.security == nullptr) {
    begin_greeting(link);
    flush_link(link);
    return;
  }
  const Neighbour& neighbour = *find_neighbour(link.peer);
  link.stage = Stage::securing;
  link.handshake = std::make_unique<PeerHandshake>(*config_.security, neighbour.dialing[at(link.lane)].way,
                                                   neighbour.peer.host, link.address);
  enqueue(link);
}

// Closes a protected connection that did not get as far as the answer. The next attempt tries the next way.
void PeerPort::fail_outbound(Link& link, const std::string& why) {
  Neighbour& neighbour = *find_neighbour(link.peer);
  Dialing& dialing = neighbour.dialing[at(link.lane)];
  ++stats_.refused;
  dialing.way = (dialing.way + 1) % config_.security->outbound_ways();
  if (dialing.way == 0 && link.lane == wire::Lane::founding) {
    neighbour.waiting.clear();
  }
  // Only the first way is reported, so that a lasting failure has one text and is logged once a minute.
  if (dialing.way == 1 % config_.security->outbound_ways()) {
    complain(link.peer, true,
             fmt::format("cannot connect to server {} at {}: {}", raw(link.peer), net::describe(link.address), why));
  }
  close_link(link, why);
}

void PeerPort::begin_greeting(Link& link) {
  link.stage = Stage::greeting;
  poller_.change(link.pipe.stream().number(), net::Interest::input_edge, make_tag(TagKind::peer_link, link.number));
  if (!link.is_own) {
    return;
  }
  wire::encode_hello(link.pipe.outgoing(), wire::Hello{.versions = wire::known_versions,
                                                       .sender = config_.self,
                                                       .receiver = link.peer,
                                                       .lane = link.lane,
                                                       .connection = link.connection,
                                                       .origin = config_.origin});
  list(link);
}

// False: the link is closed.
bool PeerPort::take_answer(Link& link) {
  const auto greeting = wire::decode_hello_answer(link.pipe.greeting());
  if (greeting && !*greeting) {
    return true;
  }
  Neighbour& neighbour = *find_neighbour(link.peer);
  std::string why;
  if (!greeting) {
    why = greeting.error().message;
  } else {
    const wire::HelloAnswer& answer = (*greeting)->value;
    wire::Verdict verdict = replica::judge_answer(acquaintance(&neighbour), answer, link.peer, link.lane);
    if (verdict == wire::Verdict::welcome) {
      verdict = check_restart(answer.sender, link.lane, answer.origin);
    }
    if (verdict == wire::Verdict::contested) {  // Usual after a power loss, and decided soon.
      Dialing& dialing = neighbour.dialing[at(link.lane)];
      close_link(link, wire::describe(verdict));
      dialing.pause_ms = 0;
      plan_again(dialing, contested_pause_ms);
      return false;
    }
    if (verdict == wire::Verdict::welcome) {
      link.announced_address = answer.origin.address;
      neighbour.reached = link.address;
      open_link(link, (*greeting)->bytes, answer.sender, answer.feature_level);
      report_listed(link, answer.versions);
      for (const paxos::FoundingMessage& message : std::exchange(neighbour.waiting, {})) {
        send(link.peer, message);
      }
      return true;
    }
    is_wanted_anew_ = is_wanted_anew_ || verdict == wire::Verdict::wanted_anew;
    is_removed_ = is_removed_ || answer.verdict == wire::Verdict::removed;  // Not what is thought of it here.
    if (answer.verdict == wire::Verdict::copy && !std::exchange(is_refused_as_copy_, true)) {
      log_warning(
          fmt::format("server {} refuses this server, whose data directory is a copy of a member's", raw(link.peer)));
    }
    if (answer.sender.server == link.peer && answer.sender.incarnation != neighbour.peer.incarnation) {
      neighbour.stranger = answer.sender.incarnation;
    }
    why = fmt::format("{}. Remote: {}; local: {}", wire::describe(verdict), wire::describe(answer.sender),
                      wire::describe(config_.self));
  }
  ++stats_.refused;
  complain(link.peer, true,
           fmt::format("cannot connect to server {} at {}: {}", raw(link.peer), net::describe(link.address), why));
  const std::size_t lane = at(link.lane);
  close_link(link, why);
  neighbour.waiting.clear();
  plan_again(neighbour.dialing[lane], pause_max_ms);
  return false;
}

}  // namespace quorate::server
