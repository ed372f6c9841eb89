#include "replicated_log/host/peers/peer_acceptor.hpp"

#include <fmt/format.h>

#include "replicated_log/formats/server_line.hpp"

namespace quorate::host {

namespace {

constexpr int peer_accepts_per_turn = 16;
constexpr std::ptrdiff_t pending_links_max = 32;
// The limit on inbound bootstrap connections is this number plus one for each listed peer.
constexpr std::size_t stranger_lanes_max = 32;

PeerTable::Process process_of(const formats::Hello& hello) {
  return {.incarnation = hello.sender.incarnation, .start = hello.sender.start, .birth = hello.origin.birth};
}

// Checks that a peer's `credential` is valid for the server that the peer claims to be.
Result<void> check_host(PeerTable& table, NodeId claimed, std::string_view credential,
                        const std::function<bool(const PeerTable::Neighbour&)>& is_valid_for) {
  const PeerTable::Neighbour* const known = table.find(claimed);
  if (known != nullptr && !known->peer.host.empty()) {
    return is_valid_for(*known)
               ? Result<void>()
               : failure(ErrorCode::refused, fmt::format("{} is not valid for the host {} of server {}", credential,
                                                         known->peer.host, raw(claimed)));
  }
  // We know no host for the claimed id. Accept the credential if it is valid for any known server, as a wildcard
  // certificate would be.
  const auto fits = [&](const auto& each) { return !each.second.peer.host.empty() && is_valid_for(each.second); };
  return std::ranges::any_of(table.neighbours(), fits)
             ? Result<void>()
             : failure(ErrorCode::refused,
                       fmt::format("there is no line for server {} to verify the host of {} against", raw(claimed),
                                   credential));
}

}  // namespace

void PeerAcceptor::accept(std::uint32_t listener) {
  for (int count = 0; count < peer_accepts_per_turn; ++count) {
    Transport::Accepted accepted = transport_.accept(listener);
    if (accepted.was_refused) {
      table_.warn(NodeId{}, false, "refused a connection to the peer port: out of file descriptors; raise ulimit -n");
      continue;
    }
    if (accepted.is_exhausted) {
      // The connection stays in the backlog and would make the loop spin, so stop polling for it until the next tick.
      transport_.pause_listeners(true);
      is_paused_ = true;
    }
    if (accepted.connection == nullptr) {
      return;
    }
    limit_pending_links();
    const bool is_protected = accepted.handshake != nullptr;
    Link* const link = table_.add_link(std::move(accepted.connection), /*is_outbound=*/false, is_protected);
    if (link == nullptr) {
      continue;
    }
    link->address = accepted.source;
    link->deadline = after_ms(clock_.now, peer_handshake_timeout_ms);
    if (is_protected) {
      link->stage = PeerTable::Stage::securing;
      link->handshake = std::move(accepted.handshake);
    }
  }
}

void PeerAcceptor::tick() {
  if (std::exchange(is_paused_, false)) {
    transport_.pause_listeners(false);
  }
}

// If too many inbound links are still in their handshake, closes the oldest one from the host that has the most of
// them. A flood from one host therefore cannot displace a member's link.
void PeerAcceptor::limit_pending_links() {
  std::vector<std::pair<std::string, Link*>> pending;
  for (auto& [number, link] : table_.links()) {
    if (!link.is_outbound && link.stage != PeerTable::Stage::open) {
      pending.emplace_back(link.address.host(), &link);
    }
  }
  if (std::ssize(pending) >= pending_links_max) {
    const auto count_from_same_host = [&pending](const auto& one) {
      return std::ranges::count_if(pending, [&one](const auto& other) { return other.first == one.first; });
    };
    refuse(*std::ranges::max_element(pending, {}, count_from_same_host)->second,
           "too many connections have not completed the handshake");
  }
}

void PeerAcceptor::refuse(Link& link, std::string_view why) {
  ++stats_.refused;
  table_.warn(NodeId{}, false,
              fmt::format("a connection from {} to the peer port was refused: {}", link.address.host(), why));
  table_.close(link, why);
}

// Checks that the peer's login and certificate are valid for the host of the server `claimed` (S-302, S-307). The
// address that the connection comes from is never looked up in reverse DNS.
Result<void> PeerAcceptor::check_credentials(const Link& link, NodeId claimed) const {
  if (const std::optional<HostProof>& login = link.login) {
    const auto is_valid_for = [&login](const PeerTable::Neighbour& each) {
      return login->is_valid_for(each.peer.host);
    };
    if (Result<void> checked = check_host(table_, claimed, login->name, is_valid_for); !checked) {
      return checked;
    }
  }
  const Connection& connection = link.pipe.connection();
  if (!connection.must_verify_host()) {
    return {};
  }
  const std::string source = link.address.host();
  return check_host(table_, claimed, "its certificate", [&](const PeerTable::Neighbour& neighbour) {
    const bool may_be_source =
        formats::is_wildcard(neighbour.peer.host) ||
        std::ranges::find(neighbour.addresses, source, &net::Address::host) != neighbour.addresses.end();
    return connection.is_certified_for(neighbour.peer.host) || (may_be_source && connection.is_certified_for(source));
  });
}

formats::Verdict PeerAcceptor::judge(const formats::Hello& hello) const {
  node::Acquaintance known = table_.acquaintance(hello.sender.server);
  known.is_wanted = paxos::holds(wanted_, {.id = hello.sender.server, .incarnation = hello.sender.incarnation});
  return node::judge_hello(known, hello);
}

// Decides whether to accept a hello on a trusted link. If so, closes the sender's older inbound link on the same lane.
formats::Verdict PeerAcceptor::admit(const Link& arrival, const formats::Hello& hello) {
  const NodeId peer = hello.sender.server;
  formats::Verdict verdict = judge(hello);
  // The original of a moved directory may have a lower start counter than its copy, and needs to be told why.
  if (verdict == formats::Verdict::welcome || verdict == formats::Verdict::outdated) {
    const formats::Verdict of_directory = table_.check_restart(hello.sender, hello.lane, hello.origin);
    verdict = of_directory == formats::Verdict::welcome ? verdict : of_directory;
  }
  if (auto* const sender = table_.find(hello.sender.server); sender && verdict == formats::Verdict::foreign_cluster) {
    sender->foreign_at = clock_.now;
  }
  if (verdict != formats::Verdict::welcome) {
    return verdict;
  }
  const auto is_founding = [](const auto& each) {
    return !each.second.is_outbound && each.second.lane == formats::Lane::founding;
  };
  const auto is_listed = [](const auto& each) { return !each.second.peer.host.empty(); };
  const std::size_t founding_max =
      stranger_lanes_max + static_cast<std::size_t>(std::ranges::count_if(table_.neighbours(), is_listed));
  if (hello.lane == formats::Lane::founding &&
      static_cast<std::size_t>(std::ranges::count_if(table_.links(), is_founding)) >= founding_max) {
    return formats::Verdict::busy;
  }
  // If a process has opened two connections for the same lane, keep the one that it opened later, regardless of the
  // order of arrival. Bootstrap connections from different incarnations are all kept, because that is how
  // bootstrap detects two servers with the same id.
  const auto is_rival = [&hello](const Link& link) {
    return !link.is_outbound && link.stage == PeerTable::Stage::open && link.lane == hello.lane &&
           (link.lane != formats::Lane::founding || link.incarnation == hello.sender.incarnation);
  };
  const bool is_old = std::ranges::any_of(table_.links(), [&](const auto& each) {
    const Link& link = each.second;
    return link.peer == peer && is_rival(link) && link.incarnation == hello.sender.incarnation &&
           std::pair(link.start, link.connection) >= std::pair(hello.sender.start, hello.connection);
  });
  if (arrival.trust == PeerTable::Trust::listed_address) {
    // The process connects from its listed address, so links from other addresses that claim to be it are impostors.
    // They are closed, so that they cannot make its next connection look outdated.
    table_.close_if(peer, "the server has connected from its listed address", [&hello](const Link& link) {
      return link.trust == PeerTable::Trust::listed_process && link.process() == process_of(hello);
    });
  }
  if (is_old) {
    return formats::Verdict::outdated;
  }
  table_.close_if(peer, "the server has reconnected", is_rival);
  return formats::Verdict::welcome;
}

void PeerAcceptor::answer(Link& link, formats::Verdict verdict) {
  formats::encode_hello_answer(link.pipe.outgoing(), formats::HelloAnswer{.feature_level = config_.supported_level,
                                                                          .sender = config_.self,
                                                                          .verdict = verdict,
                                                                          .origin = config_.origin,
                                                                          .pinned_level = config_.pinned_level});
}

void PeerAcceptor::warn_of_verdict(const Link& link, const formats::Hello& hello, formats::Verdict verdict) {
  table_.warn(hello.sender.server, false,
              fmt::format("server {} at {} was refused: {}. Remote: {}; local: {}", raw(hello.sender.server),
                          link.address.host(), formats::describe(verdict), formats::describe(hello.sender),
                          formats::describe(config_.self)));
}

// Refuses a hello whose sender cannot be verified, without acting on its claims. A sender that would be refused anyway
// gets the real reason, because a removed server has no listed address and could never be verified. Any other sender is
// asked to retry, which gives this server time to find it at its listed address.
void PeerAcceptor::turn_away(Link& link, const formats::Hello& hello) {
  const NodeId id = hello.sender.server;
  const formats::Verdict verdict = judge(hello);
  PeerTable::Neighbour* const neighbour = table_.find(id);
  if (neighbour != nullptr) {
    dialer_.seek(*neighbour);
  }
  if (neighbour != nullptr && neighbour->doubts.has_lasted(peer_handshake_timeout_ms, clock_.now)) {
    ++stats_.refused;
    table_.warn(id, false,
                fmt::format("a machine at {0} claims to be server {1}, and is refused: it does not connect from the "
                            "address of server {1}, and is not found there. {2}",
                            link.address.host(), raw(id), unlisted_machine_advice));
  } else if (verdict != formats::Verdict::welcome) {
    ++stats_.refused;
    warn_of_verdict(link, hello, verdict);
  }
  answer(link, verdict == formats::Verdict::welcome ? formats::Verdict::contested : verdict);
  (void)link.pipe.flush();
  table_.close(link, "it is not known to come from the listed machine");
}

void PeerAcceptor::review_unknown_ids() {
  for (auto place = table_.links().begin(); place != table_.links().end();) {
    Link& link = (place++)->second;  // Advance the iterator first, because the link may be erased.
    if (link.trust != PeerTable::Trust::unknown_id) {
      continue;
    }
    link.trust = screen_.judge(link, link.peer, link.process(), link.lane);
    if (link.trust == PeerTable::Trust::none) {
      table_.close(link, "it is not known to come from the listed machine");
    }
  }
}

bool PeerAcceptor::read_hello(Link& link) {
  const auto greeting = formats::decode_hello(link.pipe.greeting());
  if (greeting && !*greeting) {
    return true;  // The hello is incomplete.
  }
  if (!greeting) {
    constexpr char tls_handshake_record = 0x16;
    const bool is_tls = link.pipe.greeting().front() == tls_handshake_record && !link.pipe.connection().is_encrypted();
    refuse(link, is_tls ? "it uses TLS, but this server has neither clusterSecretFile nor sslQuorum"
                        : greeting.error().message);
    return false;
  }
  const formats::Hello& hello = (*greeting)->value;
  if (const Result<void> certified = check_credentials(link, hello.sender.server); !certified) {
    refuse(link, certified.error().message);
    return false;
  }
  link.trust = screen_.judge(link, hello.sender.server, process_of(hello), hello.lane);
  if (link.trust == PeerTable::Trust::none) {
    turn_away(link, hello);
    return false;
  }
  const formats::Verdict verdict = admit(link, hello);
  answer(link, verdict);
  if (verdict != formats::Verdict::welcome) {
    ++stats_.refused;
    // Connections of one process often arrive out of order when a partition heals, which deserves no warning.
    const PeerTable::Neighbour* const known = table_.find(hello.sender.server);
    const bool has_crossed =
        verdict == formats::Verdict::outdated && known != nullptr && known->start == hello.sender.start;
    if (verdict == formats::Verdict::version) {
      table_.note_incompatible(hello.sender.server, hello.versions);
    } else if (!has_crossed && verdict != formats::Verdict::contested) {
      warn_of_verdict(link, hello, verdict);
    }
    (void)link.pipe.flush();
    table_.close(link, formats::describe(verdict));
    return false;
  }
  link.peer = hello.sender.server;
  link.lane = hello.lane;
  link.connection = hello.connection;
  link.announced_address = hello.origin.address;
  link.birth = hello.origin.birth;
  link.pinned_level = hello.pinned_level;
  link.version = formats::common_version(formats::known_versions, hello.versions).value_or(0);
  table_.open(link, (*greeting)->bytes, hello.sender, formats::within_pin(hello.feature_level, hello.pinned_level));
  table_.want_flush(link);
  return true;
}

}  // namespace quorate::host
