#include "simulation/lab/tcc/tcc.hpp"

namespace quorate::lab::tcc {

// The coordinator. It records each phase before it calls the services, and repeats confirm and cancel until they
// succeed.

void Coordinator::start() {
  for (const auto& [order, phase] : journal_) {
    enter(order, phase == Phase::confirming ? Phase::confirming : Phase::cancelling);
  }
}

void Coordinator::on_request(const Request& request) {
  if (request.is_read) {
    reply(request.id, false, "the coordinator stores no data");
  } else {
    enter(request.id, Phase::trying);
  }
}

void Coordinator::enter(std::uint64_t order, Phase phase) {
  rounds_.erase(order);
  cancel_timer("answers", order);
  persist([this, order, phase] {
    journal_[order] = phase;
    if (phase == Phase::trying) {
      say_detail("The coordinator tries order {}.", order);
    } else {
      say("The coordinator {} order {}.", phase == Phase::confirming ? "confirms" : "cancels", order);
      reply(order, phase == Phase::confirming);
    }
    Round& round = rounds_[order];
    round.phase = phase;
    for (Id service = coordinator_id + 1; service <= world().size(); ++service) {
      round.waiting.insert(service);
    }
    call(order);
  });
}

void Coordinator::call(std::uint64_t order) {
  const Round& round = rounds_[order];
  for (const Id service : round.waiting) {
    if (round.phase == Phase::trying) {
      send(service, Try{{order}});
    } else if (round.phase == Phase::confirming) {
      send(service, Confirm{{order}});
    } else {
      send(service, Cancel{{order}});
    }
  }
  set_timer("answers", options_.timeout, order);
}

void Coordinator::on_message(Id from, const Message& message) {
  const std::uint64_t order = std::visit([](const About& about) { return about.order; }, message);
  const auto found = rounds_.find(order);
  if (found == rounds_.end()) {
    return;
  }
  Round& round = found->second;
  if (std::holds_alternative<Failed>(message)) {
    // After the decision to confirm there is no way back: other services may have spent their reservations.
    if (round.phase == Phase::trying ||
        (round.phase == Phase::confirming && options_.variant == "cancel-after-confirm")) {
      enter(order, Phase::cancelling);
    }
    return;
  }
  if ((round.phase == Phase::trying && std::holds_alternative<Reserved>(message)) ||
      (round.phase == Phase::confirming && std::holds_alternative<Confirmed>(message)) ||
      (round.phase == Phase::cancelling && std::holds_alternative<Cancelled>(message))) {
    round.waiting.erase(from);
  }
  if (round.waiting.empty() && round.phase == Phase::trying) {
    enter(order, Phase::confirming);
  } else if (round.waiting.empty()) {
    rounds_.erase(order);
    cancel_timer("answers", order);
    persist([this, order] { journal_.erase(order); });
  }
}

void Coordinator::on_timer(std::string_view /*name*/, std::uint64_t order) {
  if (rounds_[order].phase == Phase::trying) {
    enter(order, Phase::cancelling);
  } else {
    call(order);
  }
}

void Coordinator::describe(NodeState& state) const {
  state.role = "coordinator";
  state.fields.add("open", journal_.size());
}

// A service. Each call is one local transaction, and may arrive twice, late or out of order.

void Service::on_message(Id from, const Message& message) {
  persist([this, from, message] {
    if (const auto* attempt = std::get_if<Try>(&message)) {
      send(from, reserve(attempt->order));
    } else if (const auto* confirmation = std::get_if<Confirm>(&message)) {
      send(from, confirm(confirmation->order));
    } else if (const auto* cancellation = std::get_if<Cancel>(&message)) {
      send(from, cancel(cancellation->order));
    }
  });
}

Message Service::reserve(std::uint64_t order) {
  Branch& branch = ledger_.branch_of(order);
  if (branch == Branch::cancelled) {
    // A reservation made after its cancel would never be released.
    say("{} refuses the late try of order {}.", name(), order);
    return Failed{{order}};
  }
  if (branch == Branch::none) {
    if (failing_tries > 0 || ledger_.available == 0) {
      failing_tries -= failing_tries > 0 ? 1 : 0;
      say("{} cannot reserve a unit for order {}.", name(), order);
      return Failed{{order}};
    }
    say_detail("{} reserves a unit for order {}.", name(), order);
    --ledger_.available;
    ++ledger_.reserved;
    branch = Branch::tried;
  }
  return Reserved{{order}};
}

Message Service::confirm(std::uint64_t order) {
  Branch& branch = ledger_.branch_of(order);
  if (branch == Branch::confirmed && options_.variant != "not-idempotent") {
    say("{} has already confirmed order {}, and only answers.", name(), order);
    return Confirmed{{order}};
  }
  if (failing_confirms > 0) {
    --failing_confirms;
    say("{} fails to confirm order {}.", name(), order);
    return Failed{{order}};
  }
  say_detail("{} spends the reservation of order {}.", name(), order);
  --ledger_.reserved;
  ++ledger_.spent;
  branch = Branch::confirmed;
  return Confirmed{{order}};
}

Message Service::cancel(std::uint64_t order) {
  Branch& branch = ledger_.branch_of(order);
  if (branch == Branch::tried || (branch == Branch::none && options_.variant == "empty-cancel-releases")) {
    say_detail("{} releases the reservation of order {}.", name(), order);
    --ledger_.reserved;
    ++ledger_.available;
    branch = Branch::cancelled;
  } else if (branch == Branch::none) {
    say("{} has reserved nothing for order {}: an empty cancel.", name(), order);
    if (options_.variant != "accept-late-try") {
      branch = Branch::cancelled;  // The try may still be on its way.
    }
  }
  return Cancelled{{order}};
}

void Service::describe(NodeState& state) const {
  state.role = "service";
  state.fields.add("available", ledger_.available).add("reserved", ledger_.reserved).add("spent", ledger_.spent);
}

}  // namespace quorate::lab::tcc
