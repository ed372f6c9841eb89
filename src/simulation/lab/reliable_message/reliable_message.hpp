#pragma once

// Transactional messages: a producer's local transaction and a consumer's are joined through a broker, in five steps.
//   1. The producer sends a prepared message, which the consumer cannot see.
//   2. The broker stores it and answers.
//   3. The producer runs its local transaction.
//   4. The producer confirms the message or rolls it back. If the broker hears neither, it checks back.
//   5. The broker delivers a confirmed message until the consumer has run its own transaction.
// If the consumer rejects the message, the producer compensates. If it never answers, the broker raises an alarm.

#include <map>
#include <variant>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::reliable_message {

inline constexpr Id producer_id = 1;
inline constexpr Id broker_id = 2;
inline constexpr Id consumer_id = 3;

struct About {
  std::uint64_t number = 0;
  void describe(Fields& fields) const { fields.add("number", number); }
};
using Prepare = Tagged<"prepare", About>;
using Stored = Tagged<"stored", About>;
using Confirm = Tagged<"confirm", About>;
using RollBack = Tagged<"roll-back", About>;
using CheckBack = Tagged<"check-back", About>;
using Deliver = Tagged<"deliver", About>;
using Reject = Tagged<"reject", About>;
using Compensate = Tagged<"compensate", About>;
using Done = Tagged<"done", About>;
using Message = std::variant<Prepare, Stored, Confirm, RollBack, CheckBack, Deliver, Reject, Compensate, Done>;

struct Options {
  Time retry = 0;
  unsigned attempts = 0;
  std::string variant;
};

// The durable state of the producer or the consumer. An outcome is written in the same transaction as the total.
enum class Outcome : std::uint8_t { none, committed, rolled_back, compensated };
struct Database {
  [[nodiscard]] Outcome outcome_of(std::uint64_t number) const {
    const auto found = outcomes.find(number);
    return found == outcomes.end() ? Outcome::none : found->second;
  }

  std::map<std::uint64_t, Outcome> outcomes;
  std::int64_t total = 0;  // Each transaction adds one.
};

// The broker's durable state: the messages that it is not done with.
enum class Stage : std::uint8_t { prepared, confirmed, compensating, dead_letter };
using Queue = std::map<std::uint64_t, Stage>;

class Producer final : public TypedNode<Message> {
 public:
  Producer(World& world, const Options& options, Database& database)
      : TypedNode(world, producer_id), options_(options), database_(database) {}

  void on_request(const Request& request) override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t number) override;
  void describe(NodeState& state) const override;

  std::int64_t failures = 0;  // How many of the next local transactions fail.

 private:
  void run_transaction(std::uint64_t number);
  void report(std::uint64_t number);

  const Options& options_;
  Database& database_;
  std::map<std::uint64_t, unsigned> prepares_;  // How often each unanswered Prepare has been sent.
};

class Broker final : public TypedNode<Message> {
 public:
  Broker(World& world, const Options& options, Queue& queue)
      : TypedNode(world, broker_id), options_(options), queue_(queue) {}

  void start() override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t number) override;
  void describe(NodeState& state) const override;

  // An operator puts the dead letters back into the queue.
  void redeliver();

 private:
  void handle(Id from, const Message& message);
  void pursue(std::uint64_t number);
  void remove(std::uint64_t number);

  const Options& options_;
  Queue& queue_;
  std::map<std::uint64_t, unsigned> deliveries_;
};

class Consumer final : public TypedNode<Message> {
 public:
  Consumer(World& world, const Options& options, Database& database)
      : TypedNode(world, consumer_id), options_(options), database_(database) {}

  void on_message(Id from, const Message& message) override;
  void describe(NodeState& state) const override;

  std::int64_t failures = 0;    // How many of the next transactions fail, and may be tried again.
  std::int64_t rejections = 0;  // How many of the next messages are rejected permanently.

 private:
  void consume(std::uint64_t number);

  const Options& options_;
  Database& database_;
};

}  // namespace quorate::lab::reliable_message
