#include "simulation/lab/best_effort/best_effort.hpp"

#include <algorithm>

namespace quorate::lab::best_effort {

void Sender::start() {
  for (const auto& [event, entry] : outbox_.entries) {
    if (entry.status == Outbox::Status::pending && options_.variant != "forget-retries") {
      set_timer("retry", options_.retry, event);
    }
  }
}

void Sender::on_request(const Request& request) {
  if (request.is_read) {
    reply(request.id, false, "the sender takes only writes");
    return;
  }
  persist([this, event = request.id] {
    reply(event, true);  // The event has happened, whether or not the receiver ever hears of it.
    attempt(event);
  });
}

void Sender::on_timer(std::string_view /*name*/, std::uint64_t event) {
  persist([this, event] { attempt(event); });
}

// The attempt is counted on disk before it is made, so that restarts cannot exceed the limit.
void Sender::attempt(std::uint64_t event) {
  Outbox::Entry& entry = outbox_.entries[event];
  outbox_.last_written = event;
  if (entry.status != Outbox::Status::pending) {
    return;
  }
  if (entry.attempts >= options_.attempts && options_.variant != "retry-for-ever") {
    say("The sender gives up on event {}.", event);
    entry.status = Outbox::Status::given_up;
    return;
  }
  ++entry.attempts;
  say_detail("The sender notifies event {}: attempt {} of {}.", event, entry.attempts, options_.attempts);
  send(receiver_id, Notify{{event}});
  set_timer("retry", options_.retry * entry.attempts, event);
}

void Sender::on_message(Id from, const Message& message) {
  if (const auto* ack = std::get_if<Ack>(&message)) {
    cancel_timer("retry", ack->event);
    persist([this, event = ack->event] {
      outbox_.entries[event].status = Outbox::Status::acknowledged;
      outbox_.last_written = event;
    });
    return;
  }
  Missed missed;
  for (const auto& [event, entry] : outbox_.entries) {
    if (entry.status == Outbox::Status::given_up) {
      missed.events.push_back(event);
    }
  }
  send(from, std::move(missed));
}

void Sender::describe(NodeState& state) const {
  const auto having = [this](Outbox::Status status) {
    return std::ranges::count_if(outbox_.entries, [status](const auto& one) { return one.second.status == status; });
  };
  state.role = "sender";
  state.fields.add("pending", having(Outbox::Status::pending))
      .add("acknowledged", having(Outbox::Status::acknowledged));
  state.fields.add("given_up", having(Outbox::Status::given_up));
}

void Receiver::on_message(Id /*from*/, const Message& message) {
  if (const auto* notice = std::get_if<Notify>(&message)) {
    process(notice->event);
  } else if (const auto* missed = std::get_if<Missed>(&message)) {
    say("The receiver's query finds {} that the sender gave up.", missed->events.size());
    for (const std::uint64_t event : missed->events) {
      process(event);
    }
  }
}

void Receiver::process(std::uint64_t event) {
  if (options_.variant == "ack-before-store") {
    send(sender_id, Ack{{event}});
  }
  persist([this, event] {
    if (inbox_.events.insert(event).second || options_.variant == "not-idempotent") {
      say_detail("The receiver processes event {}.", event);
      ++inbox_.processed;
    } else {
      say("The receiver has seen event {} before, and only answers.", event);
    }
    send(sender_id, Ack{{event}});
  });
}

void Receiver::describe(NodeState& state) const {
  state.role = "receiver";
  state.fields.add("processed", inbox_.processed);
}

}  // namespace quorate::lab::best_effort
