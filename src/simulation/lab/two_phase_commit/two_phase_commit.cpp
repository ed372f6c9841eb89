#include "simulation/lab/two_phase_commit/two_phase_commit.hpp"

namespace quorate::lab::two_phase_commit {

// The coordinator. It logs commits only: a transaction of which it knows nothing is presumed aborted.

void Coordinator::start() {
  for (const std::uint64_t transaction : log_.unacknowledged) {
    say("The coordinator finds the commit of T{} in its log and repeats it.", transaction);
    announce_commit(transaction);
  }
}

void Coordinator::on_request(const Request& request) {
  if (request.is_read) {
    reply(request.id, false, "the coordinator stores no data");
    return;
  }
  say_detail("The coordinator asks all participants to prepare T{}.", request.id);
  votes_[request.id] = {};
  broadcast(Prepare{{request.id}, request.value});
  set_timer("votes", options_.timeout, request.id);
}

void Coordinator::on_message(Id from, const Message& message) {
  const std::uint64_t transaction = std::visit([](const About& about) { return about.transaction; }, message);
  if (std::holds_alternative<Yes>(message) && votes_.contains(transaction)) {
    count_vote(from, transaction);
  } else if (std::holds_alternative<No>(message) && votes_.contains(transaction)) {
    abort(transaction, world().name(from) + " voted no");
  } else if (std::holds_alternative<Ack>(message) && acks_.contains(transaction)) {
    acks_[transaction].insert(from);
    if (acks_[transaction].size() == participants()) {
      acks_.erase(transaction);
      cancel_timer("acks", transaction);
      persist([this, transaction] { log_.unacknowledged.erase(transaction); });
    }
  } else if (std::holds_alternative<Inquiry>(message)) {
    if (log_.state_of(transaction) == State::committed) {
      send(from, Commit{{transaction}});
    } else if (!votes_.contains(transaction) && !committing_.contains(transaction)) {
      send(from, Abort{{transaction}});
    }
  }
}

void Coordinator::on_timer(std::string_view name, std::uint64_t transaction) {
  if (name == "votes") {
    abort(transaction, "a vote is missing");
  } else {
    announce_commit(transaction);
  }
}

void Coordinator::count_vote(Id from, std::uint64_t transaction) {
  std::set<Id>& votes = votes_[transaction];
  votes.insert(from);
  // Unlike in replication, a majority is not enough, because each participant holds different data.
  if (votes.size() >= (options_.variant == "majority-commits" ? participants() / 2 + 1 : participants())) {
    commit(transaction);
  }
}

void Coordinator::commit(std::uint64_t transaction) {
  votes_.erase(transaction);
  cancel_timer("votes", transaction);
  committing_.insert(transaction);
  if (options_.variant == "announce-before-log") {
    broadcast(Commit{{transaction}});
  }
  persist([this, transaction] {  // This write is the commit point.
    log_.write(transaction, State::committed);
    log_.unacknowledged.insert(transaction);
    committing_.erase(transaction);
    say_detail("The coordinator logs the commit of T{}.", transaction);
    reply(transaction, true);
    announce_commit(transaction);
  });
}

void Coordinator::abort(std::uint64_t transaction, std::string_view reason) {
  say("The coordinator aborts T{}: {}.", transaction, reason);
  world().count("aborts", 1);
  votes_.erase(transaction);
  cancel_timer("votes", transaction);
  reply(transaction, false, reason);
  broadcast(Abort{{transaction}});
}

void Coordinator::announce_commit(std::uint64_t transaction) {
  const std::set<Id>& acks = acks_[transaction];
  for (Id to = coordinator_id + 1; to <= world().size(); ++to) {
    if (!acks.contains(to)) {
      send(to, Commit{{transaction}});
    }
  }
  set_timer("acks", options_.timeout, transaction);
}

void Coordinator::broadcast(const Message& message) {
  for (Id to = coordinator_id + 1; to <= world().size(); ++to) {
    send(to, message);
  }
}

void Coordinator::describe(NodeState& state) const {
  state.role = "coordinator";
  state.fields.add("voting", votes_.size()).add("committed", log_.states.size());
  state.fields.add("unacknowledged", log_.unacknowledged.size());
}

// A participant. Until it votes yes it may abort on its own; from then on it must wait for the decision.

Participant::Participant(World& world, Id id, const Options& options, Log& log)
    : TypedNode(world, id), options_(options), log_(log), states_(log.states) {
  for (const auto& [transaction, state] : states_) {
    if (state == State::prepared) {
      locked_by_ = transaction;
    }
  }
}

void Participant::start() {
  if (locked_by_ != 0) {
    say("{} finds T{} prepared in its log and takes the lock again.", name(), locked_by_);
    set_timer("decision", options_.timeout, locked_by_);
  }
}

void Participant::on_message(Id from, const Message& message) {
  const std::uint64_t transaction = std::visit([](const About& about) { return about.transaction; }, message);
  if (const auto* request = std::get_if<Prepare>(&message)) {
    prepare(*request);
  } else if (std::holds_alternative<Commit>(message)) {
    // Without a prepare record there is nothing to commit. A correct protocol never gets here without one.
    finish(transaction, state_of(transaction) == State::unknown ? State::aborted : State::committed);
    persist([this, transaction] { send(coordinator_id, Ack{{transaction}}); });
  } else if (std::holds_alternative<Abort>(message)) {
    finish(transaction, State::aborted);
  } else if (std::holds_alternative<Inquiry>(message)) {
    answer_inquiry(from, transaction);
  }
}

void Participant::prepare(const Prepare& request) {
  const std::uint64_t transaction = request.transaction;
  if (state_of(transaction) != State::unknown) {
    return;  // This prepare is a duplicate, or arrived after the abort.
  }
  if (locked_by_ != 0 || std::exchange(refuses_next_, false)) {
    say_detail("{} votes no on T{}{}.", name(), transaction,
               locked_by_ != 0 ? fmt::format(": its row is locked by T{}", locked_by_) : "");
    finish(transaction, State::aborted);
    send(coordinator_id, No{{transaction}});
    return;
  }
  locked_by_ = transaction;
  states_[transaction] = State::prepared;
  set_timer("decision", 2 * options_.timeout, transaction);
  if (options_.variant == "vote-before-log") {
    send(coordinator_id, Yes{{transaction}});
  }
  persist([this, request] {
    log_.write(request.transaction, State::prepared);
    log_.prepared_value = request.value;
    say_detail("{} locks its row and votes yes on T{}.", name(), request.transaction);
    send(coordinator_id, Yes{{request.transaction}});
  });
}

void Participant::finish(std::uint64_t transaction, State outcome) {
  if (state_of(transaction) == State::committed || state_of(transaction) == State::aborted) {
    return;
  }
  states_[transaction] = outcome;
  if (locked_by_ == transaction) {
    say_detail("{} {} T{} and releases the lock.", name(), outcome == State::committed ? "commits" : "rolls back",
               transaction);
    locked_by_ = 0;
    is_blocked_ = false;
    cancel_timer("decision", transaction);
  }
  persist([this, transaction, outcome] {
    log_.write(transaction, outcome);
    if (outcome == State::committed) {
      log_.value = log_.prepared_value;
    }
  });
}

// Cooperative termination: a participant without a decision asks all other nodes. It stays blocked if none of those
// that answer knows the decision.
void Participant::on_timer(std::string_view /*name*/, std::uint64_t transaction) {
  if (options_.variant == "abort-on-timeout") {
    finish(transaction, State::aborted);
    return;
  }
  if (options_.variant == "never-ask") {
    is_blocked_ = true;
    return;
  }
  if (!std::exchange(is_blocked_, true)) {
    say("{} has no decision on T{}. It keeps the lock and asks the others.", name(), transaction);
  }
  for (Id to = 1; to <= world().size(); ++to) {
    if (to != id()) {
      send(to, Inquiry{{transaction}});
    }
  }
  set_timer("decision", 2 * options_.timeout, transaction);
}

void Participant::answer_inquiry(Id from, std::uint64_t transaction) {
  if (state_of(transaction) == State::unknown) {
    say("{} has not voted on T{}, so it can abort it.", name(), transaction);
    finish(transaction, State::aborted);
  }
  if (state_of(transaction) == State::committed) {
    send(from, Commit{{transaction}});
  } else if (state_of(transaction) == State::aborted) {
    // The abort must be durable first, or a restart and a late prepare could still produce a yes.
    persist([this, from, transaction] { send(from, Abort{{transaction}}); });
  }
}

State Participant::state_of(std::uint64_t transaction) const {
  const auto found = states_.find(transaction);
  return found == states_.end() ? State::unknown : found->second;
}

void Participant::describe(NodeState& state) const {
  const std::string_view waiting = is_blocked_ ? "blocked" : "prepared";
  state.role = locked_by_ == 0 ? "idle" : waiting;
  state.fields.add("value", log_.value).add("lock", locked_by_ == 0 ? "free" : fmt::format("T{}", locked_by_));
}

}  // namespace quorate::lab::two_phase_commit
