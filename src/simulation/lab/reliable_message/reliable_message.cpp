#include "simulation/lab/reliable_message/reliable_message.hpp"

#include <algorithm>

namespace quorate::lab::reliable_message {
namespace {

std::uint64_t number_of(const Message& message) {
  return std::visit([](const About& about) { return about.number; }, message);
}

}  // namespace

// The producer.

void Producer::on_request(const Request& request) {
  if (request.is_read) {
    reply(request.id, true, std::to_string(database_.total));
    return;
  }
  say_detail("Step 1: the producer sends message {} as prepared.", request.id);
  on_timer("prepare", request.id);
}

void Producer::on_timer(std::string_view /*name*/, std::uint64_t number) {
  if (++prepares_[number] > options_.attempts) {
    prepares_.erase(number);
    reply(number, false, "the broker does not answer");
    return;
  }
  send(broker_id, Prepare{{number}});
  set_timer("prepare", options_.retry, number);
}

void Producer::on_message(Id /*from*/, const Message& message) {
  const std::uint64_t number = number_of(message);
  if (std::holds_alternative<Stored>(message) && prepares_.erase(number) > 0) {
    cancel_timer("prepare", number);
    persist([this, number] { run_transaction(number); });
  } else if (std::holds_alternative<CheckBack>(message)) {
    persist([this, number] {
      if (database_.outcome_of(number) == Outcome::none && options_.variant != "unrecorded-roll-back") {
        // The transaction may still run later. This record makes it fail, so that the reported roll-back stays true.
        database_.outcomes[number] = Outcome::rolled_back;
      }
      report(number);
    });
  } else if (std::holds_alternative<Compensate>(message)) {
    persist([this, number] {
      if (database_.outcome_of(number) == Outcome::committed) {
        say("The producer undoes transaction {} with a compensating transaction.", number);
        database_.outcomes[number] = Outcome::compensated;
        --database_.total;
      }
      send(broker_id, Done{{number}});
    });
  }
}

void Producer::run_transaction(std::uint64_t number) {
  Outcome& outcome = database_.outcomes[number];
  if (outcome == Outcome::none && failures == 0) {
    say_detail("Step 3: the producer commits its local transaction {}.", number);
    outcome = Outcome::committed;
    ++database_.total;
  } else {
    say_detail("Step 3: the producer's local transaction {} fails.", number);
    failures -= outcome == Outcome::none ? 1 : 0;
    outcome = Outcome::rolled_back;
  }
  reply(number, outcome == Outcome::committed);
  report(number);
}

void Producer::report(std::uint64_t number) {
  if (database_.outcome_of(number) == Outcome::committed) {
    send(broker_id, Confirm{{number}});
  } else {
    send(broker_id, RollBack{{number}});
  }
}

void Producer::describe(NodeState& state) const {
  state.role = "producer";
  state.fields.add("total", database_.total);
}

// The broker. It may forget a finished message: if a late prepare brings it back, check-back and the consumer's
// records give the same result again.

void Broker::start() {
  for (const auto& [number, stage] : queue_) {
    set_timer("pursue", options_.retry, number);
  }
}

void Broker::on_message(Id from, const Message& message) {
  persist([this, from, message] { handle(from, message); });
}

void Broker::handle(Id from, const Message& message) {
  const std::uint64_t number = number_of(message);
  if (std::holds_alternative<Prepare>(message)) {
    if (queue_.try_emplace(number, Stage::prepared).second) {
      say_detail("Step 2: the broker stores message {}.", number);
      set_timer("pursue", options_.retry, number);
    }
    send(producer_id, Stored{{number}});
    if (options_.variant == "deliver-prepared") {
      send(consumer_id, Deliver{{number}});
    }
    return;
  }
  const auto found = queue_.find(number);
  if (found == queue_.end()) {
    return;
  }
  Stage& stage = found->second;
  if (std::holds_alternative<Confirm>(message) && stage == Stage::prepared) {
    say_detail("Step 4: the broker learns that message {} is confirmed.", number);
    stage = Stage::confirmed;
    pursue(number);
  } else if (std::holds_alternative<RollBack>(message) && stage == Stage::prepared) {
    say_detail("Step 4: the broker learns that message {} is rolled back, and drops it.", number);
    remove(number);
  } else if (std::holds_alternative<Reject>(message) && stage != Stage::compensating) {
    stage = Stage::compensating;
    pursue(number);
  } else if (std::holds_alternative<Done>(message) && (from == producer_id) == (stage == Stage::compensating)) {
    remove(number);
  }
}

void Broker::on_timer(std::string_view /*name*/, std::uint64_t number) {
  pursue(number);
}

// Sends the check-back, delivery or compensation that the message's stage needs, and repeats it until the stage
// changes.
void Broker::pursue(std::uint64_t number) {
  const Stage stage = queue_[number];
  if (stage == Stage::prepared && options_.variant != "no-check-back") {
    world().count("check_backs", 1);
    send(producer_id, CheckBack{{number}});
  } else if (stage == Stage::compensating) {
    send(producer_id, Compensate{{number}});
  } else if (stage == Stage::confirmed && ++deliveries_[number] <= options_.attempts) {
    send(consumer_id, Deliver{{number}});
  } else {
    persist([this, number] {
      if (const auto found = queue_.find(number); found != queue_.end() && found->second == Stage::confirmed) {
        say("Alarm: message {} is a dead letter after {} deliveries, and needs an operator.", number,
            options_.attempts);
        found->second = Stage::dead_letter;
      }
    });
    return;
  }
  set_timer("pursue", options_.retry, number);
}

void Broker::remove(std::uint64_t number) {
  queue_.erase(number);
  deliveries_.erase(number);
  cancel_timer("pursue", number);
}

void Broker::redeliver() {
  persist([this] {
    for (auto& [number, stage] : queue_) {
      if (stage == Stage::dead_letter) {
        stage = Stage::confirmed;
        deliveries_.erase(number);
        pursue(number);
      }
    }
  });
}

void Broker::describe(NodeState& state) const {
  const auto having = [this](Stage stage) {
    return std::ranges::count_if(queue_, [stage](const auto& entry) { return entry.second == stage; });
  };
  state.role = "broker";
  state.fields.add("prepared", having(Stage::prepared)).add("confirmed", having(Stage::confirmed));
  state.fields.add("compensating", having(Stage::compensating)).add("alarms", having(Stage::dead_letter));
}

// The consumer. Delivery is at least once, so it records each message in the transaction that processes it.

void Consumer::on_message(Id /*from*/, const Message& message) {
  persist([this, number = number_of(message)] { consume(number); });
}

void Consumer::consume(std::uint64_t number) {
  Outcome& outcome = database_.outcomes[number];
  if (outcome == Outcome::rolled_back || (outcome == Outcome::committed && options_.variant != "not-idempotent")) {
    say("The consumer has seen message {} before, and only answers.", number);
  } else if (failures > 0) {
    say("The consumer's transaction for message {} fails.", number);
    --failures;
    return;
  } else if (rejections > 0) {
    // The rejection is recorded, or a late delivery could succeed after the producer has compensated.
    say("The consumer rejects message {} for good.", number);
    --rejections;
    outcome = Outcome::rolled_back;
  } else {
    say_detail("Step 5: the consumer commits its transaction for message {}.", number);
    outcome = Outcome::committed;
    ++database_.total;
  }
  send(broker_id, outcome == Outcome::committed ? Message{Done{{number}}} : Message{Reject{{number}}});
}

void Consumer::describe(NodeState& state) const {
  state.role = "consumer";
  state.fields.add("total", database_.total);
}

}  // namespace quorate::lab::reliable_message
