#pragma once

#include "replicated_log/host/peers/peer_dialer.hpp"
#include "replicated_log/host/peers/peer_screen.hpp"
#include "replicated_log/host/peers/peer_table.hpp"

namespace quorate::host {

// Accepts inbound connections on the peer port, and decides from each hello whether to admit its sender.
//
// Non-members must not be able to lock a member out by using up resources. So a connection that is not admitted yet
// gets only a descriptor and a small buffer, and has a deadline. The number of such connections is limited, and so is
// the number of bootstrap connections.
class PeerAcceptor {
 public:
  using Link = PeerTable::Link;

  PeerAcceptor(const PeerPortConfig& config, const PeerClock& clock, Transport& transport, PeerTable& table,
               PeerDialer& dialer, PeerPortStats& stats)
      : config_(config),
        clock_(clock),
        transport_(transport),
        table_(table),
        dialer_(dialer),
        stats_(stats),
        screen_(config, clock, transport, table) {}

  // Sets the removed servers whose ids a membership change wants to add again. When such a server connects, the refusal
  // tells it to rejoin with an empty data directory.
  void set_wanted(paxos::Seats seats) { wanted_ = std::move(seats); }
  // Accepts a bounded number of connections from the listener with this number.
  void accept(std::uint32_t listener);
  // Resumes accepting if the system had run out of memory for connections.
  void tick();
  // Answers the peer's hello once it has arrived completely. Returns false if the link was refused and closed.
  [[nodiscard]] bool read_hello(Link& link);
  // Checks again each link that was admitted because its server id had no listed address, and closes it if it is no
  // longer trusted. Call it when the peers have changed.
  void review_unknown_ids();
  // Closes, counts and logs a link that has not been admitted.
  void refuse(Link& link, std::string_view why);

 private:
  void limit_pending_links();
  [[nodiscard]] Result<void> check_credentials(const Link& link, NodeId claimed) const;
  [[nodiscard]] formats::Verdict judge(const formats::Hello& hello) const;
  [[nodiscard]] formats::Verdict admit(const Link& arrival, const formats::Hello& hello);
  void answer(Link& link, formats::Verdict verdict);
  void turn_away(Link& link, const formats::Hello& hello);
  void warn_of_verdict(const Link& link, const formats::Hello& hello, formats::Verdict verdict);

  const PeerPortConfig& config_;
  const PeerClock& clock_;
  Transport& transport_;
  PeerTable& table_;
  PeerDialer& dialer_;
  PeerPortStats& stats_;
  PeerScreen screen_;
  paxos::Seats wanted_;
  bool is_paused_ = false;
};

}  // namespace quorate::host
