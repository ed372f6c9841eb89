#include "simulation/lab/redlock/redlock.hpp"

#include <algorithm>

namespace quorate::lab::redlock {
namespace {

// How long a client waits for an answer. It is much shorter than the lock's TTL, so that a dead store costs little.
constexpr Time answer_timeout = ms(50);

const About& about_of(const Message& message) {
  return *std::visit([](const About& about) { return &about; }, message);
}

}  // namespace

// ---- The store.

void Store::start() {
  // A restarted store has forgotten its lease, so it ignores requests until any lease that it granted has expired.
  is_waiting_ = is_waiting_ && !options_.is_fenced && options_.variant != "no-restart-delay";
  if (is_waiting_) {
    set_timer("restart-delay", options_.ttl);
  }
  watch_lease();
}

// Sets a timer for the lease's expiry. The protocol does not need it, but it lets the trace show when the store is
// free.
void Store::watch_lease() {
  if (is_locked() && options_.variant != "no-expiry") {
    set_timer("lease", lease_.expires - now());
  } else {
    cancel_timer("lease");
  }
}

void Store::on_timer(std::string_view name, std::uint64_t /*key*/) {
  is_waiting_ = is_waiting_ && name != "restart-delay";
  watch_lease();
}

void Store::on_message(Id from, const Message& message) {
  if (options_.is_fenced) {
    persist([this, from, message] { handle(from, message); });
  } else if (!is_waiting_) {
    handle(from, message);
  }
}

void Store::handle(Id from, const Message& message) {
  const std::uint64_t owner = about_of(message).owner;
  if (std::holds_alternative<Unlock>(message)) {
    if (lease_.owner == owner || options_.variant == "unlock-any-owner") {
      lease_.owner = 0;
      watch_lease();
    }
    return;
  }
  if (!is_locked()) {  // This is Redis's `SET key owner NX PX ttl`.
    lease_ = {owner, now() + (options_.variant == "no-expiry" ? time_max : options_.ttl),
              options_.is_fenced ? lease_.token + 1 : 0, from};
    watch_lease();
  }
  send(from, lease_.owner == owner ? Message{Granted{{owner, lease_.token}}} : Message{Taken{{owner}}});
}

void Store::describe(NodeState& state) const {
  const std::string_view serving = is_locked() ? "locked" : "free";
  state.role = is_waiting_ && !options_.is_fenced ? "waiting" : serving;
  state.fields.add("for", is_locked() ? world().name(lease_.client) : "none");
  if (options_.is_fenced) {
    state.fields.add("token", lease_.token);
  }
}

// ---- The client.

void Client::on_request(const Request& request) {
  if (request.is_read || stage_ != Stage::idle) {
    reply(request.id, false, "a client makes one write at a time");
    return;
  }
  request_ = request.id;
  begin_attempt();
}

// Steps 1 and 2: note the time, and ask every store for the lock with one random value.
void Client::begin_attempt() {
  stage_ = Stage::locking;
  began_ = now();
  attempt_ = {random().next_u64() | 1U, 0};
  answers_.clear();
  for (Id store = 1; store <= options_.stores; ++store) {
    send(store, Lock{attempt_});
  }
  set_timer("step", answer_timeout);
}

// Steps 3 and 4: the lock is held if a majority granted it in time, and is valid for the time that is left.
void Client::end_attempt() {
  const auto grants = std::ranges::count_if(answers_, [](const auto& answer) { return answer.second; });
  const Id needed = options_.stores / 2 + (options_.variant == "half-is-enough" ? 0 : 1);
  const Time drift = options_.ttl / 100 + ms(2);
  const Time validity = options_.variant == "full-validity" ? options_.ttl : options_.ttl - (now() - began_) - drift;
  if (grants < needed || validity <= 0) {
    if (grants > 0) {
      say_detail("{} gets {} of {} grants{}, and unlocks every store.", name(), grants, options_.stores,
                 validity <= 0 ? " too late" : "");
    }
    unlock();
    stage_ = Stage::waiting;
    set_timer("step", random().between(answer_timeout, 3 * answer_timeout));  // At random, to break ties.
    return;
  }
  if (options_.is_fenced) {
    say("{} holds the lock with token {}, valid for {} ms.", name(), attempt_.token, validity / ms(1));
  } else {
    say("{} holds the lock with {} of {} grants, valid for {} ms.", name(), grants, options_.stores, validity / ms(1));
  }
  valid_until_ = now() + validity;
  set_timer("validity", validity);
  stage_ = Stage::reading;
  call_resource();
}

// Calls the resource only if at least a quarter of the lock's TTL is left for the call to arrive. The same check
// precedes the work. It cannot make the lock safe, because a pause can always come between the check and the write.
void Client::call_resource() {
  if (valid_until_ - now() > options_.ttl / 4 + (stage_ == Stage::reading ? options_.work : 0)) {
    send(options_.resource,
         stage_ == Stage::reading ? Message{Read{attempt_}} : Message{Write{{attempt_, counter_ + 1}}});
    set_timer("step", answer_timeout);
  }
}

void Client::on_message(Id from, const Message& message) {
  if (about_of(message).owner != attempt_.owner) {
    return;
  }
  const auto* value = std::get_if<Value>(&message);
  if (from <= options_.stores && stage_ == Stage::locking) {
    answers_.emplace(from, std::holds_alternative<Granted>(message));
    attempt_.token = about_of(message).token;
    if (answers_.size() == options_.stores) {
      end_attempt();
    }
  } else if (value != nullptr && stage_ == Stage::reading && valid_until_ - now() > options_.ttl / 4 + options_.work) {
    say_detail("{} reads {}, sees that its lock is still valid, and starts to work.", name(), value->counter);
    counter_ = value->counter;
    stage_ = Stage::working;
    set_timer("step", options_.work);
  } else if (std::holds_alternative<Written>(message) && stage_ == Stage::writing) {
    finish(true, "written");
  } else if (std::holds_alternative<Refused>(message) && is_holder()) {
    finish(false, "the resource refused a stale token");
  }
}

void Client::on_timer(std::string_view name, std::uint64_t /*key*/) {
  if (name == "validity") {
    finish(false, "the lock has expired");
  } else if (stage_ == Stage::waiting) {
    begin_attempt();
  } else if (stage_ == Stage::locking) {
    end_attempt();
  } else if (stage_ == Stage::working) {
    // The client does not notice if it was paused since it last checked the lock's validity.
    stage_ = Stage::writing;
    send(options_.resource, Write{{attempt_, counter_ + 1}});
    set_timer("step", answer_timeout);
  } else {
    call_resource();
  }
}

// Unlocks every store, even those that refused or did not answer, because a grant may have been lost in transit.
void Client::unlock() {
  for (Id store = 1; store <= options_.stores; ++store) {
    send(store, Unlock{attempt_});
  }
}

void Client::finish(bool is_ok, std::string_view result) {
  say("{} releases the lock: {}.", name(), result);
  unlock();
  cancel_timer("step");
  cancel_timer("validity");
  stage_ = Stage::idle;
  reply(request_, is_ok, result);
}

void Client::describe(NodeState& state) const {
  const std::string_view otherwise = is_idle() ? "idle" : "waiting";
  state.role = is_holder() ? "holder" : otherwise;
  if (is_holder() && options_.is_fenced) {
    state.fields.add("token", attempt_.token);
  }
}

// The resource. It refuses any call whose token is older than one that it has seen. RedLock's tokens are all 0.

void Resource::on_message(Id from, const Message& message) {
  const About& about = about_of(message);
  const auto* write = std::get_if<Write>(&message);
  if (write != nullptr && disk_.writers.contains(about.owner)) {
    send(from, Written{about});
    return;
  }
  if (about.token < disk_.highest_token) {
    say("The resource refuses {}: its token {} is older than {}.", world().name(from), about.token,
        disk_.highest_token);
    world().count("refusals", 1);
    send(from, Refused{about});
    return;
  }
  disk_.highest_token = about.token;
  if (write == nullptr) {
    send(from, Value{{about, disk_.counter}});
    return;
  }
  say("The resource accepts the write of {} from {}.", write->counter, world().name(from));
  disk_.counter = write->counter;
  disk_.writers.insert(about.owner);
  send(from, Written{about});
}

void Resource::describe(NodeState& state) const {
  state.role = "resource";
  state.fields.add("counter", disk_.counter).add("writes", disk_.writers.size());
}

}  // namespace quorate::lab::redlock
