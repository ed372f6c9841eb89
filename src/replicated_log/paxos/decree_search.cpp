#include "replicated_log/paxos/decree_search.hpp"

#include <algorithm>
#include <array>
#include <bitset>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "replicated_log/paxos/decree.hpp"
#include "support/base/ensure.hpp"

namespace quorate::paxos {
namespace search {
namespace {

constexpr std::size_t servers = 3;
constexpr std::array<const char*, 2> wishes{"a", "b"};

std::string text(const std::optional<Proposal>& proposal) {
  return proposal ? proposal->ballot.text() + "=" + std::string(proposal->value.view()) : "-";
}

struct Words {
  std::string operator()(const Prepare& m) const { return "prepare " + m.ballot.text(); }
  std::string operator()(const Promise& m) const { return "promise " + m.ballot.text() + " " + text(m.accepted); }
  std::string operator()(const Accept& m) const { return "accept " + text(m.proposal); }
  std::string operator()(const Accepted& m) const { return "accepted " + m.ballot.text(); }
  std::string operator()(const Refusal& m) const { return "refusal " + m.ballot.text() + " " + m.promised.text(); }
  std::string operator()(const Question& /*m*/) const { return "question"; }
  std::string operator()(const Chosen& m) const { return "chosen " + std::string(m.value.view()); }
};

struct Packet {
  NodeId from{};
  Envelope envelope;
};

// The set of packets that have been sent, with one bit per packet number. A packet can arrive at any time and
// repeatedly, so its bit is never cleared. Loss is covered by the runs in which the packet is never delivered.
using Sent = std::bitset<384>;

// The events that can happen to a server. The arrival of packet n is event `first_packet + n`. A timeout or a restart
// makes a proposer start its next ballot. Other crashes need no event: they only abort the current ballot, which has
// the same effect as losing the replies.
enum Event : std::size_t { timeout, restart, first_packet };

struct Effect {
  std::size_t server = 0;
  Sent sent;
};

// One state of one server. There are few distinct states, so each caches its reaction to every event in `effects`.
struct Server {
  std::size_t at = 0;
  Decree decree;
  unsigned ballots = 0;
  std::uint64_t acceptances = 0;         // One bit for each proposal that the server has ever accepted.
  std::vector<const Effect*> effects{};  // The result of each event, indexed by Event. Null until it is computed.
};

struct State {
  std::array<std::size_t, servers> servers_now{};
  Sent sent;

  [[nodiscard]] std::uint64_t key() const { return servers_now[0] << 40U | servers_now[1] << 20U | servers_now[2]; }
};

Decree make(std::size_t at, Durable durable) {
  return {Config{.self = NodeId{at + 1}, .voters = {NodeId{1}, NodeId{2}, NodeId{3}}}, std::move(durable), Prng(1)};
}

class Search {
 public:
  explicit Search(unsigned ballots) : ballots_(ballots) {}

  SearchResult run() {
    State start;
    for (std::size_t at = 0; at < servers; ++at) {
      start.servers_now[at] = settle(Server{.at = at, .decree = make(at, {})}).server;
    }
    visit(start);
    for (; !frontier_.empty() && result_.violation.empty(); frontier_.pop_front()) {
      const std::vector<Sent>& networks = seen_[frontier_.front().key()];
      if (std::ranges::find(networks, frontier_.front().sent) != networks.end()) {
        expand(frontier_.front());
      }
    }
    result_.states = seen_.size();
    return result_;
  }

 private:
  // Visits all successors of `state`. A step that sends packets but changes no server, such as a refusal, cannot
  // prevent any other step. So all such steps are applied first, without branching.
  void expand(State state) {
    std::vector<const Effect*> changes;
    for (Sent tried; tried != state.sent;) {
      for (std::size_t packet = 0; packet < packets_.size(); ++packet) {
        if (state.sent[packet] && !tried[packet]) {
          tried.set(packet);
          const std::size_t server = state.servers_now[raw(packets_[packet].envelope.to) - 1];
          if (const Effect& effect = effect_of(server, first_packet + packet); effect.server == server) {
            state.sent |= effect.sent;
          } else {
            changes.push_back(&effect);
          }
        }
      }
    }
    for (const std::size_t server : state.servers_now) {
      for (const Event event : {timeout, restart}) {
        if (const Effect& effect = effect_of(server, event); effect.server != server) {
          changes.push_back(&effect);
        }
      }
    }
    for (const Effect* effect : changes) {
      State after = state;
      after.servers_now[servers_[effect->server].at] = effect->server;
      after.sent |= effect->sent;
      ++result_.transitions;
      visit(after);
    }
  }

  // Queues `state` for expansion, unless a known state has the same server states and at least the same packets. That
  // known state can reach everything that `state` can.
  void visit(const State& state) {
    const auto [entry, is_new] = seen_.try_emplace(state.key());
    std::vector<Sent>& networks = entry->second;
    if (is_new) {
      check(state);
    }
    if (std::ranges::none_of(networks, [&](const Sent& other) { return (other & state.sent) == state.sent; })) {
      std::erase_if(networks, [&](const Sent& other) { return (other & state.sent) == other; });
      networks.push_back(state.sent);
      frontier_.push_back(state);
    }
  }

  const Effect& effect_of(std::size_t number, std::size_t event) {
    Server& before = servers_[number];
    if (event >= before.effects.size()) {
      before.effects.resize(event + 1);
    }
    if (before.effects[event] != nullptr) {
      return *before.effects[event];
    }
    Server server{before.at, before.decree, before.ballots, before.acceptances};
    if (event >= first_packet) {
      const Packet& packet = packets_[event - first_packet];
      server.decree.step(packet.from, packet.envelope.message);
    } else if (server.at < wishes.size() && server.ballots < ballots_ && !server.decree.chosen()) {
      if (event == restart) {
        server.decree = make(server.at, server.decree.durable());
      }
      if (++server.ballots == 1 || event == restart) {
        server.decree.propose(Blob::copy(wishes[server.at]));
      } else {
        server.decree.tick(after_ms(MonoTime{}, 60'000));
      }
    }
    if (server.decree.durable().promised < before.decree.durable().promised) {
      result_.violation = "a promise decreases";
    }
    before.effects[event] = &effects_.emplace_back(settle(std::move(server)));
    return effects_.back();
  }

  // Completes the server's disk writes. Assigns a number to each new packet, accepted proposal and resulting state.
  Effect settle(Server server) {
    Effect effect;
    for (Output output; server.decree.has_output();) {
      server.decree.take_output(output);
      output.send.insert(output.send.end(), output.send_after_sync.begin(), output.send_after_sync.end());
      for (const Envelope& each : output.send) {
        const std::string name =
            std::to_string(server.at) + std::to_string(raw(each.to)) + std::visit(Words{}, each.message);
        const auto [packet, is_new] = packet_numbers_.try_emplace(name, packets_.size());
        if (is_new) {
          ensure(packets_.size() < effect.sent.size(), "every distinct packet has a bit in Sent");
          packets_.push_back(Packet{.from = NodeId{server.at + 1}, .envelope = each});
        }
        effect.sent.set(packet->second);
      }
      if (const auto& accepted = server.decree.durable().accepted) {
        const auto proposal = std::ranges::find(proposals_, *accepted) - proposals_.begin();
        if (proposal == std::ssize(proposals_)) {
          proposals_.push_back(*accepted);
        }
        server.acceptances |= std::uint64_t{1} << proposal;
      }
      if (output.token) {
        server.decree.persisted(*output.token);
      }
    }
    const std::string name = std::to_string(server.at) + std::to_string(server.ballots) + server.decree.describe() +
                             " " + std::to_string(server.acceptances);
    effect.server = server_numbers_.try_emplace(name, servers_.size()).first->second;
    if (effect.server == servers_.size()) {
      servers_.push_back(std::move(server));
    }
    return effect;
  }

  void check(const State& state) {
    const auto of = [&](std::size_t at) { return servers_[state.servers_now[at]].acceptances; };
    const std::uint64_t by_majority = (of(0) & of(1)) | (of(0) & of(2)) | (of(1) & of(2));
    const std::uint64_t by_anybody = of(0) | of(1) | of(2);
    std::optional<Blob> value;
    for (std::size_t chosen = 0; chosen < proposals_.size(); ++chosen) {
      if ((by_majority >> chosen & 1U) == 0) {
        continue;
      }
      value = proposals_[chosen].value;
      require(std::ranges::count(wishes, value->view()) == 1, "a value is chosen that nobody proposed");
      for (std::size_t other = 0; other < proposals_.size(); ++other) {
        const bool is_bound = (by_anybody >> other & 1U) != 0 && proposals_[other].ballot >= proposals_[chosen].ballot;
        require(!is_bound || proposals_[other].value == *value, "a later ballot carries another value than the chosen");
      }
    }
    for (const std::size_t server : state.servers_now) {
      const Durable& durable = servers_[server].decree.durable();
      require(!durable.chosen || durable.chosen == value, "a server learns a value that is not chosen");
      require(!durable.accepted || durable.accepted->ballot <= durable.promised, "an acceptance is above the promise");
    }
    result_.states_with_a_value += value ? 1U : 0U;
  }

  void require(bool holds, const char* otherwise) {
    if (!holds) {
      result_.violation = otherwise;
    }
  }

  unsigned ballots_;
  std::deque<Server> servers_;
  std::deque<Effect> effects_;
  std::map<std::string, std::size_t> server_numbers_;
  std::vector<Packet> packets_;
  std::map<std::string, std::size_t> packet_numbers_;
  std::vector<Proposal> proposals_;
  std::unordered_map<std::uint64_t, std::vector<Sent>> seen_;
  std::deque<State> frontier_;
  SearchResult result_;
};

}  // namespace
}  // namespace search

SearchResult search_decree(unsigned ballots) {
  ensure(ballots == 1 || ballots == 2, "the search is limited to one or two ballots");
  return search::Search(ballots).run();
}

}  // namespace quorate::paxos
