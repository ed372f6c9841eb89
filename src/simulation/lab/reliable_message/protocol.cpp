#include "simulation/lab/framework/protocol.hpp"

#include <array>

#include "simulation/lab/reliable_message/reliable_message.hpp"

namespace quorate::lab {
namespace reliable_message {
namespace {

class Pipeline final : public Cluster {
 public:
  Pipeline(World& world, const Setup& setup)
      : world_(world),
        options_{setup.number("retry"), static_cast<unsigned>(setup.number("attempts")), setup.variant} {}

  [[nodiscard]] std::vector<NodeInfo> nodes() const override {
    return {{"producer", "service"}, {"broker", "broker"}, {"consumer", "service"}};
  }
  std::unique_ptr<Node> boot(Id id) override {
    if (id == producer_id) {
      return std::make_unique<Producer>(world_, options_, produced_);
    }
    if (id == broker_id) {
      return std::make_unique<Broker>(world_, options_, queue_);
    }
    return std::make_unique<Consumer>(world_, options_, consumed_);
  }
  [[nodiscard]] Id leader() const override { return producer_id; }
  std::string workload(std::uint64_t /*number*/) override { return "write producer order"; }
  std::string random_fault(Prng& random) override {
    constexpr std::array<const char*, 3> faults = {"fail producer", "fail consumer 3", "reject"};
    return faults[random.below(faults.size())];
  }

  Result<void> command(const Words& words) override {
    auto& consumer = static_cast<Consumer&>(world_.node(consumer_id));
    if (words[0] == "reject") {
      ++consumer.rejections;
      return {};
    }
    if (words[0] == "redeliver") {
      if (!world_.is_up(broker_id)) {
        return invalid("the broker is down");
      }
      static_cast<Broker&>(world_.node(broker_id)).redeliver();
      return {};
    }
    const Result<Id> id = world_.parse_node(words[1]);
    const Result<std::int64_t> count = parse_in_range(words.size() > 2 ? words[2] : "1", 0, 1'000'000);
    if (!id || !count) {
      return std::unexpected(id ? count.error() : id.error());
    }
    if (*id == broker_id) {
      return invalid("only the producer and the consumer run transactions");
    }
    (*id == consumer_id ? consumer.failures : static_cast<Producer&>(world_.node(producer_id)).failures) = *count;
    return {};
  }

  void check(Id id) override {
    if (id == broker_id) {
      return;
    }
    std::int64_t consumed = 0;
    for (const auto& [number, outcome] : consumed_.outcomes) {
      if (outcome != Outcome::committed) {
        continue;
      }
      ++consumed;
      if (produced_.outcome_of(number) != Outcome::committed) {
        world_.violate("no-phantom",
                       fmt::format("the consumer processed message {}, but its transaction is not committed", number));
      }
    }
    if (consumed_.total != consumed) {
      world_.violate("processed-once",
                     fmt::format("the consumer ran {} transactions for {} messages", consumed_.total, consumed));
    }
  }

  void check_liveness() override {
    for (const auto& [number, outcome] : produced_.outcomes) {
      const auto queued = queue_.find(number);
      const bool has_alarm = queued != queue_.end() && queued->second == Stage::dead_letter;
      if (outcome == Outcome::committed && consumed_.outcome_of(number) != Outcome::committed && !has_alarm) {
        world_.violate("agreement-or-alarm",
                       fmt::format("the producer committed {}, the consumer did not, and there is no alarm", number));
      }
    }
  }

 private:
  World& world_;
  Options options_;
  Database produced_;
  Queue queue_;
  Database consumed_;
};

}  // namespace
}  // namespace reliable_message

Protocol reliable_message_protocol() {
  Protocol p;
  p.name = "reliable-message";
  p.summary = "Transactional messages: a broker carries a committed local transaction to a consumer";
  p.promises = {
      "The consumer processes a message only if the producer's transaction committed, and at most once.",
      "A committed transaction is in the end processed by the consumer, compensated, or reported by an alarm.",
      "The producer commits without waiting for the consumer.",
  };
  p.limits = {
      "The two sides disagree for a while, and there is no order among messages.",
      "The producer's transaction cannot be rolled back, only compensated by a new one.",
      "After an alarm, an operator has to act. The consumer may or may not have processed that message.",
  };
  p.message_types = types_of(reliable_message::Message{});
  p.counters = {"check_backs"};
  p.invariants = {
      {"no-phantom", "The consumer processes only messages whose transaction is committed at the producer."},
      {"processed-once", "The consumer processes a message at most once."},
      {"agreement-or-alarm", "After the faults end, every committed transaction is processed or has an alarm."},
  };
  p.liveness = "agreement-or-alarm";
  p.variants = {
      {"no-check-back", "The broker never asks about a prepared message, so a lost confirmation loses it."},
      {"unrecorded-roll-back",
       "The producer answers a check-back with a roll-back, and still lets the transaction run."},
      {"deliver-prepared", "The broker delivers a message before it is confirmed."},
      {"not-idempotent", "The consumer processes every delivery."},
  };
  p.parameters = {
      {"retry", "100ms", "20ms..200ms", "The time until a message is repeated or the broker checks back."},
      {"attempts", "5", "1..10", "How often a message is prepared or delivered before its sender gives up."}};
  p.commands = {{"fail", "NODE [COUNT]", "The next COUNT transactions of the producer or consumer fail (default 1)."},
                {"reject", "", "The consumer rejects the next message for good."},
                {"redeliver", "", "An operator puts the broker's dead letters back into the queue."}};
  p.servers_min = 3;
  p.servers_max = 3;
  p.survives = all_faults;
  p.create = create_cluster<reliable_message::Pipeline>;
  return p;
}

}  // namespace quorate::lab
