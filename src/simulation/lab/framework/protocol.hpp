#pragma once

// The interface that a protocol implements for the lab. Protocol describes it. A Cluster is created for each run, owns
// the disks and the invariant checkers, and builds the nodes. cmake/lab.cmake lists the protocols.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/node.hpp"
#include "support/base/result.hpp"

namespace quorate::lab {

// The choices that are made before a run starts.
struct Setup {
  std::uint64_t seed = 1;
  Id servers = 0;
  std::string variant;                                         // Empty for the correct protocol.
  std::map<std::string, std::string, std::less<>> parameters;  // Complete and valid by the time a Cluster gets them.

  [[nodiscard]] const std::string& text(std::string_view parameter) const;
  // Returns a numeric parameter. A duration is returned in microseconds.
  [[nodiscard]] std::int64_t number(std::string_view parameter) const;
  [[nodiscard]] bool is_on(std::string_view parameter) const { return text(parameter) == "on"; }
};

// The kinds of fault that a seed may choose from.
struct Faults {
  bool loss = false;
  bool duplication = false;
  bool delay = false;      // Some messages take up to 30 times the link's latency.
  bool partition = false;  // Includes cutting single links.
  bool crash = false;      // A crashed node restarts later. Any number of nodes may be down at once.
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
  // The one word that traces call the node. If it is empty, that is the node's number. Stories use the same word,
  // unless it ends in the node's number: then they use server_name().
  std::string name;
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

  // Lists the nodes, starting with id 1. It is called once, before the first boot().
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
  // Called when a client sends a request, and when it gets the answer. replied() runs before that step's check().
  virtual void requested(Id /*id*/, const Request& /*request*/) {}
  virtual void replied(std::uint64_t /*request*/, bool /*is_ok*/, std::string_view /*result*/) {}
  // Returns the node that "leader" refers to in a scenario, or 0 if there is none. The workload sends most writes
  // there.
  [[nodiscard]] virtual Id leader() const { return 0; }
  // The scenario command for the workload's operation with this number, counted from 1. If it is empty, the workload
  // writes "v<number>" to the leader, or now and then to a random node.
  [[nodiscard]] virtual std::string workload(std::uint64_t /*number*/) { return {}; }
  // How the story names the value of a write.
  [[nodiscard]] virtual std::string value_in_story(std::string_view value) const { return std::string(value); }
  // Runs one of Protocol::commands. words[0] is its name, and the number of words is within its limits.
  virtual Result<void> command(const Words& /*words*/) { return {}; }
  // Returns a protocol-specific fault command for the random fault injector to run now, or an empty text for none.
  [[nodiscard]] virtual std::string random_fault(Prng& /*random*/) { return {}; }
  // Facts about the whole run. They are printed at its end, and `expect KEY=VALUE` reads them.
  virtual void describe(Fields& /*fields*/) const {}
};

// A helper for Cluster::leader(). Among the nodes 1 to `last` that believe they lead, returns the one with the highest
// term, or 0 if there is none.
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
  // The usage, such as "NODE [VALUE]". Words in brackets are optional, and "..." allows any number of further ones.
  std::string arguments;
  std::string summary;
};

// Explains a type of message to a reader who knows the protocol from its paper.
struct LegendEntry {
  std::string_view type;   // The message's name in scenarios and traces.
  std::string_view label;  // The message's name in the paper. If it is empty, the playground shows `type`.
  std::string_view summary;
};

// The schedule of a run without a scenario. Faults and the workload run for `busy`. Then all faults are repaired, and
// the cluster runs undisturbed for `quiet`.
struct RandomRun {
  Time busy = seconds(10);
  Time quiet = seconds(5);
  Time request_interval = ms(200);  // 0 for no workload.
  Time fault_interval = ms(600);    // The mean time between faults. A fault lasts up to three times as long.
};

struct Protocol {
  std::string name;
  std::string summary;                // One line.
  std::vector<std::string> promises;  // Sentences, for `lab explain`.
  std::vector<std::string> limits;    // What it does not promise.
  std::vector<Named> invariants;      // Every name that World::violate() gets.
  std::string liveness;               // The invariant that only Cluster::check_liveness() checks.
  std::vector<Named> variants;
  std::vector<std::string_view> message_types;  // Every Payload::type(). A scenario that names another is refused.
  std::vector<std::string_view> counters;       // Every name that World::count() gets.
  std::vector<LegendEntry> legend;              // Empty, or one entry for each of the message types.
  std::vector<Parameter> parameters;
  std::vector<Command> commands;
  Id servers = 3;
  Id servers_min = 1;
  Id servers_max = 9;
  Faults survives;
  bool has_fifo_links = false;  // Messages on a link never overtake each other, though they may be lost.
  RandomRun random_run;
  // Creates the cluster for one run, or fails if the parameters conflict. `world` has no nodes yet, so the cluster must
  // not use it before boot().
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
