#include "simulation/sim/bootstrap/founding_program.hpp"

#include <array>
#include <fmt/format.h>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "replicated_log/paxos/describe.hpp"
#include "simulation/sim/bootstrap/decree_judge.hpp"
#include "simulation/sim/bootstrap/founding_storm.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t founding_heal_us = 20'000'000;

// Rare states that a campaign has to reach (I-505); paxos::FoundingWorld::marks() counts them.
constexpr std::array founding_marks{"left a founding for another",
                                    "returned to a founding that it had left",
                                    "was admitted",
                                    "founded alone",
                                    "found most of a founding gone",
                                    "founded after all was lost",
                                    "founded in the storm",
                                    "restored by a majority",
                                    "restored alone",
                                    "joined the cluster of its backup",
                                    "took back a vote for a backup"};

// Writes the events of a FoundingWorld to the trace, along with each server's status reports for the operator.
class FoundingTale {
 public:
  FoundingTale(const paxos::FoundingWorld& world, const Trace::Sink& sink) : world_(world), trace_(clock_, sink) {}

  Trace& trace() { return trace_; }

  void tell(const paxos::FoundingEvent& event) {
    using Kind = paxos::FoundingEvent::Kind;
    if (!trace_.is_on()) {
      return;
    }
    // Each event advances the trace by one step, except a send, which belongs to the step that caused it.
    if (event.kind != Kind::send) {
      clock_.at(world_.now(), [] {});
    }
    while (clock_.step(world_.now())) {
    }
    const NodeId id = event.server;
    switch (event.kind) {
      case Kind::start:
        trace_.event(id, "start", paxos::describe(world_.disk(id)));
        return tell_state(id, true);
      case Kind::crash:
        trace_.event(id, "kill");
        return tell_state(id, false);
      case Kind::wipe:
        trace_.event(id, "wipe");
        return tell_state(id, false);
      case Kind::cut:
      case Kind::mend:
        return tell_links(id, event.kind == Kind::cut);
      case Kind::store:
        trace_.event(id, "store", paxos::describe(world_.disk(id)));
        return tell_state(id, world_.is_up(id));
      case Kind::admit:
        return trace_.event(id, "members", "admitted");
      case Kind::send:
      case Kind::receive:
      case Kind::lose:
        return tell_message(event);
    }
  }

  // Traces each server's status report if it has changed.
  void tell_reports() {
    (void)clock_.step(world_.now());
    for (const NodeId id : world_.ids()) {
      if (!trace_.is_on() || !world_.is_up(id)) {
        continue;
      }
      if (std::string words = paxos::describe(world_.report(id)); words != reports_[id]) {
        trace_.event(id, "report", words);
        reports_[id] = std::move(words);
      }
    }
  }

 private:
  // The trace ids of identical messages on one link. Such messages cannot be told apart, so each arrival is matched
  // with the oldest id in flight.
  struct Sent {
    std::vector<std::uint32_t> in_flight;
    std::uint32_t last = 0;
  };

  void tell_state(NodeId id, bool is_up) { trace_.bootstrap_state(id, is_up, paxos::describe(world_.disk(id))); }

  void tell_message(const paxos::FoundingEvent& event) {
    using Kind = paxos::FoundingEvent::Kind;
    const NodeId from = event.kind == Kind::receive ? event.other : event.server;
    const NodeId to = event.kind == Kind::receive ? event.server : event.other;
    const std::string message = paxos::describe(*event.message);
    Sent& sent = sent_[{from, to, message}];
    if (event.kind == Kind::send) {
      sent.last = trace_.send(from, to, message);
      sent.in_flight.push_back(sent.last);
      return;
    }
    if (sent.in_flight.empty()) {  // There are more arrivals than sends, so the network has duplicated the message.
      sent.in_flight.push_back(trace_.send(from, to, message, sent.last));
    }
    const std::uint32_t id = sent.in_flight.front();
    sent.in_flight.erase(sent.in_flight.begin());
    if (event.kind == Kind::receive) {
      trace_.receive(from, to, message, id);
    } else {
      trace_.drop(from, to, message, id, "loss");
    }
  }

  // Traces that the links of `id` are cut or restored. Links to other isolated servers are skipped, as they stay cut.
  void tell_links(NodeId id, bool is_cut) {
    for (const NodeId other : world_.ids()) {
      if (other != id && !world_.is_cut(other)) {
        trace_.link(id, other, is_cut);
        trace_.link(other, id, is_cut);
      }
    }
  }

  const paxos::FoundingWorld& world_;
  Scheduler clock_;
  Trace trace_;
  std::map<NodeId, std::string> reports_;
  std::map<std::tuple<NodeId, NodeId, std::string>, Sent> sent_;
};

std::map<std::string, std::uint64_t> goals_of(const paxos::FoundingWorld& world, const FoundingStorm& storm) {
  std::map<std::string, std::uint64_t> goals;
  for (const char* mark : founding_marks) {
    goals[mark] = 0;
  }
  for (const auto& [mark, count] : world.marks()) {
    if (count > 0) {
      goals[mark] += count;
    }
  }
  for (const auto& [kind, count] : storm.counts()) {
    goals[fmt::format("fault {}", name_of(kind))] = count;
  }
  return goals;
}

}  // namespace

Report run_founding(const Plan& plan, const Trace::Sink& sink) {
  paxos::FoundingWorld world(plan.knobs.servers, plan.seed);
  FoundingTale tale(world, sink);
  DecreeJudge judge(world);
  world.watch([&tale, &judge](const paxos::FoundingEvent& event) {
    tale.tell(event);
    judge.see(event);
  });
  tale.trace().plan(plan.seed, plan.profile, name_of(plan.program), plan.knobs.servers, 0, 0);
  FoundingStorm storm(world, plan, tale.trace());
  Report report;
  const std::uint64_t steps_max = plan.steps_max == 0 ? UINT64_MAX : plan.steps_max;
  while (raw(world.now()) < plan.safety_us && report.steps < steps_max && world.violation().empty() &&
         !judge.violation()) {
    storm.step();
    ++report.steps;
    tale.tell_reports();
  }
  const bool is_founded = world.clusters_founded() > 0 && world.ids().size() > 2;
  tale.trace().event(NodeId{}, "heal");
  const bool is_healed = world.violation().empty() && !judge.violation() && world.heal(founding_heal_us);
  tale.tell_reports();
  if (judge.checks("R-119") && !world.violation().empty()) {
    report.violation = Violation{.invariant = "R-119", .words = world.violation()};
  } else if (judge.violation()) {
    report.violation = judge.violation();
  } else if (judge.checks("I-401") && !is_healed) {
    report.violation =
        Violation{.invariant = "I-401", .words = "no cluster has formed after healing\n" + world.describe()};
  }
  report.checks = judge.counts();
  report.goals = goals_of(world, storm);
  report.goals["founded in the storm"] += is_founded ? 1U : 0U;
  report.simulated_us = raw(world.now());
  return report;
}

}  // namespace quorate::sim
