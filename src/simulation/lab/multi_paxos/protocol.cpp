// Multi-Paxos as a protocol of the lab, with its invariant checks (L-210).

#include "simulation/lab/framework/protocol.hpp"

#include <algorithm>
#include <iterator>

#include "simulation/lab/consensus/reply_checker.hpp"
#include "simulation/lab/multi_paxos/server.hpp"

namespace quorate::lab {
namespace multi_paxos {
namespace {

class Parliament final : public Cluster {
 public:
  Parliament(World& world, const Setup& setup)
      : world_(world),
        variant_(setup.variant),
        options_{.servers = setup.servers,
                 .heartbeat = setup.number("heartbeat"),
                 .election = setup.number("election"),
                 .batch = static_cast<std::size_t>(setup.number("batch")),
                 .window = static_cast<std::size_t>(setup.number("window")),
                 .checkpoint = static_cast<std::size_t>(setup.number("checkpoint")),
                 .is_detailed = setup.is_on("detail"),
                 .announces_choices = setup.is_on("announce"),
                 .answers_heartbeats = setup.is_on("heartbeat-replies")},
        disks_(setup.servers),
        checked_(setup.servers),
        ledger_(world, options_.quorum()),
        replies_(world, ReplyChecker::Reads::linearizable, ""),
        has_reads_(setup.is_on("reads") || setup.variant == "local-reads") {
    ledger_.requested(std::string(no_op));
  }

  [[nodiscard]] std::vector<NodeInfo> nodes() const override { return std::vector<NodeInfo>(disks_.size()); }

  [[nodiscard]] std::unique_ptr<Node> boot(Id id) override {
    checked_[id - 1].applied = 0;
    return make_server(variant_, world_, id, options_, disks_[id - 1], ledger_);
  }

  void check(Id id) override {
    const Disk& disk = disks_[id - 1];
    Progress& checked = checked_[id - 1];
    if (disk.promised < checked.promised || (!disk.votes.empty() && disk.promised < disk.votes.back().ballot)) {
      world_.violate("promise-kept",
                     fmt::format("{} has gone back to ballot {}", server_name(id), ballot_text(disk.promised)));
    }
    checked.promised = disk.promised;
    for (; checked.votes < disk.votes.size(); ++checked.votes) {
      const Vote& vote = disk.votes[checked.votes];
      ledger_.accepted(id, vote.instance, vote.ballot, vote.value);
    }
    for (const Values& applied = server(id).applied(); checked.applied < applied.size(); ++checked.applied) {
      ledger_.learned(id, checked.applied + 1, applied[checked.applied]);
    }
    while (const std::optional<std::string> value = ledger_.chosen(replies_.committed_count() + 1)) {
      replies_.committed(*value == no_op ? std::nullopt : value);
    }
    replies_.check();
  }

  [[nodiscard]] std::string workload(std::uint64_t number) override {
    return has_reads_ ? read_or_nothing(number, options_.servers) : "";
  }
  void requested(Id id, const Request& request) override { replies_.requested(id, request); }
  void replied(std::uint64_t request, bool is_ok, std::string_view result) override {
    replies_.replied(request, is_ok, result);
  }

  void check_liveness() override {
    if (leader() == 0 || server(leader()).has_open_instances()) {
      world_.violate("progress", leader() == 0 ? "there is no leader" : "the leader still has open instances");
    }
    for (Id id = 1; id <= options_.servers; ++id) {
      if (world_.is_up(id) && server(id).applied().size() != ledger_.chosen_count()) {
        world_.violate("progress", fmt::format("{} has applied {} of {} chosen values", server_name(id),
                                               server(id).applied().size(), ledger_.chosen_count()));
      }
    }
  }

  [[nodiscard]] Id leader() const override {
    return newest_leader(
        options_.servers, [this](Id id) { return server(id).is_leader(); },
        [this](Id id) { return server(id).ballot(); });
  }

  void describe(Fields& fields) const override { fields.add("values-chosen", ledger_.chosen_count()); }

 private:
  // How much of a server's state has been checked.
  struct Progress {
    Ballot promised;
    std::size_t votes = 0;
    std::size_t applied = 0;
  };

  [[nodiscard]] const Server& server(Id id) const { return static_cast<const Server&>(world_.node(id)); }

  World& world_;
  std::string variant_;
  Options options_;
  std::vector<Disk> disks_;
  std::vector<Progress> checked_;
  Ledger ledger_;
  ReplyChecker replies_;
  bool has_reads_;
};

std::vector<LegendEntry> multi_paxos_legend() {
  return {
      {"prepare", "", "Phase 1a, the prepare request: asks the acceptors to refuse lower ballots."},
      {"promise", "", "Phase 1b: gives that promise, and reports what the acceptor has accepted."},
      {"accept", "", "Phase 2a, the accept request: proposes a value in a ballot."},
      {"accepted", "", "Phase 2b: the acceptor has stored the proposal."},
      {"refusal", "",
       "Names the higher ballot that the acceptor has promised. The paper suggests it as an optimisation."},
      {"question", "", "A learner asks what is chosen. The paper gives this message no name."},
      {"chosen", "", "Tells a learner what is chosen. The paper gives this message no name."},
      {"heartbeat", "", "Shows that the leader is alive. The paper leaves the election of a leader open."},
      {"heartbeat-reply", "", "Answers a heartbeat. Only a leader with a lease or a quorum check would need it."},
      {"commit", "", "Announces chosen instances at once. The paper has no such message."},
  };
}

}  // namespace
}  // namespace multi_paxos

Protocol multi_paxos_protocol() {
  Protocol protocol;
  protocol.name = "multi-paxos";
  protocol.summary = "Multi-Paxos: a log of Paxos instances, with one prepare for all of them.";
  protocol.promises = {
      "All servers apply the same values in the same order, and an acknowledged write is never lost.",
      "This holds under loss, duplication, delay, partitions and crashes, and when several servers believe they lead.",
      "A stable leader needs one round trip for a command. Phase 1 runs once for each leader.",
      "Any server can lead, even one with an empty log: it learns what it lacks in phase 1."};
  protocol.limits = {
      "Nothing is chosen without a majority, or while leaders keep deposing each other.",
      "A leader's later command can survive while an earlier one becomes a no-op. There is no primary order as in Zab.",
      "A write that fails at a change of leader may still be chosen.",
      "This implementation has a fixed membership and no leases; reads go through the log."};
  protocol.message_types = types_of(multi_paxos::Message{});
  protocol.legend = multi_paxos::multi_paxos_legend();
  protocol.counters = {"phase-1", "phase-2", "no-ops"};
  protocol.invariants = Ledger::invariants();
  protocol.invariants.push_back(
      {"promise-kept", "An acceptor's promised ballot never decreases, and is never below an accepted one."});
  std::ranges::copy(ReplyChecker::invariants(ReplyChecker::Reads::linearizable),
                    std::back_inserter(protocol.invariants));
  protocol.invariants.push_back(
      {"progress", "After the faults have ended, there is a leader and every server applies all chosen values."});
  protocol.liveness = "progress";
  protocol.variants = multi_paxos::variants();
  protocol.parameters = {
      {"heartbeat", "50ms", "1ms..10s", "The interval between a leader's heartbeats."},
      {"election", "300ms", "1ms..60s", "A server starts a ballot after one to two times this without a leader."},
      {"batch", "64", "1..10000", "The most values in one message to a lagging server."},
      {"window", "64", "1..10000", "The most instances that a leader keeps open."},
      {"checkpoint", "25", "1..1000000", "The number of instances from one checkpoint to the next."},
      {"announce", "off", "on|off", "Whether the leader announces each choice at once, or with its next message."},
      {"heartbeat-replies", "off", "on|off", "Whether followers answer heartbeats, as those of Raft and Zab do."},
      reads_parameter(),
      {"detail", "off", "on|off", "Whether the story tells what happens in each instance."}};
  protocol.survives = all_faults;
  protocol.random_run = {
      .busy = seconds(6), .quiet = seconds(3), .request_interval = ms(60), .fault_interval = ms(500)};
  protocol.create = create_cluster<multi_paxos::Parliament>;
  return protocol;
}

}  // namespace quorate::lab
