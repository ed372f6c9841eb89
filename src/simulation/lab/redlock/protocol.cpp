#include "simulation/lab/framework/protocol.hpp"

#include "simulation/lab/redlock/redlock.hpp"

namespace quorate::lab {
namespace redlock {
namespace {

// The nodes are numbered in this order: the stores, the clients A and B, and the resource.
class Deployment final : public Cluster {
 public:
  Deployment(World& world, const Setup& setup) : world_(world) {
    options_.is_fenced = setup.text("lock") == "fenced";
    options_.stores = options_.is_fenced ? 1 : setup.servers;
    options_.resource = options_.stores + 3;
    options_.ttl = setup.number("ttl");
    options_.work = setup.number("work");
    options_.variant = setup.variant;
  }

  [[nodiscard]] std::vector<NodeInfo> nodes() const override {
    std::vector<NodeInfo> all(options_.stores, NodeInfo{options_.is_fenced ? "service" : "", "store"});
    all.insert(all.end(), {{"A", "client"}, {"B", "client"}, {"resource", "resource", false}});
    return all;
  }
  std::unique_ptr<Node> boot(Id id) override {
    if (id <= options_.stores) {
      return std::make_unique<Store>(world_, id, options_, lease_, has_started_);
    }
    if (id == options_.resource) {
      return std::make_unique<Resource>(world_, id, register_);
    }
    return std::make_unique<Client>(world_, id, options_);
  }
  void start() override { has_started_ = true; }
  std::string workload(std::uint64_t number) override { return number % 2 == 1 ? "write A next" : "write B next"; }
  // Every write increments the counter, whatever its value is.
  std::string value_in_story(std::string_view /*value*/) const override { return "the counter's next number"; }

  // For RedLock, restarts several stores at once. For the fenced lock, injects the pauses and clock jumps that it
  // tolerates.
  std::string random_fault(Prng& random) override {
    if (!options_.is_fenced) {
      return fmt::format("restart 1-{}", random.between(1, options_.stores));
    }
    const Id victim = options_.stores + 1 + static_cast<Id>(random.below(2));
    if (random.chance(1, 2) && world_.is_running(victim)) {
      return fmt::format("pause {} {}", victim, format_duration(options_.ttl * 3 / 2));
    }
    return "clock service +" + format_duration(options_.ttl);
  }

  void check(Id /*id*/) override {
    if (!options_.is_fenced && client(0).is_holder() && client(1).is_holder()) {
      world_.violate("mutual-exclusion", "A and B both believe that they hold the lock");
    }
    if (register_.counter != register_.writers.size()) {
      world_.violate("no-lost-update",
                     fmt::format("the counter is {} after {} increments", register_.counter, register_.writers.size()));
    }
  }
  void check_liveness() override {
    if (!client(0).is_idle() || !client(1).is_idle()) {
      world_.violate("progress", "a client still waits for the lock or holds it");
    }
  }
  [[nodiscard]] std::vector<Named> inapplicable() const override {
    return options_.is_fenced ? std::vector<Named>{{"mutual-exclusion", "the fenced lock does not promise it"}}
                              : std::vector<Named>();
  }

 private:
  [[nodiscard]] const Client& client(Id index) const {
    return static_cast<const Client&>(world_.node(options_.stores + 1 + index));
  }

  World& world_;
  Options options_;
  Lease lease_;
  Register register_;
  bool has_started_ = false;
};

}  // namespace
}  // namespace redlock

Protocol redlock_protocol() {
  Protocol p;
  p.name = "redlock";
  p.summary = "RedLock on independent stores, and the same clients with a fenced lock";
  p.promises = {
      "At most one client holds RedLock, as long as pauses, delays and clock errors are small beside the lock's time, "
      "and a restarted store stays away for that time.",
      "The lock is available while a majority of the stores is, and a dead holder's lock expires.",
      "With lock=fenced, no update is lost under any timing, because the resource refuses stale tokens.",
  };
  p.limits = {
      "RedLock has two holders after a long pause of a holder, a jump of a store's clock, or a store's restart without "
      "its data and without the delay.",
      "RedLock issues no rising token, so the resource cannot tell a stale holder from the current one.",
      "A fenced lock can have two believed holders too. It protects only a resource that checks the token.",
  };
  p.message_types = types_of(redlock::Message{});
  p.counters = {"refusals"};
  p.invariants = {
      {"mutual-exclusion", "At most one client believes that it holds RedLock. The fenced lock does not promise this."},
      {"no-lost-update", "The resource's counter equals the number of increments that it accepted."},
      {"progress", "After the faults end, both clients finish."},
  };
  p.liveness = "progress";
  p.variants = {
      {"no-restart-delay", "A restarted store serves at once, although it has forgotten its lease."},
      {"unlock-any-owner", "A store deletes the lease without comparing the owner value."},
      {"half-is-enough", "A client needs N/2 grants, rounded down, instead of one more."},
      {"full-validity", "A client does not subtract the time that it spent acquiring the lock."},
      {"no-expiry", "A store keeps a lease until it is unlocked, even if its holder is dead."},
  };
  p.parameters = {{"lock", "redlock", "redlock|fenced", "RedLock, or one durable lock service with fencing tokens."},
                  {"ttl", "1s", "1s..2s", "How long a store keeps a lease."},
                  {"work", "200ms", "1ms..500ms", "How long a holder works between its read and its write."}};
  p.servers = 5;
  p.survives = {.loss = true, .duplication = true, .delay = true, .partition = true, .crash = true};
  p.create = create_cluster<redlock::Deployment>;
  return p;
}

}  // namespace quorate::lab
