#include "simulation/lab/framework/protocol.hpp"

#include "simulation/lab/two_phase_commit/two_phase_commit.hpp"

namespace quorate::lab {
namespace two_phase_commit {
namespace {

class Databases final : public Cluster {
 public:
  Databases(World& world, const Setup& setup)
      : world_(world), options_{setup.number("timeout"), setup.variant}, logs_(setup.servers + 2) {}

  [[nodiscard]] std::vector<NodeInfo> nodes() const override {
    std::vector<NodeInfo> all = {{.name = "coordinator", .kind = "coordinator"}};
    for (char name = 'A'; all.size() + 1 < logs_.size(); ++name) {
      all.push_back({.name = std::string(1, name), .kind = "participant"});
    }
    return all;
  }
  std::unique_ptr<Node> boot(Id id) override {
    if (id == coordinator_id) {
      return std::make_unique<Coordinator>(world_, options_, logs_[id]);
    }
    return std::make_unique<Participant>(world_, id, options_, logs_[id]);
  }
  [[nodiscard]] Id leader() const override { return coordinator_id; }
  std::string workload(std::uint64_t number) override { return fmt::format("write coordinator v{}", number); }
  std::string random_fault(Prng& random) override { return fmt::format("refuse {}", random.between(2, world_.size())); }

  Result<void> command(const Words& words) override {
    const Result<Id> id = world_.parse_node(words[1]);
    if (!id) {
      return std::unexpected(id.error());
    }
    if (*id == coordinator_id) {
      return invalid("only a participant votes");
    }
    static_cast<Participant&>(world_.node(*id)).refuse_next();
    return {};
  }

  // A step writes at most one record, so only that transaction can have gone wrong.
  void check(Id id) override {
    const std::uint64_t transaction = logs_[id].last_written;
    const Id committed = find(transaction, State::committed);
    if (committed == 0) {
      return;
    }
    if (const Id aborted = find(transaction, State::aborted); aborted != 0) {
      world_.violate("atomicity", fmt::format("{} committed T{}, and {} aborted it", world_.name(committed),
                                              transaction, world_.name(aborted)));
    }
    for (Id other = coordinator_id + 1; other <= world_.size(); ++other) {
      if (static_cast<const Participant&>(world_.node(other)).state_of(transaction) == State::unknown) {
        world_.violate("unanimity", fmt::format("{} committed T{}, for which {} has no vote", world_.name(committed),
                                                transaction, world_.name(other)));
      }
    }
  }

  void check_liveness() override {
    for (Id id = 1; id <= world_.size(); ++id) {
      for (const auto& [transaction, state] : logs_[id].states) {
        if (state == State::prepared) {
          world_.violate("termination", fmt::format("{} is still locked by T{}", world_.name(id), transaction));
        }
      }
    }
  }

 private:
  // A node whose log has the transaction in this state, or 0.
  [[nodiscard]] Id find(std::uint64_t transaction, State state) const {
    for (Id id = 1; id <= world_.size(); ++id) {
      if (logs_[id].state_of(transaction) == state) {
        return id;
      }
    }
    return 0;
  }

  World& world_;
  Options options_;
  std::vector<Log> logs_;  // Indexed by node id.
};

}  // namespace
}  // namespace two_phase_commit

Protocol two_phase_commit_protocol() {
  Protocol p;
  p.name = "2pc";
  p.summary = "Two-phase commit: a coordinator commits a transaction at all participants or at none";
  p.promises = {
      "A transaction commits at every participant or at none, whatever crashes and whatever messages are lost.",
      "It commits only if every participant voted yes.",
      "Once all nodes run and can reach each other, every transaction is decided and its locks are released.",
  };
  p.limits = {
      "One failed participant aborts every transaction: it needs everybody, where consensus needs a majority.",
      "It blocks. If the coordinator fails after all have voted yes, the participants keep their locks until it "
      "returns.",
      "A node that loses its log can break atomicity.",
  };
  p.message_types = types_of(two_phase_commit::Message{});
  p.counters = {"aborts"};
  p.invariants = {
      {"atomicity", "No transaction is committed at one node and aborted at another."},
      {"unanimity", "Every participant has a vote for a committed transaction."},
      {"termination", "After the faults end, no participant stays prepared."},
  };
  p.liveness = "termination";
  p.variants = {
      {"vote-before-log", "A participant votes yes before its prepare record is durable."},
      {"announce-before-log", "The coordinator sends commit before its decision is durable."},
      {"abort-on-timeout", "A prepared participant that hears nothing rolls back, to avoid blocking."},
      {"majority-commits", "The coordinator commits on a majority of the votes, as Raft would."},
      {"never-ask", "A prepared participant waits for the decision without asking, so a lost abort locks it for ever."},
  };
  p.parameters = {{"timeout", "100ms", "20ms..1s", "How long the coordinator waits; participants wait twice as long."}};
  p.commands = {{"refuse", "NODE", "The participant votes no on the next transaction."}};
  p.servers_min = 2;
  p.survives = all_faults;
  p.create = create_cluster<two_phase_commit::Databases>;
  return p;
}

}  // namespace quorate::lab
