#pragma once

// The other servers, as the loop deals with them: what comes over their links goes to the replica, and what the replica
// has to say goes out. Who they are follows the log's configuration; who belongs to no cluster yet is answered, and
// admitted where this server leads (design chapters 5 and 10).

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "net/listener.hpp"
#include "net/poller.hpp"
#include "paxos/cluster.hpp"
#include "raft/entry.hpp"
#include "replica/members/held_entries.hpp"
#include "replica/members/joiners.hpp"
#include "replica/members/listings.hpp"
#include "replica/replica.hpp"
#include "server/config/config.hpp"
#include "server/peers/founding_desk.hpp"
#include "server/peers/heartbeat_pace.hpp"
#include "server/peers/peer_port.hpp"
#include "server/process/last_words.hpp"
#include "storage/data_directory.hpp"
#include "wire/peer_message.hpp"

namespace quorate::server {

class PeerDesk {
 public:
  // All that is referred to outlives the desk.
  PeerDesk(const Config& config, storage::DataDirectory& directory, const paxos::Cluster& cluster, net::Poller& poller,
           std::vector<net::Listener> listeners, replica::Replica& replica, LastWords& last_words);

  // ---- Once a turn, in this order.
  void on_ready(const net::Ready& ready, MonoTime now) { port_.on_ready(ready, now); }
  // Reads the links and hands the replica what came.
  void receive(MonoTime now);
  // At once, with one system call a link.
  void send(const std::vector<wire::PeerEnvelope>& messages);

  // See PeerPort. It is sent at once.
  bool send_status(NodeId to, ByteView payload);
  [[nodiscard]] std::vector<PeerPort::StatusReceived> take_status() { return port_.take_status(); }
  // The servers whose processes were found to have ended since the last call.
  [[nodiscard]] std::set<NodeId> take_ended_processes() { return std::exchange(ended_processes_, {}); }

  // Once a second: who the peers are, and who is missing.
  void tick(MonoTime now);

  [[nodiscard]] bool has_work() const { return port_.has_work(); }
  // By when the next turn has to come: heartbeats and elections count on the loop's ticks.
  // `is_idle`: nothing but the peers' links has had anything to do of late.
  [[nodiscard]] MonoTime deadline(MonoTime now, bool is_idle) const;
  [[nodiscard]] const PeerPort& port() const { return port_; }
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }
  // When this server began to lead, if it leads.
  [[nodiscard]] MonoTime led_since() const { return led_since_; }
  [[nodiscard]] const PeerPortStats& link_stats() const { return port_.stats(); }
  // Whether the log, and not the files, may know best where a member is (reconfigEnabled, reconfigMovesServers).
  [[nodiscard]] bool may_reconfig_move() const;
  // Where clients find this server, by the committed configuration; 0: it does not say.
  [[nodiscard]] std::uint16_t client_port() const;
  // The follower that has most of the log, to hand leadership to; 0: there is none.
  // Not `last`, if there is another one.
  [[nodiscard]] NodeId successor(NodeId last) const;
  // The cluster has removed this server, knows it, and asks for it again: with a data directory that begins anew, since
  // the old one never counts again. Or it has refused this server as a copy (F-706).
  [[nodiscard]] bool must_begin_anew() const;

 private:
  void follow_configuration(MonoTime now);
  void look_elsewhere(MonoTime now);
  void note_relocation();
  [[nodiscard]] replica::RestartCheck::Incumbent incumbent_of(NodeId id);
  void remember_members(const raft::Configuration& configuration);
  [[nodiscard]] paxos::Seats wanted_anew() const;
  [[nodiscard]] std::uint32_t common_level() const;
  void take_founding(MonoTime now);
  void answer_founding(MonoTime now);
  void manage_members(MonoTime now);
  void add_listed_voters();
  void admit(MonoTime now);
  bool retire_unlisted(MonoTime now);
  [[nodiscard]] std::map<NodeId, std::string> may_return() const;
  [[nodiscard]] bool has_old_member() const;
  void ask_absent();
  [[nodiscard]] bool is_namesake_of_member(const paxos::Seat& seat) const;
  void tell_of_twin(NodeId id, bool is_member_here);
  void note_return(const paxos::Seat& seat);
  void say(std::string words, bool is_warning);
  void tell_difference(MonoTime now);
  void tell_other_cluster(MonoTime now);

  const Config& config_;
  replica::Replica& replica_;
  LastWords& last_words_;
  const wire::PeerIdentity self_;
  bool is_copy_;                                     // Its data directory is, and nobody has led it since.
  const raft::Configuration initial_;                // The cluster's first configuration.
  bool is_relocated_ = false;                        // Only the addresses in zoo.cfg are dialed (relocation.hpp).
  std::optional<raft::Configuration> first_served_;  // The configuration when this server began to serve.
  replica::HeldEntries held_;
  PeerPort port_;
  FoundingDesk founding_;
  replica::Joiners joiners_;
  replica::Listings listings_;
  HeartbeatPace pace_;
  MonoTime turn_{};  // When the current one began.
  MonoTime next_management_{};
  std::optional<raft::LogId> followed_;             // The configuration that the port knows.
  paxos::Seats seen_;                               // By id, the data directory that was a member last.
  std::map<NodeId, raft::Member> former_;           // The same as a member, and never one that is still awaited.
  std::map<NodeId, std::string> departed_;          // Replica::departed(), as the port knows it.
  std::map<NodeId, paxos::Incarnation> returning_;  // Who answers where a change of the members looks for a server.
  std::vector<NodeId> elsewhere_;                   // Served::elsewhere,
  MonoTime next_look_{};                            // and when that is thought over.
  MonoTime hurries_until_{};                        // Somebody is known to be dead: an election is due.
  std::optional<Term> led_term_;
  MonoTime led_since_{};
  std::optional<Error> failed_;
  std::vector<std::string> said_;  // What joiners_ had to say of late.
  std::string difference_;         // Between the server lines and the members,
  MonoTime look_for_others_{};
  MonoTime differs_since_{};
  bool is_difference_told_ = true;
  std::set<NodeId> ended_processes_;
  std::vector<LinkEvent> events_;
  std::vector<PeerPort::Received> messages_;
  std::vector<PeerPort::FoundingReceived> questions_;
  std::vector<paxos::FoundingEnvelope> answers_;
};

}  // namespace quorate::server
