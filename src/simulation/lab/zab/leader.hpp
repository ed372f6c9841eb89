#pragma once

#include <map>
#include <string_view>

#include "simulation/lab/zab/peer.hpp"

namespace quorate::lab::zab {

// The leader's steps of Zab's three phases (l.1.1 to l.3.4 in section IV of the paper). The virtual functions are the
// rules that the wrong variants break.
class Leader : public Role {
 public:
  using Role::Role;

  void start() override;
  void on_packet(Id from, const Packet& packet) override;
  void on_timer(std::string_view name) override;
  void submit(const Request& request) override;
  void close_channels() override;

 protected:
  // Whether a follower's history is more recent than the leader's, which the election should have ruled out.
  [[nodiscard]] virtual bool is_ahead(const AckEpoch& ack) const;

 private:
  // How far a learner has come. Each stage begins when the message of its name is sent or received.
  enum class Stage { follower_info, new_epoch, ack_epoch, new_leader, ack_new_leader, up_to_date };

  // A follower, an observer, or the leader itself, which has no channel but counts in every quorum.
  struct Learner {
    Channel channel;
    Stage stage = Stage::follower_info;
    Epoch accepted_epoch = 0;
    bool is_first_ack = true;
    Zxid last;  // The end of its durable history, as far as the leader knows.
    Time silence = 0;
  };

  void on(Id from, const FollowerInfo& info);
  void on(Id from, const AckEpoch& ack);
  void on(Id from, const AckNewLeader& ack);
  void on(Id /*from*/, const Forward& forward) { submit(forward.request); }
  void on(Id from, const Ack& ack);
  void on(Id from, const Close& /*close*/) { drop(from); }
  void on(Id /*from*/, const auto& /*ping, or a message for a follower*/) {}

  void advance();
  void propose_epoch();
  void begin_synchronisation();
  void synchronise(Id id, Learner& learner);
  void establish();
  void commit();
  void drop(Id id);
  void send(Id to, Message message);
  [[nodiscard]] bool has_quorum(bool (*holds)(const Learner&)) const;

  Epoch epoch_ = 0;  // e' in the paper; 0 until a quorum has connected.
  std::map<Id, Learner> learners_;
  // Each learner's latest channel id. It keeps a duplicate FOLLOWERINFO from reopening a closed channel.
  std::map<Id, std::uint64_t> last_channel_;
};

}  // namespace quorate::lab::zab
