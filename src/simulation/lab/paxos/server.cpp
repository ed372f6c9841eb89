#include "simulation/lab/paxos/server.hpp"

#include <algorithm>
#include <utility>

namespace quorate::lab::basic_paxos {
namespace {

constexpr Time tick_interval = ms(10);
constexpr Time retry_max = seconds(1);
// Without back-off, a proposer tries again this long after it has seen a higher ballot.
constexpr Time eager_retry = ms(2);
constexpr std::size_t proposals_max = 1000;
// describe() shows only this many of the highest instances.
constexpr std::uint64_t instances_shown = 200;

// Duelling proposers can use thousands of ballots, so the story reports only the first few.
bool is_worth_telling(const paxos::Ballot& ballot) {
  return ballot.counter <= 4;
}

}  // namespace

Server::Server(const Surroundings& surroundings, Id id)
    : Node(surroundings.world, id),
      options_(surroundings.options),
      disk_(surroundings.disk),
      checker_(surroundings.checker) {}

// Emulates flexible quorums (Howard, Malkhi and Spiegelman 2016) with a core that always waits for a majority. The core
// is given 2q - 1 voters, so that its majority is q, the larger of the two quorums. The voters beyond the real servers
// are fake "stand-ins". In the phase with the smaller quorum, some of them answer to make up the difference. There are
// enough stand-ins for that if and only if the two quorums intersect.
paxos::Decree Server::make_core(paxos::Durable durable) const {
  paxos::Config config{.self = NodeId{id()}, .voters = {}, .retry_us = options_.retry, .retry_us_max = retry_max};
  for (Id voter = 1; voter < 2 * std::max(options_.prepare_quorum, options_.accept_quorum); ++voter) {
    config.voters.push_back(NodeId{voter});
  }
  return {std::move(config), std::move(durable), Prng(random().next_u64())};
}

void Server::answer_as_stand_in(Instance& instance, const paxos::Envelope& envelope) const {
  const std::uint64_t rank = raw(envelope.to) - options_.servers;
  const auto* prepare = std::get_if<paxos::Prepare>(&envelope.message);
  const auto* accept = std::get_if<paxos::Accept>(&envelope.message);
  if (prepare != nullptr && options_.prepare_quorum + rank <= options_.accept_quorum) {
    instance.core.step(envelope.to, paxos::Promise{.ballot = prepare->ballot, .accepted = std::nullopt});
  } else if (accept != nullptr && options_.accept_quorum + rank <= options_.prepare_quorum) {
    instance.core.step(envelope.to, paxos::Accepted{.ballot = accept->proposal.ballot});
  }
}

paxos::Durable Server::recover(std::uint64_t number) const {
  const auto found = disk_.find(number);
  return found == disk_.end() ? paxos::Durable{} : found->second;
}

Server::Instance& Server::open(std::uint64_t number) {
  auto found = instances_.find(number);
  if (found == instances_.end()) {
    found = instances_.emplace(number, Instance{.number = number, .core = make_core(recover(number))}).first;
    found->second.is_learned = found->second.core.chosen().has_value();
  }
  return found->second;
}

void Server::on_request(const Request& request) {
  if (request.is_read || proposing_.size() >= proposals_max) {
    reply(request.id, false, request.is_read ? "Basic Paxos has no reads; use ask" : "too many proposals are open");
    return;
  }
  while (open(first_free_).is_learned || proposing_.contains(first_free_)) {
    ++first_free_;
  }
  std::uint64_t number = first_free_;
  std::string value = request.value;
  if (const std::size_t colon = value.find(':'); colon != std::string::npos) {
    const Result<std::int64_t> named = parse_in_range(value.substr(0, colon), 1, instances_max);
    if (!named) {
      reply(request.id, false, named.error().message);
      return;
    }
    number = static_cast<std::uint64_t>(*named);
    value.erase(0, colon + 1);
  }
  Instance& instance = open(number);
  if (instance.is_learned || instance.request) {
    reply(request.id, false, "the instance is taken");
    return;
  }
  if (proposing_.empty()) {
    set_timer("tick", tick_interval);
  }
  proposing_.insert(number);
  checker_.ledger().requested(value);
  instance.core.propose(Blob::copy(value));
  instance.request = Request{.id = request.id, .is_read = false, .value = std::move(value)};
  flush(instance);
}

void Server::ask(std::uint64_t number) {
  say("Learner {} asks for the value of instance {}.", name(), number);
  for (Id other = 1; other <= options_.servers; ++other) {
    if (other != id()) {
      transmit(open(number), paxos::Envelope{.to = NodeId{other}, .message = paxos::Question{}});
    }
  }
}

void Server::on_payload(Id from, const Payload& payload) {
  const auto& packet = static_cast<const Packet&>(payload);
  Instance& instance = open(packet.decree);
  if (instance.is_learned && std::holds_alternative<paxos::Chosen>(packet.message)) {
    return;  // A wrong variant can choose a second value, which would fail an assertion in the core.
  }
  note_rival(instance, packet.message);
  deliver(instance, from, packet.message);
  flush(instance);
}

void Server::deliver(Instance& instance, Id from, const paxos::Message& message) {
  instance.core.step(NodeId{from}, message);
}

// L-107: a proposer without back-off answers every higher ballot with a still higher one.
void Server::note_rival(Instance& instance, const paxos::Message& message) {
  const auto* prepare = std::get_if<paxos::Prepare>(&message);
  const auto* refusal = std::get_if<paxos::Refusal>(&message);
  const bool is_higher = (prepare != nullptr && prepare->ballot > instance.prepared) ||
                         (refusal != nullptr && refusal->promised > instance.prepared);
  if (!options_.backs_off && instance.request && is_higher && instance.overtaken != instance.prepared) {
    instance.overtaken = instance.prepared;
    set_timer("retry", eager_retry, instance.number);
  }
}

void Server::on_timer(std::string_view name, std::uint64_t key) {
  if (name == "retry") {
    advance_clock(open(key), 2 * retry_max);  // This exceeds any timeout, so the core retries now.
    return;
  }
  for (const std::uint64_t number : std::set(proposing_)) {
    advance_clock(open(number), tick_interval);
  }
  if (!proposing_.empty()) {
    set_timer("tick", tick_interval);
  }
}

void Server::advance_clock(Instance& instance, Time elapsed) {
  instance.clock += elapsed;
  instance.core.tick(MonoTime{instance.clock});
  flush(instance);
}

// Does what the core asks for, in the order that its Output prescribes.
void Server::flush(Instance& instance) {
  while (instance.core.has_output()) {
    paxos::Output output;
    instance.core.take_output(output);
    std::vector<paxos::Envelope> waiting;
    for (paxos::Envelope& envelope : output.send_after_sync) {
      (waits_for_disk(envelope.message) ? waiting : output.send).push_back(std::move(envelope));
    }
    if (output.persist) {
      persist([this, &instance, state = *output.persist, token = *output.token, waiting = std::move(waiting)] {
        checker_.stored(id(), instance.number, std::exchange(disk_[instance.number], state), state);
        for (const paxos::Envelope& envelope : waiting) {
          transmit(instance, envelope);
        }
        instance.core.persisted(token);
        flush(instance);
      });
    }
    for (const paxos::Envelope& envelope : output.send) {
      transmit(instance, envelope);
    }
  }
  if (instance.core.chosen() && !instance.is_learned) {
    learn(instance);
  }
}

void Server::transmit(Instance& instance, const paxos::Envelope& envelope) {
  const auto to = static_cast<Id>(raw(envelope.to));
  if (to > options_.servers) {
    answer_as_stand_in(instance, envelope);
    return;
  }
  narrate(instance, to, envelope.message);
  checker_.sent(id(), to, instance.number, envelope.message);
  world().send(id(), to, std::make_shared<const Packet>(instance.number, envelope.message));
}

void Server::learn(Instance& instance) {
  instance.is_learned = true;
  const std::string value(instance.core.chosen()->view());
  checker_.ledger().learned(id(), instance.number, value);
  if (options_.is_detailed) {
    say("Learner {} learns that {} is chosen in instance {}.", name(), value, instance.number);
  }
  if (instance.request) {
    reply(instance.request->id, instance.request->value == value, value + " is chosen");
    instance.request.reset();
    proposing_.erase(instance.number);
  }
}

// Adds an outgoing message to the story. It also counts each phase when it sees that phase's first message.
void Server::narrate(Instance& instance, Id to, const paxos::Message& message) {
  const auto tells = [&](const paxos::Ballot& ballot) { return options_.is_detailed && is_worth_telling(ballot); };
  if (const auto* prepare = std::get_if<paxos::Prepare>(&message)) {
    if (std::exchange(instance.prepared, prepare->ballot) != prepare->ballot) {
      world().count("phase-1", 1);
      if (tells(prepare->ballot)) {
        say("Proposer {} sends prepare {}.", name(), ballot_text(prepare->ballot));
      }
    }
  } else if (const auto* accept = std::get_if<paxos::Accept>(&message)) {
    const paxos::Proposal& proposal = accept->proposal;
    if (std::exchange(instance.proposed, proposal.ballot) != proposal.ballot) {
      world().count("phase-2", 1);
      if (instance.request && instance.request->value != proposal.value.view() && is_worth_telling(proposal.ballot)) {
        say("Proposer {} adopts {} in place of its own {}, and sends accept {} in instance {}.", name(),
            proposal.value.view(), instance.request->value, ballot_text(proposal.ballot), instance.number);
      } else if (tells(proposal.ballot)) {
        say("Proposer {} has a quorum of promises and sends accept {} with its own value, {}.", name(),
            ballot_text(proposal.ballot), proposal.value.view());
      }
    }
  } else if (const auto* promise = std::get_if<paxos::Promise>(&message); promise && tells(promise->ballot)) {
    say("Acceptor {} promises {}{}.", name(), ballot_text(promise->ballot),
        promise->accepted ? " and reports " + proposal_text(promise->accepted) : "");
  } else if (const auto* accepted = std::get_if<paxos::Accepted>(&message); accepted && tells(accepted->ballot)) {
    say("Acceptor {} accepts {}.", name(), ballot_text(accepted->ballot));
  } else if (const auto* refusal = std::get_if<paxos::Refusal>(&message); refusal && tells(refusal->ballot)) {
    say("Acceptor {} refuses {} of {}: it has promised {}.", name(), ballot_text(refusal->ballot), world().name(to),
        ballot_text(refusal->promised));
  }
}

// Shows the disk: the instances as a log, and the acceptor's state in the highest one.
void Server::describe(NodeState& state) const {
  state.role = is_proposing() ? "proposer" : "acceptor";
  const std::uint64_t last = disk_.empty() ? 0 : disk_.rbegin()->first;
  state.log_start = last > instances_shown ? last - instances_shown + 1 : 1;
  state.log.emplace();
  for (std::uint64_t number = state.log_start; number <= last; ++number) {
    const paxos::Durable durable = Server::recover(number);
    const Blob value = durable.chosen.value_or(durable.accepted ? durable.accepted->value : Blob());
    state.log->push_back(
        LogEntry{.term = durable.accepted ? durable.accepted->ballot.counter : 0,
                 .value = std::string(value.view()),
                 .is_hole = !durable.chosen && !durable.accepted,
                 .proposer = durable.accepted ? static_cast<Id>(raw(durable.accepted->ballot.proposer)) : 0});
  }
  state.commit = 0;
  for (auto each = disk_.begin(); each != disk_.end() && each->first == *state.commit + 1 && each->second.chosen;
       ++each) {
    ++*state.commit;
  }
  const paxos::Durable highest = Server::recover(last);
  state.fields.add("promised", ballot_text(highest.promised))
      .add("accepted", proposal_text(highest.accepted))
      .add("chosen", highest.chosen ? highest.chosen->view() : "none");
}

}  // namespace quorate::lab::basic_paxos
