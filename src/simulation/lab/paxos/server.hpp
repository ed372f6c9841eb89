#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "simulation/lab/paxos/checker.hpp"
#include "simulation/lab/paxos/packet.hpp"

namespace quorate::lab::basic_paxos {

struct Options {
  Id servers = 0;
  Id prepare_quorum = 0;  // The sum of the two quorums must exceed `servers`.
  Id accept_quorum = 0;
  Time retry = 0;  // The first timeout of an attempt.
  bool backs_off = true;
  bool is_detailed = false;
};

// Everything that outlives a server's process.
struct Surroundings {
  World& world;
  const Options& options;
  Disk& disk;
  Checker& checker;
};

// A Basic Paxos server. The algorithm is paxos::Decree, the code that bootstraps a real cluster; this class connects it
// to the lab's network, disk and timers. A decree chooses one value, so there is one core for each instance. The
// virtual functions are the places where a wrong variant misuses the core.
class Server : public Node {
 public:
  Server(const Surroundings& surroundings, Id id);

  void on_payload(Id from, const Payload& payload) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  // The value "x" is proposed in this server's first free instance. The value "3:x" proposes x in instance 3.
  void on_request(const Request& request) override;
  void describe(NodeState& state) const override;

  // Asks the other servers for the value of an instance.
  void ask(std::uint64_t number);
  [[nodiscard]] bool is_proposing() const { return !proposing_.empty(); }

 protected:
  struct Instance {
    std::uint64_t number = 0;
    paxos::Decree core;
    Time clock = 0;  // The core's time, which advances only while it proposes.
    std::optional<Request> request{};
    paxos::Ballot prepared{};   // The ballot of this server's latest prepare.
    paxos::Ballot proposed{};   // The ballot of its latest accept.
    paxos::Ballot overtaken{};  // Its latest ballot that a higher one has preempted.
    bool is_learned = false;
  };

  // Returns the durable state with which the core of an instance starts.
  [[nodiscard]] virtual paxos::Durable recover(std::uint64_t number) const;
  // Gives a message to the core.
  virtual void deliver(Instance& instance, Id from, const paxos::Message& message);
  // Whether a message that depends on a disk write waits for it (L-101, L-102, L-104).
  [[nodiscard]] virtual bool waits_for_disk(const paxos::Message& /*message*/) const { return true; }

  [[nodiscard]] paxos::Decree make_core(paxos::Durable durable) const;

 private:
  Instance& open(std::uint64_t number);
  void flush(Instance& instance);
  void transmit(Instance& instance, const paxos::Envelope& envelope);
  void answer_as_stand_in(Instance& instance, const paxos::Envelope& envelope) const;
  void note_rival(Instance& instance, const paxos::Message& message);
  void advance_clock(Instance& instance, Time elapsed);
  void learn(Instance& instance);
  void narrate(Instance& instance, Id to, const paxos::Message& message);

  const Options& options_;
  Disk& disk_;
  Checker& checker_;
  std::map<std::uint64_t, Instance> instances_;
  std::set<std::uint64_t> proposing_;
  std::uint64_t first_free_ = 1;  // No lower instance is free.
};

// The wrong variants (L-110). An empty name gives the correct server.
[[nodiscard]] std::vector<Named> variants();
[[nodiscard]] std::unique_ptr<Server> make_server(std::string_view variant, const Surroundings& surroundings, Id id);

inline constexpr std::int64_t instances_max = 1'000'000;

}  // namespace quorate::lab::basic_paxos
