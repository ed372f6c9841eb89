#include "simulation/lab/framework/protocol.hpp"

#include "simulation/lab/best_effort/best_effort.hpp"

namespace quorate::lab {
namespace best_effort {
namespace {

class Parties final : public Cluster {
 public:
  Parties(World& world, const Setup& setup)
      : world_(world),
        options_{setup.number("retry"), static_cast<unsigned>(setup.number("attempts")), setup.variant} {}

  [[nodiscard]] std::vector<NodeInfo> nodes() const override {
    return {{"sender", "service"}, {"receiver", "service"}};
  }
  std::unique_ptr<Node> boot(Id id) override {
    if (id == sender_id) {
      return std::make_unique<Sender>(world_, options_, outbox_);
    }
    return std::make_unique<Receiver>(world_, options_, inbox_);
  }
  [[nodiscard]] Id leader() const override { return sender_id; }
  std::string workload(std::uint64_t /*number*/) override { return "write sender event"; }

  Result<void> command(const Words& /*words*/) override {
    if (!world_.is_running(receiver_id)) {
      return invalid("the receiver is not running");
    }
    static_cast<Receiver&>(world_.node(receiver_id)).reconcile();
    return {};
  }

  void check(Id /*id*/) override {
    if (inbox_.processed != inbox_.events.size()) {
      world_.violate("processed-once", fmt::format("the receiver ran {} transactions for {} events", inbox_.processed,
                                                   inbox_.events.size()));
    }
    const auto found = outbox_.entries.find(outbox_.last_written);
    if (found == outbox_.entries.end()) {
      return;
    }
    const auto& [event, entry] = *found;
    if (entry.attempts > options_.attempts) {
      world_.violate("bounded-attempts", fmt::format("event {} was sent {} times", event, entry.attempts));
    }
    if (entry.status == Outbox::Status::acknowledged && !inbox_.events.contains(event)) {
      world_.violate("no-silent-loss",
                     fmt::format("event {} is acknowledged, but the receiver has not stored it", event));
    }
  }

  void check_liveness() override {
    for (const auto& [event, entry] : outbox_.entries) {
      if (entry.status == Outbox::Status::pending) {
        world_.violate("termination", fmt::format("event {} is neither acknowledged nor given up", event));
      }
    }
  }

  void describe(Fields& fields) const override {
    fields.add("events", outbox_.entries.size()).add("missed", outbox_.entries.size() - inbox_.events.size());
  }

 private:
  World& world_;
  Options options_;
  Outbox outbox_;
  Inbox inbox_;
};

}  // namespace
}  // namespace best_effort

Protocol best_effort_protocol() {
  Protocol p;
  p.name = "best-effort";
  p.summary = "Best-effort notification: retry a bounded number of times, then give up";
  p.promises = {
      "An event is sent at most `attempts` times, also across restarts, and processed at most once.",
      "The sender knows which events may be lost, and the receiver can query for them.",
  };
  p.limits = {
      "Delivery is not promised. If a message is lost with probability p, about p^attempts of the events are missed.",
      "An event that was given up may have arrived: the sender cannot tell a lost notification from a lost answer.",
  };
  p.message_types = types_of(best_effort::Message{});
  p.invariants = {
      {"bounded-attempts", "No event is sent more often than allowed."},
      {"processed-once", "The receiver processes an event at most once."},
      {"no-silent-loss", "An event that the sender holds as acknowledged is on the receiver's disk."},
      {"termination", "After the faults end, every event is acknowledged or given up."},
  };
  p.liveness = "termination";
  p.variants = {
      {"retry-for-ever", "The sender never gives up, so its backlog for a dead receiver has no bound."},
      {"not-idempotent", "The receiver processes every notification."},
      {"ack-before-store", "The receiver answers before the event is durable."},
      {"forget-retries", "A sender that restarts does not take up its pending events again."},
  };
  p.parameters = {{"attempts", "3", "1..10", "How often an event is sent before the sender gives up."},
                  {"retry", "50ms", "20ms..80ms", "The wait after attempt n is n times this."}};
  p.commands = {{"reconcile", "", "The receiver asks for the events that the sender has given up."}};
  p.servers = 2;
  p.servers_min = 2;
  p.servers_max = 2;
  p.survives = all_faults;
  p.create = create_cluster<best_effort::Parties>;
  return p;
}

}  // namespace quorate::lab
