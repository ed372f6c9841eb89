// Basic Paxos as a protocol of the lab.

#include "simulation/lab/framework/protocol.hpp"

#include "simulation/lab/paxos/server.hpp"

namespace quorate::lab {
namespace basic_paxos {
namespace {

class Synod final : public Cluster {
 public:
  Synod(World& world, const Setup& setup, const Options& options)
      : world_(world),
        variant_(setup.variant),
        options_(options),
        disks_(setup.servers),
        checker_(world, options.accept_quorum) {}

  [[nodiscard]] std::vector<NodeInfo> nodes() const override {
    std::vector<NodeInfo> all(disks_.size());
    for (std::size_t at = 0; at < all.size(); ++at) {
      all[at].name = fmt::format("A{}", at + 1);
    }
    return all;
  }

  [[nodiscard]] std::unique_ptr<Node> boot(Id id) override {
    return make_server(variant_, {.world = world_, .options = options_, .disk = disks_[id - 1], .checker = checker_},
                       id);
  }

  void check(Id id) override {
    if (!world_.is_up(id)) {
      checker_.crashed(id, disks_[id - 1]);
    }
  }

  void check_liveness() override {
    for (Id id = 1; id <= options_.servers; ++id) {
      if (server(id).is_proposing()) {
        world_.violate("termination", fmt::format("{} still waits for a value to be chosen", world_.name(id)));
      }
    }
  }

  // Four clients compete for each instance.
  [[nodiscard]] std::string workload(std::uint64_t number) override {
    return fmt::format("write {} {}:v{}", 1 + world_.random().below(options_.servers), (number + 3) / 4, number);
  }

  // These faults exercise the rules of phase 1. They let accepts reach only some acceptors, or hide that a value is
  // chosen.
  [[nodiscard]] std::string random_fault(Prng& random) override {
    const std::uint64_t server = 1 + random.below(options_.servers);
    const Words faults{"cut all all chosen", "cut all all accepted", fmt::format("cut {} > all accept", server),
                       fmt::format("cut all > {} accept", server)};
    return faults[random.below(faults.size())];
  }

  Result<void> command(const Words& words) override {
    if (words[0] == "back-off") {
      if (words[1] != "on" && words[1] != "off") {
        return invalid(fmt::format("expected on or off, not '{}'", words[1]));
      }
      options_.backs_off = words[1] == "on";
      return {};
    }
    const Result<Id> id = world_.parse_node(words[1]);
    const Result<std::int64_t> instance = parse_in_range(words.size() > 2 ? words[2] : "1", 1, instances_max);
    if (!id || !instance) {
      return std::unexpected(id ? instance.error() : id.error());
    }
    if (!world_.is_running(*id)) {
      return invalid(fmt::format("{} is not running", world_.name(*id)));
    }
    server(*id).ask(static_cast<std::uint64_t>(*instance));
    return {};
  }

  void describe(Fields& fields) const override {
    fields.add("values-chosen", checker_.ledger().chosen_count())
        .add("first-value", checker_.ledger().chosen(1).value_or("none"));
  }

 private:
  [[nodiscard]] Server& server(Id id) const { return static_cast<Server&>(world_.node(id)); }

  World& world_;
  std::string variant_;
  Options options_;
  std::vector<Disk> disks_;
  Checker checker_;
};

Result<std::unique_ptr<Cluster>> create_synod(World& world, const Setup& setup) {
  const auto quorum = [&](std::string_view name) {
    return setup.number(name) == 0 ? setup.servers / 2 + 1 : static_cast<Id>(setup.number(name));
  };
  const Options options{.servers = setup.servers,
                        .prepare_quorum = quorum("prepare-quorum"),
                        .accept_quorum = quorum("accept-quorum"),
                        .retry = setup.number("retry"),
                        .backs_off = setup.is_on("back-off"),
                        .is_detailed = setup.is_on("detail")};
  if (std::max(options.prepare_quorum, options.accept_quorum) > setup.servers ||
      options.prepare_quorum + options.accept_quorum <= setup.servers) {
    return invalid(fmt::format(
        "prepare-quorum {} and accept-quorum {} do not fit {} servers: each must be at most {}, and their sum more",
        options.prepare_quorum, options.accept_quorum, setup.servers, setup.servers));
  }
  return std::make_unique<Synod>(world, setup, options);
}

std::vector<LegendEntry> paxos_legend() {
  return {
      {"prepare", "", "Phase 1a, the prepare request: asks the acceptors to refuse lower ballots."},
      {"promise", "", "Phase 1b: gives that promise, and reports what the acceptor has accepted."},
      {"accept", "", "Phase 2a, the accept request: proposes a value in a ballot."},
      {"accepted", "", "Phase 2b: the acceptor has stored the proposal."},
      {"refusal", "",
       "Names the higher ballot that the acceptor has promised. The paper suggests it as an optimisation."},
      {"question", "", "A learner asks what is chosen. The paper gives this message no name."},
      {"chosen", "", "Tells a learner what is chosen. The paper gives this message no name."},
  };
}

}  // namespace
}  // namespace basic_paxos

Protocol paxos_protocol() {
  Protocol protocol;
  protocol.name = "paxos";
  protocol.summary = "Basic Paxos: proposers, acceptors and learners choose one value, without a leader.";
  protocol.promises = {
      "At most one value is chosen in an instance, and it is one that was proposed.",
      "This holds when messages are lost, repeated, delayed or reordered, and when servers crash and restart.",
      "A proposer that is left undisturbed gets a value chosen in two round trips, if a quorum answers.",
      "The quorums of the two phases may differ in size, as long as they intersect each other."};
  protocol.limits = {
      "It does not promise to finish: two proposers can overtake each other forever. Random back-off "
      "makes that unlikely.",
      "The chosen value may be another proposer's, and a value that a minority accepted may still win.",
      "It chooses one value. Each further value needs an instance of its own, with both phases.",
      "It does not survive an acceptor that loses its disk or lies."};
  protocol.message_types = {basic_paxos::Packet::types.begin(), basic_paxos::Packet::types.end()};
  protocol.legend = basic_paxos::paxos_legend();
  protocol.counters = {"phase-1", "phase-2"};
  protocol.invariants = basic_paxos::Checker::invariants();
  protocol.invariants.push_back({"termination", "After the faults have ended, every proposer learns a value."});
  protocol.liveness = "termination";
  protocol.variants = basic_paxos::variants();
  protocol.parameters = {
      {"prepare-quorum", "0", "0..9", "The promises that phase 1 needs; 0 means a majority."},
      {"accept-quorum", "0", "0..9", "The acceptances that phase 2 needs; 0 means a majority."},
      {"retry", "20ms", "10ms..1s", "The base of a proposer's random timeout, which doubles with each attempt."},
      {"back-off", "on", "on|off", "If off, a proposer tries again as soon as it sees a higher ballot."},
      {"detail", "off", "on|off", "Whether the story tells each promise, acceptance and refusal."}};
  protocol.commands = {{"ask", "NODE [INSTANCE]", "A learner asks the others for the chosen value."},
                       {"back-off", "on|off", "Changes the parameter of this name during a run."}};
  protocol.servers = 5;
  protocol.servers_min = 2;
  protocol.survives = all_faults;
  protocol.random_run = {.busy = seconds(1), .quiet = seconds(8), .request_interval = ms(8), .fault_interval = ms(60)};
  protocol.create = basic_paxos::create_synod;
  return protocol;
}

}  // namespace quorate::lab
