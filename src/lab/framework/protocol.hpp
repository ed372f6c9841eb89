#pragma once

// What a protocol gives to the lab: its description (Protocol), and for each run an object that owns the disks and the
// invariant checkers and builds the nodes (Cluster). cmake/lab.cmake lists the protocols.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "lab/framework/node.hpp"

namespace quorate::lab {

// The choices that are made before a run starts.
struct Setup {
  std::uint64_t seed = 1;
  Id servers = 0;
  std::string variant;                                         // Empty for the correct protocol.
  std::map<std::string, std::string, std::less<>> parameters;  // A Cluster gets all of them, with valid values.

  [[nodiscard]] const std::string& text(std::string_view parameter) const;
  // Of a duration: microseconds.
  [[nodiscard]] std::int64_t number(std::string_view parameter) const;
  [[nodiscard]] bool is_on(std::string_view parameter) const { return text(parameter) == "on"; }
};

// The kinds of fault that a seed may choose from.
struct Faults {
  bool loss = false;
  bool duplication = false;
  bool delay = false;      // Some messages take up to 30 times the link's latency.
  bool partition = false;  // Cut links too.
  bool crash = false;      // With a later restart. Any number of nodes may be down at once.
  bool pause = false;
  bool clock_jump = false;
};
inline constexpr Faults all_faults{.loss = true,
                                   .duplication = true,
                                   .delay = true,
                                   .partition = true,
                                   .crash = true,
                                   .pause = true,
                                   .clock_jump = true};

struct NodeInfo {
  std::string name;             // One word; empty means the node's number.
  std::string kind = "server";  // Or "client", "coordinator", "store" and so on.
  bool may_fail = true;         // Whether random faults crash it, pause it and change its clock.
};

// A wrong variant or an invariant.
struct Named {
  std::string name;  // Lower case, with hyphens.
  std::string summary;
};

class Cluster {
 public:
  virtual ~Cluster() = default;

  // The first one has id 1. Asked once, before the first boot().
  [[nodiscard]] virtual std::vector<NodeInfo> nodes() const = 0;
  // Builds a node from its durable state: at the start, at a crash (to show what is left) and at a restart.
  [[nodiscard]] virtual std::unique_ptr<Node> boot(Id id) = 0;
  // Called once, after all nodes have started.
  virtual void start() {}
  // Checks the invariants after a step, crash or restart of this node; reports with World::violate().
  virtual void check(Id /*id*/) {}
  // Checks liveness. Called by the command `check-liveness`, with which a random run ends after its quiet period.
  virtual void check_liveness() {}
  // The invariants that do not apply with this run's parameters, each with the reason as its summary.
  [[nodiscard]] virtual std::vector<Named> inapplicable() const { return {}; }
  // A client sends a request to this node, or gets its answer. An answer comes before the check() of its step.
  virtual void requested(Id /*id*/, const Request& /*request*/) {}
  virtual void replied(std::uint64_t /*request*/, bool /*is_ok*/, std::string_view /*result*/) {}
  // Whom the word "leader" means in a scenario, and where the workload sends most writes; 0 if there is none.
  [[nodiscard]] virtual Id leader() const { return 0; }
  // The scenario command for the workload's operation with this number, counted from 1. If it is empty, the workload
  // writes "v<number>" to the leader, or now and then to a random node.
  [[nodiscard]] virtual std::string workload(std::uint64_t /*number*/) { return {}; }
  // How the story names the value of a write.
  [[nodiscard]] virtual std::string value_in_story(std::string_view value) const { return std::string(value); }
  // Runs one of Protocol::commands. words[0] is its name, and the number of words is within its limits.
  virtual Result<void> command(const Words& /*words*/) { return {}; }
  // A command that random faults should run now, in addition to their own; empty for none.
  [[nodiscard]] virtual std::string random_fault(Prng& /*random*/) { return {}; }
  // Facts about the whole run. They are printed at its end, and `expect KEY=VALUE` reads them.
  virtual void describe(Fields& /*fields*/) const {}
};

// For Cluster::leader(): of the nodes 1 to `last` that believe they lead, the one with the highest term; 0 if none.
template <class Leads, class TermOf>
[[nodiscard]] Id newest_leader(Id last, Leads leads, TermOf term_of) {
  Id newest = 0;
  for (Id id = 1; id <= last; ++id) {
    if (leads(id) && (newest == 0 || term_of(newest) < term_of(id))) {
      newest = id;
    }
  }
  return newest;
}

// Set by `set NAME VALUE` in a scenario and by `--set NAME=VALUE`.
struct Parameter {
  std::string name;
  std::string initial;
  std::string values;  // A choice "on|off", a range of numbers "1..9", or a range of durations "1ms..10s".
  std::string summary;
};

// A scenario command of one protocol.
struct Command {
  std::string name;
  std::string
      arguments;  // "NODE [VALUE]": words in brackets are optional, and "..." allows any number of further ones.
  std::string summary;
};

// A run without a scenario: faults and the workload for `busy`, then repairs, then `quiet` without either.
struct RandomRun {
  Time busy = seconds(10);
  Time quiet = seconds(5);
  Time request_interval = ms(200);  // 0 for no workload.
  Time fault_interval = ms(600);    // On average. A fault lasts up to three times as long.
};

struct Protocol {
  std::string name;
  std::string summary;                // One line.
  std::vector<std::string> promises;  // Sentences, for `lab explain`.
  std::vector<std::string> limits;    // What it does not promise.
  std::vector<Named> invariants;      // Every name that World::violate() gets.
  std::string liveness;               // The one of them that only Cluster::check_liveness() checks.
  std::vector<Named> variants;
  std::vector<std::string_view> message_types;  // Every Payload::type(). A scenario that names another is refused.
  std::vector<std::string_view> counters;       // Every name that World::count() gets.
  std::vector<Parameter> parameters;
  std::vector<Command> commands;
  Id servers = 3;
  Id servers_min = 1;
  Id servers_max = 9;
  Faults survives;
  bool has_fifo_links = false;  // Messages on a link never overtake each other, though they may be lost.
  RandomRun random_run;
  // The world has no nodes yet: keep the reference, and use it from boot() on. Fails if the parameters do not fit
  // together.
  Result<std::unique_ptr<Cluster>> (*create)(World& world, const Setup& setup) = nullptr;
};

// Protocol::create for a cluster whose constructor cannot fail.
template <class T>
Result<std::unique_ptr<Cluster>> create_cluster(World& world, const Setup& setup) {
  return std::make_unique<T>(world, setup);
}

// Fails, with a list of the protocol's message types, if `type` is not one of them.
[[nodiscard]] Result<void> check_message_type(const Protocol& protocol, std::string_view type);

// Fills in the defaults. Fails if the protocol has no such variant or parameter, or if a value is out of its range.
[[nodiscard]] Result<Setup> complete_setup(const Protocol& protocol, Setup setup);

}  // namespace quorate::lab
