#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/multi_paxos/messages.hpp"

namespace quorate::lab::multi_paxos {

struct Options {
  Id servers = 0;
  Time heartbeat = 0;
  Time election = 0;           // Timeouts are drawn from this to twice this.
  std::size_t batch = 0;       // The most values in one answer to a lagging learner.
  std::size_t window = 0;      // The most instances that a leader has open for clients.
  std::size_t checkpoint = 0;  // Instances from one checkpoint to the next.
  bool is_detailed = false;
  bool announces_choices = false;
  bool answers_heartbeats = false;

  [[nodiscard]] std::size_t quorum() const { return servers / 2 + 1; }
};

// A Multi-Paxos server: proposer, acceptor and learner of a sequence of instances, after section 3 of Lamport's "Paxos
// Made Simple" (2001). The virtual functions are the rules that the wrong variants break.
class Server : public TypedNode<Message> {
 public:
  Server(World& world, Id id, const Options& options, Disk& disk);

  void start() override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void on_request(const Request& request) override;
  void describe(NodeState& state) const override;

  [[nodiscard]] bool is_leader() const { return role_ == Role::leader; }
  [[nodiscard]] const Ballot& ballot() const { return ballot_; }
  [[nodiscard]] const Values& applied() const { return applied_; }
  [[nodiscard]] bool has_open_instances() const { return !open_.empty(); }

 protected:
  enum class Role { follower, candidate, leader };

  // An instance in phase 2.
  struct Open {
    std::string value;
    std::set<Id> acceptors;
    bool is_overdue = false;  // It was open at the last heartbeat too.
  };

  // Proposer.
  void campaign();
  virtual void run_phase_one();
  void on(Id from, const Promise& promise);
  void lead();
  virtual void complete(Instance instance);
  virtual Instance take_instance() { return next_++; }
  void propose(Instance instance, const std::string& value);
  void on(Id from, const Accepted& accepted);
  void on(Id from, const Refusal& refusal);
  void send_heartbeats();
  void observe(const Ballot& ballot);
  void reset_election_timer();

  // Acceptor.
  bool admits(Id from, const Ballot& ballot);
  void on(Id from, const Prepare& prepare);
  virtual void on(Id from, const Accept& accept);

  // Learner.
  void on(Id from, const Heartbeat& heartbeat);
  void on(Id /*from*/, const HeartbeatReply& /*reply*/) {}
  void on(Id /*from*/, const Commit& commit) { learn_from_leader(commit.ballot, commit.chosen); }
  void on(Id from, const Question& question) { answer(from, question); }
  virtual void answer(Id from, const Question& question);
  void on(Id from, const Chosen& chosen);
  void learn_from_leader(const Ballot& ballot, Instance chosen);
  void learn_all(Instance from, const Values& values);
  virtual void learn(Instance instance, const std::string& value);
  void apply(const std::string& value);
  [[nodiscard]] Instance first_unapplied() const { return applied_.size() + 1; }

  const Options& options_;
  Disk& disk_;

  Role role_ = Role::follower;
  Ballot ballot_;   // This server's latest own ballot.
  Ballot highest_;  // The highest ballot that it has heard of.
  std::set<Id> promises_;
  std::map<Instance, Vote> reported_;  // For each instance, the vote with the highest ballot among the promises.
  Instance next_ = 1;
  std::map<Instance, Open> open_;
  std::map<Instance, Request> requests_;

  Ballot promised_;
  std::map<Instance, Vote> votes_;

  std::map<Instance, std::string> chosen_;  // Chosen values that wait for an earlier instance.
  Values applied_;
  Instance checkpoint_ = 0;
};

// The wrong variants (L-211). An empty name gives the correct server. Clients' values are reported to `ledger`.
[[nodiscard]] std::vector<Named> variants();
[[nodiscard]] std::unique_ptr<Server> make_server(std::string_view variant, World& world, Id id, const Options& options,
                                                  Disk& disk, Ledger& ledger);

}  // namespace quorate::lab::multi_paxos
