// The wrong variants of Basic Paxos (L-110). The production core cannot be configured to be wrong. So each variant
// alters the core's inputs or outputs to get the effect of one mistake.

#include <algorithm>

#include "simulation/lab/paxos/server.hpp"

namespace quorate::lab::basic_paxos {
namespace {

class ReplyBeforePersist final : public Server {
  using Server::Server;

  [[nodiscard]] bool waits_for_disk(const paxos::Message& message) const override {
    return std::holds_alternative<paxos::Prepare>(message);
  }
};

// Uses the time in seconds as the ballot counter. It does not rely on a stored counter, so prepares skip the disk wait.
class BallotFromClock final : public Server {
  using Server::Server;

  [[nodiscard]] paxos::Durable recover(std::uint64_t number) const override {
    paxos::Durable durable = Server::recover(number);
    durable.counter = static_cast<std::uint64_t>(std::max<Time>(now(), 0) / seconds(1));
    return durable;
  }
  [[nodiscard]] bool waits_for_disk(const paxos::Message& message) const override {
    return !std::holds_alternative<paxos::Prepare>(message);
  }
  void deliver(Instance& instance, Id from, const paxos::Message& message) override {
    // Drop a promise that reports the ballot being prepared as accepted. It would fail an assertion in the core.
    const auto* promise = std::get_if<paxos::Promise>(&message);
    if (promise == nullptr || !promise->accepted || promise->accepted->ballot < promise->ballot) {
      Server::deliver(instance, from, message);
    }
  }
};

// Picks a value from the promises by a wrong rule, instead of by the highest ballot. It hides the accepted values that
// the rule rejects from the core, and gives each preferred one a higher ballot than the last.
class WrongValueRule final : public Server {
 public:
  using Prefers = bool (*)(std::string_view reported, std::string_view best);
  WrongValueRule(const Surroundings& surroundings, Id id, Prefers prefers)
      : Server(surroundings, id), prefers_(prefers) {}

 private:
  void deliver(Instance& instance, Id from, const paxos::Message& message) override {
    const auto* original = std::get_if<paxos::Promise>(&message);
    if (original == nullptr || !original->accepted) {
      Server::deliver(instance, from, message);
      return;
    }
    paxos::Promise promise = *original;
    const std::optional<paxos::Proposal>& own = instance.core.durable().accepted;
    Blob& best = best_.try_emplace({instance.number, promise.ballot}, own ? own->value : Blob()).first->second;
    if (prefers_(promise.accepted->value.view(), best.view())) {
      best = promise.accepted->value;
      promise.accepted->ballot = {.counter = promise.ballot.counter - 1, .proposer = NodeId{++rank_}};
    } else {
      promise.accepted.reset();
    }
    Server::deliver(instance, from, promise);
  }

  Prefers prefers_;
  std::map<std::pair<std::uint64_t, paxos::Ballot>, Blob> best_;
  std::uint64_t rank_ = 1000;  // Above the id of every server.
};

class AcceptBelowPromise final : public Server {
  using Server::Server;

  void deliver(Instance& instance, Id from, const paxos::Message& message) override {
    const auto* accept = std::get_if<paxos::Accept>(&message);
    paxos::Durable durable = instance.core.durable();
    if (accept != nullptr && accept->proposal.ballot < durable.promised && !durable.chosen && !instance.request) {
      durable.promised = accept->proposal.ballot;
      durable.accepted.reset();
      instance.core = make_core(std::move(durable));
    }
    Server::deliver(instance, from, message);
  }
};

// Keeps one set of acceptors for all of its attempts.
class CountAcrossBallots final : public Server {
  using Server::Server;

  void deliver(Instance& instance, Id from, const paxos::Message& message) override {
    Server::deliver(instance, from, message);
    if (std::holds_alternative<paxos::Accepted>(message)) {
      acceptors_[instance.number].insert(from);
    }
    for (const Id acceptor : acceptors_[instance.number]) {
      Server::deliver(instance, acceptor, paxos::Accepted{.ballot = instance.prepared});
    }
  }

  std::map<std::uint64_t, std::set<Id>> acceptors_;
};

class AdoptNull final : public Server {
  using Server::Server;

  void deliver(Instance& instance, Id from, const paxos::Message& message) override {
    const auto* promise = std::get_if<paxos::Promise>(&message);
    if (promise == nullptr || promise->accepted) {
      Server::deliver(instance, from, message);
      return;
    }
    const paxos::Proposal null{.ballot = {.counter = 0, .proposer = NodeId{1}}, .value = Blob::copy("null")};
    Server::deliver(instance, from, paxos::Promise{.ballot = promise->ballot, .accepted = null});
  }
};

class NoRetry final : public Server {
  using Server::Server;

  void on_timer(std::string_view /*name*/, std::uint64_t /*key*/) override {}
};

}  // namespace

std::vector<Named> variants() {
  return {{"reply-before-persist", "An acceptor answers before its promise or acceptance is on disk."},
          {"own-value", "A proposer keeps its own value although another acceptor reports an accepted one."},
          {"highest-value", "A proposer adopts the greatest reported value, not the one with the highest ballot."},
          {"latest-arrival", "A proposer adopts the value that was reported last."},
          {"ballot-from-clock", "Ballots are timestamps that are not stored, so a restart can use one again."},
          {"accept-below-promise", "An acceptor accepts a ballot below the one that it has promised."},
          {"count-across-ballots", "A proposer adds up acceptances of different ballots."},
          {"adopt-null", "A proposer takes a promise without an accepted value for a report of the value null."},
          {"no-retry", "A proposer waits for ever for the answers to its first ballot."}};
}

std::unique_ptr<Server> make_server(std::string_view variant, const Surroundings& surroundings, Id id) {
  using Value = std::string_view;
  if (variant == "reply-before-persist") {
    return std::make_unique<ReplyBeforePersist>(surroundings, id);
  }
  if (variant == "own-value") {
    return std::make_unique<WrongValueRule>(surroundings, id, [](Value, Value) { return false; });
  }
  if (variant == "highest-value") {
    return std::make_unique<WrongValueRule>(surroundings, id,
                                            [](Value reported, Value best) { return reported > best; });
  }
  if (variant == "latest-arrival") {
    return std::make_unique<WrongValueRule>(surroundings, id, [](Value, Value) { return true; });
  }
  if (variant == "ballot-from-clock") {
    return std::make_unique<BallotFromClock>(surroundings, id);
  }
  if (variant == "accept-below-promise") {
    return std::make_unique<AcceptBelowPromise>(surroundings, id);
  }
  if (variant == "count-across-ballots") {
    return std::make_unique<CountAcrossBallots>(surroundings, id);
  }
  if (variant == "adopt-null") {
    return std::make_unique<AdoptNull>(surroundings, id);
  }
  if (variant == "no-retry") {
    return std::make_unique<NoRetry>(surroundings, id);
  }
  return std::make_unique<Server>(surroundings, id);
}

}  // namespace quorate::lab::basic_paxos
