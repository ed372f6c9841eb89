#pragma once

// Carries messages between the peer port and the node, the bootstrap protocol and the membership manager, and paces
// the heartbeats. It decides nothing about membership: it reports the state of the links to
// node::MembershipManager, and makes the port do what that returns.

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "formats/peer/peer_message.hpp"
#include "host/common/peer_options.hpp"
#include "host/disk/storage_service.hpp"
#include "host/peers/heartbeat_pace.hpp"
#include "host/peers/last_words.hpp"
#include "host/peers/peer_port.hpp"
#include "host/startup/founding_desk.hpp"
#include "net/listener.hpp"
#include "net/poller.hpp"
#include "node/membership_manager.hpp"
#include "paxos/cluster.hpp"

namespace quorate::host {

class PeerService {
 public:
  // All that is referred to outlives the desk.
  PeerService(PeerOptions options, StorageService& storage, const paxos::Cluster& cluster, net::Poller& poller,
              std::vector<net::Listener> listeners, node::Node& node, LastWords& last_words);

  // ---- Once a turn, in this order.
  void on_ready(const net::Ready& ready, MonoTime now) { port_.on_ready(ready, now); }
  // Reads the links and hands the node what came.
  void receive(MonoTime now);
  // At once, with one system call a link. If they are only commit notices, and a few entries are about to be applied
  // whose replies this server's own clients wait for, they stay queued until flush().
  void send(const std::vector<formats::PeerEnvelope>& messages);
  // After the replies of the turn have left.
  void flush() { port_.flush(); }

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
  void reset_traffic() { port_.reset_traffic(); }
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }
  // When this server began to lead, if it leads.
  [[nodiscard]] MonoTime led_since() const { return membership_.led_since(); }
  [[nodiscard]] const PeerPortStats& link_stats() const { return port_.stats(); }
  // Whether the log, and not the files, may know best where a member is (reconfigEnabled, reconfigMovesServers).
  [[nodiscard]] bool may_reconfig_move() const { return membership_.may_reconfig_move(); }
  // Where clients find this server, by the committed configuration; 0: it does not say.
  [[nodiscard]] std::uint16_t client_port() const;
  // The connected follower to hand leadership to; 0: there is none.
  // Not `last`, if there is another one.
  [[nodiscard]] NodeId successor(NodeId last) const;
  // See MembershipManager::must_reset().
  [[nodiscard]] bool must_begin_anew() const;
  // Whether this sole voter waits for other voters by server lines that have changed since.
  [[nodiscard]] bool must_restart_with_new_lines() const { return must_restart_; }
  // Whether the file no longer lists this server.
  [[nodiscard]] bool is_leaving() const { return unlisted_since_.has_value(); }

 private:
  class PortLinks final : public node::PeerLinks {
   public:
    explicit PortLinks(const PeerPort& port) : port_(port) {}
    [[nodiscard]] State state_of(NodeId peer) const override;
    [[nodiscard]] paxos::Seats strangers() const override { return port_.strangers(); }

   private:
    const PeerPort& port_;
  };

  void set_peers(node::PeerList list, MonoTime now);
  void follow_server_lines(MonoTime now);
  void write_log_lines();
  [[nodiscard]] bool is_led(MonoTime now) const;
  void take_founding(MonoTime now);
  void answer_founding(MonoTime now);
  void ask_absent();
  void tell_difference(MonoTime now);
  void tell_other_cluster(MonoTime now);

  const PeerOptions options_;
  node::Node& node_;
  LastWords& last_words_;
  LossWatch& loss_;
  const formats::PeerIdentity self_;
  std::vector<formats::ServerLine> listed_;  // The server lines in force.
  std::optional<MonoTime> unlisted_since_;
  bool must_restart_ = false;
  PeerPort port_;
  PortLinks links_{port_};
  FoundingDesk founding_;
  node::MembershipManager membership_;
  HeartbeatPace pace_;
  MonoTime turn_{};  // When the current one began.
  MonoTime next_round_{};
  MonoTime hurries_until_{};  // A peer is known to be dead, so an election is due.
  std::optional<Error> failed_;
  std::string difference_;  // Between the server lines and the members.
  MonoTime differs_since_{};
  bool is_difference_told_ = true;
  MonoTime look_for_others_{};
  std::set<NodeId> ended_processes_;
  std::vector<LinkEvent> events_;
  std::vector<PeerPort::Received> messages_;
  std::vector<PeerPort::FoundingReceived> questions_;
};

}  // namespace quorate::host
