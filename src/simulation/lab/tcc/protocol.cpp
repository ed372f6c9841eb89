#include "simulation/lab/framework/protocol.hpp"

#include <array>
#include <map>
#include <utility>

#include "simulation/lab/tcc/tcc.hpp"

namespace quorate::lab {
namespace tcc {
namespace {

class Shop final : public Cluster {
 public:
  Shop(World& world, const Setup& setup) : world_(world), options_{setup.number("timeout"), setup.variant} {}

  [[nodiscard]] std::vector<NodeInfo> nodes() const override {
    return {{"coordinator", "coordinator"}, {"stock", "service"}, {"payment", "service"}, {"shipping", "service"}};
  }
  std::unique_ptr<Node> boot(Id id) override {
    if (id == coordinator_id) {
      return std::make_unique<Coordinator>(world_, options_, journal_);
    }
    return std::make_unique<Service>(world_, id, options_, ledgers_[id]);
  }
  [[nodiscard]] Id leader() const override { return coordinator_id; }
  std::string workload(std::uint64_t /*number*/) override { return "write coordinator order"; }
  std::string random_fault(Prng& random) override {
    const std::int64_t service = random.between(2, world_.size());
    return fmt::format("fail {} {}", service, random.chance(1, 2) ? "try" : "confirm");
  }

  Result<void> command(const Words& words) override {
    const Result<Id> id = world_.parse_node(words[1]);
    const Result<std::int64_t> count = parse_in_range(words.size() > 3 ? words[3] : "1", 0, 1'000'000);
    if (!id || !count) {
      return std::unexpected(id ? count.error() : id.error());
    }
    if (*id == coordinator_id || (words[2] != "try" && words[2] != "confirm")) {
      return invalid("expected a service, and then 'try' or 'confirm'");
    }
    auto& service = static_cast<Service&>(world_.node(*id));
    (words[2] == "try" ? service.failing_tries : service.failing_confirms) = *count;
    return {};
  }

  void check(Id id) override {
    Ledger& ledger = ledgers_[id];
    Tally& tally = tallies_[id];
    for (const std::uint64_t order : std::exchange(ledger.touched, {})) {
      const Branch branch = ledger.branches.at(order);
      --tally.counts[std::exchange(tally.branches[order], branch)];
      ++tally.counts[branch];
      if ((branch == Branch::confirmed || branch == Branch::cancelled) &&
          outcomes_.try_emplace(order, branch).first->second != branch) {
        world_.violate("all-or-nothing",
                       fmt::format("order {} is confirmed at one service and cancelled at another", order));
      }
    }
    const std::int64_t tried = tally.counts[Branch::tried];
    const std::int64_t confirmed = tally.counts[Branch::confirmed];
    if (ledger.reserved != tried || ledger.spent != confirmed ||
        ledger.available != initial_units - tried - confirmed) {
      world_.violate("conservation",
                     fmt::format("{} has {} units reserved and {} spent, for {} tried and {} confirmed orders",
                                 world_.name(id), ledger.reserved, ledger.spent, tried, confirmed));
    }
  }

  void check_liveness() override {
    for (Id id = coordinator_id + 1; id <= world_.size(); ++id) {
      for (const auto& [order, branch] : ledgers_[id].branches) {
        if (branch == Branch::tried) {
          world_.violate("no-stuck-reservation",
                         fmt::format("{} still reserves a unit for order {}", world_.name(id), order));
        }
      }
    }
  }

 private:
  // A ledger's branches as of the last check, and how many are in each state, so that a check need not count them all.
  struct Tally {
    std::map<std::uint64_t, Branch> branches;
    std::map<Branch, std::int64_t> counts;
  };

  World& world_;
  Options options_;
  Journal journal_;
  std::array<Ledger, 5> ledgers_;  // Indexed by node id.
  std::array<Tally, 5> tallies_;
  std::map<std::uint64_t, Branch> outcomes_;  // Each order's outcome at the first service that finished it.
};

}  // namespace
}  // namespace tcc

Protocol tcc_protocol() {
  Protocol p;
  p.name = "tcc";
  p.summary = "Try-Confirm-Cancel: three services reserve, and then all spend or all give back";
  p.promises = {
      "An order is confirmed at all services or at none in the end.",
      "Calls may be lost, repeated or late: each takes effect once, an empty cancel releases nothing, and a try after "
      "its cancel is refused.",
      "No service holds a lock between calls, so an unfinished order does not block others.",
  };
  p.limits = {
      "There is no isolation: others see reservations, and orders that only some services have confirmed.",
      "Confirm and cancel must succeed in the end. They are repeated for ever.",
      "Reservations stay while the coordinator is down.",
  };
  p.message_types = types_of(tcc::Message{});
  p.invariants = {
      {"all-or-nothing", "No order is confirmed at one service and cancelled at another."},
      {"conservation", "A service has reserved one unit for each tried order and spent one for each confirmed order."},
      {"no-stuck-reservation", "After the faults end, every reservation is spent or released."},
  };
  p.liveness = "no-stuck-reservation";
  p.variants = {
      {"empty-cancel-releases", "A cancel releases a unit even if its try never arrived."},
      {"accept-late-try", "An empty cancel leaves no record, so a late try reserves a unit for ever."},
      {"not-idempotent", "A repeated confirm spends another unit."},
      {"cancel-after-confirm", "The coordinator cancels the order when a confirm fails."},
  };
  p.parameters = {{"timeout", "100ms", "20ms..1s", "How long the coordinator waits before it cancels or repeats."}};
  p.commands = {
      {"fail", "SERVICE try|confirm [COUNT]", "The service's next COUNT calls of that kind fail (default 1)."}};
  p.servers_min = 3;
  p.servers_max = 3;
  p.survives = all_faults;
  p.create = create_cluster<tcc::Shop>;
  return p;
}

}  // namespace quorate::lab
