#pragma once

#include <string_view>

#include "simulation/lab/zab/peer.hpp"

namespace quorate::lab::zab {

// The follower's steps of Zab's three phases (f.1.1 to f.3.2 in section IV of the paper). An observer takes the same
// steps, but gets only committed transactions. The virtual functions are the rules that the wrong variants break.
class Follower : public Role {
 public:
  Follower(Peer& peer, Id leader) : Role(peer), leader_(leader) {}

  void start() override;
  void on_packet(Id from, const Packet& packet) override;
  void on_timer(std::string_view name) override;
  void submit(const Request& request) override { send(Forward{.request = request}); }
  void close_channels() override { send(Close{}); }

 protected:
  // Makes the leader's history and epoch durable, and then calls acknowledge_leader().
  virtual void store_synchronised_state();
  virtual void on(const Proposal& proposal);
  [[nodiscard]] virtual Peer::Arrival admit(Channel& channel, const Packet& packet) {
    return Peer::admit(channel, packet);
  }

  void store_history(std::function<void()> then = {});
  void store_current_epoch(std::function<void()> then = {});
  void acknowledge_leader();
  void send(Message message) { peer_.send(leader_, channel_, std::move(message)); }

 private:
  void on(const NewEpoch& offer);
  void on(const Trunc& trunc);
  void on(const Diff& diff);
  void on(const Snap& snap) { staged_ = snap.state; }
  void on(const NewLeader& announcement);
  void on(const UpToDate& up_to_date);
  void on(const Commit& commit);
  void on(const Inform& inform);
  void on(const Ping& ping) { send(ping); }
  void on(const Close& close);
  void on(const auto& /*message for a leader*/) {}

  Id leader_;
  Channel channel_;
  History staged_;     // The history that synchronisation is building.
  Zxid synchronised_;  // The last zxid of that history when NEWLEADER arrived.
};

}  // namespace quorate::lab::zab
