#pragma once

// Best-effort notification, as payment providers and webhooks use it. The sender commits an event, and notifies the
// receiver at growing intervals until it answers or the attempts run out. The receiver can query for what it missed.

#include <map>
#include <set>
#include <variant>
#include <vector>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::best_effort {

inline constexpr Id sender_id = 1;
inline constexpr Id receiver_id = 2;

struct About {
  std::uint64_t event = 0;
  void describe(Fields& fields) const { fields.add("event", event); }
};
using Notify = Tagged<"notify", About>;
using Ack = Tagged<"ack", About>;
struct Query {
  static constexpr std::string_view type = "query";
  void describe(Fields& /*fields*/) const {}
};
struct Missed {
  static constexpr std::string_view type = "missed";
  std::vector<std::uint64_t> events;  // The events on which the sender has given up.
  void describe(Fields& fields) const { fields.add("events", events.size()); }
  [[nodiscard]] std::size_t bytes() const { return 8 + 8 * events.size(); }
};
using Message = std::variant<Notify, Ack, Query, Missed>;

struct Options {
  Time retry = 0;
  unsigned attempts = 0;
  std::string variant;
};

// The sender's durable state.
struct Outbox {
  enum class Status : std::uint8_t { pending, acknowledged, given_up };
  struct Entry {
    Status status = Status::pending;
    unsigned attempts = 0;
  };
  std::map<std::uint64_t, Entry> entries;
  std::uint64_t last_written = 0;
};

// The receiver's durable state.
struct Inbox {
  std::set<std::uint64_t> events;
  std::size_t processed = 0;
};

class Sender final : public TypedNode<Message> {
 public:
  Sender(World& world, const Options& options, Outbox& outbox)
      : TypedNode(world, sender_id), options_(options), outbox_(outbox) {}

  void start() override;
  void on_request(const Request& request) override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t event) override;
  void describe(NodeState& state) const override;

 private:
  void attempt(std::uint64_t event);

  const Options& options_;
  Outbox& outbox_;
};

class Receiver final : public TypedNode<Message> {
 public:
  Receiver(World& world, const Options& options, Inbox& inbox)
      : TypedNode(world, receiver_id), options_(options), inbox_(inbox) {}

  void on_message(Id from, const Message& message) override;
  void describe(NodeState& state) const override;

  void reconcile() { send(sender_id, Query{}); }

 private:
  void process(std::uint64_t event);

  const Options& options_;
  Inbox& inbox_;
};

}  // namespace quorate::lab::best_effort
