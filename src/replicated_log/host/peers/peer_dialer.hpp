#pragma once

#include "replicated_log/host/peers/peer_table.hpp"

namespace quorate::host {

// Makes this server's outbound links: it decides which lanes to dial and when, does the DNS lookups, sends the hello
// and checks the answer.
//
// Each lane of a peer has at most one outbound link, and each peer has at most one DNS lookup in progress. Nothing here
// blocks. If a lookup fails, the peer's last known addresses stay in use.
class PeerDialer {
 public:
  using Link = PeerTable::Link;

  // The reasons that peers have given for refusing this server. Once set, a flag is never cleared.
  struct Refusals {
    bool is_wanted_anew = false;
    bool is_removed = false;
    bool is_copy = false;
    bool is_superseded = false;
  };

  PeerDialer(const PeerPortConfig& config, PeerClock& clock, Transport& transport, PeerTable& table,
             PeerPortStats& stats);

  // While set, control lanes are also dialed to peers that are not members.
  void set_probing(bool is_probing) { is_probing_ = is_probing; }
  // Dials each lane of the peer that needs a link and whose backoff has passed.
  void dial_due(PeerTable::Neighbour& neighbour);
  // Resolves the peer's name again, and redials without waiting for the backoff.
  void redial_now(NodeId peer);
  // Finds out who answers at the peer's address, because a hello with its id could not be trusted (S-309).
  void seek(PeerTable::Neighbour& neighbour);
  void on_lookups_finished();

  // Handles the end of the TCP connect. Returns true if the link is ready for its hello, and false if it is closed or
  // has started a TLS handshake.
  [[nodiscard]] bool finish_connect(Link& link);
  // Closes a link whose TLS or SASL handshake failed. The next attempt tries the next cluster secret, or plaintext.
  void fail_handshake(Link& link, std::string_view why);
  void send_hello(Link& link);
  // Reads the peer's answer to our hello, and opens the link if the answer is acceptable. Returns false if the link was
  // closed.
  [[nodiscard]] bool read_answer(Link& link);
  [[nodiscard]] const Refusals& refusals() const { return refusals_; }

 private:
  using Neighbour = PeerTable::Neighbour;
  using Redial = PeerTable::Redial;

  [[nodiscard]] bool needs_link(const Neighbour& neighbour, formats::Lane lane) const;
  void dial(Neighbour& neighbour, formats::Lane lane);
  [[nodiscard]] std::optional<net::Address> next_address(Neighbour& neighbour, Redial& redial);
  void start_lookup(Neighbour& neighbour);
  void use_addresses(Neighbour& neighbour, const Lookup::Addresses& addresses);
  void on_connect_failed(Neighbour& neighbour, formats::Lane lane, const net::Address& address, const Error& error);
  // `is_put_off` says that the peer, rather than this server, has asked for another attempt.
  void try_again(Link& link, bool is_put_off);
  void give_up(Link& link, std::string_view why);
  void close_refused(Link& link, std::string_view why);

  const PeerPortConfig& config_;
  PeerClock& clock_;
  Transport& transport_;
  PeerTable& table_;
  PeerPortStats& stats_;
  std::uint64_t last_connection_;
  bool is_probing_ = false;
  Refusals refusals_;
};

}  // namespace quorate::host
