#pragma once

// The state graph that the exhaustive search explores. Each distinct server state and each distinct message is stored
// once and given an id, so a state of the whole cluster is just a few ids. The effect of an input on a server state is
// computed once and cached.

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "simulation/sim/search/explore.hpp"
#include "simulation/sim/search/judge.hpp"
#include "simulation/sim/search/key_index.hpp"
#include "simulation/sim/search/server.hpp"

namespace quorate::sim::search {

enum class Act : std::uint8_t {
  time_out,
  lose_quorum,
  beat,
  propose,
  change,
  finish_write,
  crash,
  deliver,
  damage,
  read
};

struct Action {
  Act act = Act::beat;
  std::uint32_t server = 0;  // The index of the acting server, from 0. For `deliver`, it is the receiver.
  // The action's argument: the message id for `deliver`, the proposal's number for `propose`, and an index into
  // Scope::targets for `change`. For `damage` it is twice the number of lost entries, plus one if the server knows
  // where its log had ended. For `read` it is the number of committed entries.
  std::uint32_t detail = 0;

  [[nodiscard]] std::uint32_t packed() const;
  [[nodiscard]] static Action unpacked(std::uint32_t word);
};

struct Budget {
  // Each field counts the events of its kind on the path so far. To fit into packed(), the first three must stay below
  // 256, and the last two below 16.
  std::uint32_t time_outs = 0;
  std::uint32_t proposals = 0;
  std::uint32_t crashes = 0;
  std::uint32_t changes = 0;
  std::uint32_t damages = 0;

  [[nodiscard]] std::uint32_t packed() const {
    return time_outs | (proposals << 8U) | (crashes << 16U) | (changes << 24U) | (damages << 28U);
  }
  [[nodiscard]] static Budget unpacked(std::uint32_t word) {
    return Budget{.time_outs = word & 0xffU,
                  .proposals = (word >> 8U) & 0xffU,
                  .crashes = (word >> 16U) & 0xffU,
                  .changes = (word >> 24U) & 0xfU,
                  .damages = word >> 28U};
  }
};

struct State {
  std::array<std::uint32_t, servers_count> servers{};  // The id of each server's state.
  std::uint32_t memory = 0;                            // The id of the checkers' record of past events (Memory).
  Budget budget;
  std::vector<std::uint32_t> messages;  // The sorted ids of the sent messages that can still have an effect.
};

class World {
 public:
  explicit World(const Scope& scope);

  [[nodiscard]] const State& start() const { return start_; }
  void list_actions(const State& state, std::vector<Action>& into) const;
  // Performs `action` on `state`, and stores the result in `into`. Returns false if the action changes nothing. If the
  // action violates an invariant, broken() reports that afterwards.
  bool step(const State& state, const Action& action, State& into);
  // Checks the invariants that must hold in every state. Returns the violated one, if any.
  [[nodiscard]] std::optional<std::string> judge(const State& state) const;
  [[nodiscard]] const std::optional<std::string>& broken() const { return broken_; }

  // announce() describes an action before it runs, and describe() adds its outcome.
  [[nodiscard]] std::string announce(const Action& action) const;
  [[nodiscard]] std::string describe(const State& before, const Action& action, const State& after) const;
  // Replays `actions` from the start with real cores and no caches. Returns whether they lead to `state`.
  [[nodiscard]] bool replays_to(std::span<const Action> actions, const State& state) const;

  [[nodiscard]] const View& view(std::uint32_t number) const { return views_[number]; }
  [[nodiscard]] const Memory& memory(std::uint32_t number) const { return memories_[number]; }
  [[nodiscard]] std::size_t server_states() const { return server_keys_.size(); }
  [[nodiscard]] std::size_t messages() const { return packets_.size(); }

 private:
  // The properties of a message that is_dead() needs.
  struct Facts {
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    Term term{};
    std::uint64_t campaign = 0;
    std::size_t kind = 0;  // The message's index in the raft::Message variant.
    bool is_pre = false;
    bool is_granted = false;
  };
  struct Effect {
    std::uint32_t after = 0;
    std::vector<std::uint32_t> sent;
    std::vector<Vote> votes;
    std::optional<std::string> broken;
  };

  std::uint32_t number_server(const Server& server);
  std::uint32_t number_message(const Packet& packet);
  std::uint32_t number_memory(const Memory& memory);
  const Effect& effect(std::uint32_t server, const Action& action);
  void perform(Server& server, const Action& action) const;
  [[nodiscard]] bool is_dead(const Facts& message, const State& state) const;
  [[nodiscard]] std::array<const View*, servers_count> views_of(const State& state) const;
  void settle_first_leader();
  void note(const State& before, const Action& action, State& after, std::span<const Vote> votes);

  Scope scope_;
  ServerSettings settings_;
  State start_;
  std::vector<Action> setup_;
  KeyIndex server_keys_;
  std::deque<Server> servers_;
  std::deque<View> views_;
  KeyIndex message_keys_;
  std::vector<Packet> packets_;
  std::vector<Facts> facts_;
  KeyIndex memory_keys_;
  std::deque<Memory> memories_;
  KeyIndex effect_keys_;
  std::deque<Effect> effects_;
  std::optional<std::string> broken_;
};

}  // namespace quorate::sim::search
