#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/protocol.hpp"
#include "simulation/lab/zab/election.hpp"
#include "simulation/lab/zab/peer.hpp"

namespace quorate::lab::zab {

// Makes the three parts of a server. A wrong variant (L-311) replaces one or two of them.
struct Parts {
  std::unique_ptr<Election> (*election)(Id self, std::size_t quorum);
  std::unique_ptr<Role> (*leader)(Peer& peer);
  std::unique_ptr<Role> (*follower)(Peer& peer, Id leader);
};
[[nodiscard]] std::vector<Named> variants();
// An empty name gives the correct parts.
[[nodiscard]] Parts parts_of(std::string_view variant);

// A Zab server. It is LOOKING until an election ends, then leads, follows or observes until that role fails, and then
// looks again.
class Server : public Peer {
 public:
  Server(World& world, Id id, const Options& settings, Disk& durable, const Parts& parts);

  void start() override { look(); }
  void on_payload(Id from, const Payload& payload) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void on_request(const Request& request) override;
  void describe(NodeState& state) const override;

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] Phase phase() const { return role_ ? role_->phase() : Phase::election; }
  [[nodiscard]] const Election& election() const { return *election_; }
  [[nodiscard]] std::uint64_t roles_ended() const { return roles_ended_; }

 private:
  void look();
  void on(Id from, const Notification& notification);
  void narrate(Id from, const Notification& notification, Election::Rule rule) const;
  void await_better_vote();
  void notify(Id to);
  void notify_voters();
  void take_role();
  void end_role_if_over();

  Parts parts_;
  State state_ = State::looking;
  std::unique_ptr<Election> election_;
  bool is_finalizing_ = false;
  std::unique_ptr<Role> role_;
  std::map<Id, Packet> early_followers_;  // FOLLOWERINFO from servers that finished the election before this one.
};

}  // namespace quorate::lab::zab
