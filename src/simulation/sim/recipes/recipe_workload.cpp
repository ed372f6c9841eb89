#include "simulation/sim/recipes/recipe_workload.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

namespace quorate::sim {
namespace {

constexpr std::int64_t supervision_us = 250'000;
constexpr const char* crashes_goal = "clients crashed";
constexpr const char* pauses_goal = "clients paused";
constexpr const char* silences_goal = "clients cut off";

}  // namespace

struct RecipeWorkload::Machine {
  unsigned number;
  RoleKind kind;
  ClientDriver driver;
  std::unique_ptr<Role> role = nullptr;  // Null while the process is down.
  bool knows_one_server = false;
};

RecipeWorkload::RecipeWorkload(const Surroundings& around, std::uint64_t seed)
    : around_(around),
      prng_(fork(seed, 4)),
      chronicle_(around.judges),
      checker_(around, chronicle_),
      // A draw here would change the runs that ./check repeats by their seeds.
      stage_{.around = around, .checker = checker_, .delays_retries = seed % 4 == 1} {
  around_.judges.tell_of_commits([this](const raft::Entry& entry) {
    const Written& written = chronicle_.committed(entry);
    checker_.committed(written);
    on_commit(written);
  });
  list_role_goals(stage_.goals);
  stage_.goals.insert({{crashes_goal, 0}, {pauses_goal, 0}, {silences_goal, 0}});
}

RecipeWorkload::~RecipeWorkload() = default;

std::unique_ptr<Server> RecipeWorkload::make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                                    std::uint64_t seed) {
  auto server = std::make_unique<ReplicaServer>(id, around_, founding, is_founder, seed, servers_, chronicle_);
  servers_.push_back(server.get());
  return server;
}

// Picks two of the five groups of recipes, so that a run is cheap and each recipe has enough clients to contend.
void RecipeWorkload::begin() {
  using enum RoleKind;
  stage_.is_impatient = prng_.chance(1, 2);
  fault_gap_us_ = prng_.between(10, 80) * 1'000'000;
  const std::uint64_t first = prng_.below(5);
  const std::uint64_t second = (first + 1 + prng_.below(4)) % 5;
  for (const std::uint64_t group : {first, second}) {
    switch (group) {
      case 0:
        add_machines({locker, locker, locker, locker});
        break;
      case 1:
        add_machines({candidate, candidate, candidate, observer});
        break;
      case 2:
        add_machines({semaphore_user, semaphore_user, semaphore_user, semaphore_user});
        break;
      case 3:
        add_machines({producer, consumer, consumer, consumer});
        break;
      default:
        add_machines({member, member, member, member, gatekeeper, gate_waiter});
    }
  }
  supervise();
}

bool RecipeWorkload::has_role(RoleKind kind) const {
  return std::ranges::any_of(machines_, [kind](const auto& machine) { return machine->kind == kind; });
}

void RecipeWorkload::add_machines(std::initializer_list<RoleKind> kinds) {
  const auto breaks_per_mille = static_cast<std::uint64_t>(prng_.between(0, 30));
  for (const RoleKind kind : kinds) {
    const auto number = static_cast<unsigned>(machines_.size() + 1);
    Machine& machine = *machines_.emplace_back(new Machine{
        .number = number, .kind = kind, .driver = ClientDriver(around_.scheduler, servers_, Prng(prng_.next_u64()))});
    machine.driver.set_breaks_per_mille(breaks_per_mille);
    around_.scheduler.after(prng_.between(0, 500'000), [this, &machine] { start(machine); });
    around_.scheduler.after(prng_.between(0, fault_gap_us_), [this, &machine] { strike(machine); });
  }
}

// Some clients get the address of only one server. They are stuck with that server if it is cut off from the leader,
// which tests T-22.
zk::Options RecipeWorkload::draw_options(Machine& machine) {
  zk::Options options;
  machine.knows_one_server = prng_.chance(1, 5) && !stage_.is_over;
  const std::uint64_t only = prng_.below(around_.knobs.servers) + 1;
  options.servers.clear();
  for (std::uint64_t id = 1; id <= servers_.size(); ++id) {
    if (!machine.knows_one_server || id == only) {
      options.servers += fmt::format("{}s{}:2181", options.servers.empty() ? "" : ",", id);
    }
  }
  options.follow_config = prng_.chance(1, 2) && !machine.knows_one_server;
  options.session_timeout = zk::Duration(prng_.between(2000, 6000));
  options.call_timeout = zk::Duration(prng_.between(500, 5000));
  options.renew_session = prng_.chance(2, 3);
  constexpr std::array levels{zk::ReadLevel::server_default, zk::ReadLevel::server_default, zk::ReadLevel::linearizable,
                              zk::ReadLevel::lease};
  options.read_level = levels.at(prng_.below(around_.knobs.asks_for_leases ? 4 : 3));
  return options;
}

void RecipeWorkload::start(Machine& machine) {
  const zk::Options options = draw_options(machine);
  tell(machine,
       fmt::format("starts with servers {} and a timeout of {} ms", options.servers, options.session_timeout.count()));
  machine.driver.start(options);
  machine.role = make_role(machine.kind, stage_, machine.driver, machine.number, Prng(prng_.next_u64()));
  machine.driver.turn();
}

// Ends the client's process and restarts it after `down_us`. The recipes' destructors still queue cleanup requests, but
// these are never sent, so the servers see a real crash.
void RecipeWorkload::crash(Machine& machine, std::int64_t down_us) {
  tell(machine, "ends");
  machine.role.reset();
  machine.driver.crash(prng_.chance(1, 2));
  around_.scheduler.after(down_us, [this, &machine] { start(machine); });
}

void RecipeWorkload::strike(Machine& machine) {
  if (stage_.is_over) {
    return;
  }
  around_.scheduler.after(prng_.between(0, fault_gap_us_), [this, &machine] { strike(machine); });
  if (!machine.role) {
    return;
  }
  // A fault lasts up to 1.5 session timeouts, because lengths near the timeout are the critical ones.
  const std::int64_t length_us = prng_.between(0, 1500 * machine.driver.session()->timeout().count());
  const std::uint64_t choice = prng_.below(3);
  ++stage_.goals[std::array{crashes_goal, pauses_goal, silences_goal}.at(choice)];
  if (choice == 0) {
    crash(machine, length_us / 4);
  } else if (choice == 1) {
    tell(machine, fmt::format("is paused for {} ms", length_us / 1000));
    machine.driver.pause(length_us);
  } else {
    tell(machine, fmt::format("is cut off for {} ms", length_us / 1000));
    machine.driver.silence(length_us);
  }
}

void RecipeWorkload::stop() {
  stage_.is_over = true;
  for (const auto& machine : machines_) {
    machine->driver.set_breaks_per_mille(0);
    // The client's only server may have been removed from the cluster, so restart the client with all addresses.
    if (machine->role && machine->knows_one_server) {
      crash(*machine, 0);
    }
  }
}

// Runs periodically. It restarts any client whose session has ended, and closes all sessions once the run's work is
// done.
void RecipeWorkload::supervise() {
  is_closing_ = stage_.is_over && unfinished_work().empty();
  for (const auto& machine : machines_) {
    if (is_closing_) {
      machine->role.reset();
      machine->driver.session()->close();
      machine->driver.turn();
    } else if (machine->role && machine->driver.session()->has_ended() && !machine->driver.is_paused()) {
      crash(*machine, 0);
    }
  }
  if (!is_closing_) {
    around_.scheduler.after(supervision_us, [this] { supervise(); });
  }
}

std::string RecipeWorkload::unfinished_work() const {
  const std::string znode = checker_.any_ephemeral();
  std::string left = znode.empty() ? "" : fmt::format("{} is still there", znode);
  for (const auto& machine : machines_) {
    if (!machine->role || machine->driver.is_paused() || !machine->driver.session()->is_connected()) {
      return fmt::format("client {} is not connected", machine->number);
    }
    if (const std::string waits = machine->role->what_waits(); !waits.empty()) {
      return fmt::format("client {} {}{}{}", machine->number, waits, left.empty() ? "" : "; ", left);
    }
  }
  return left;
}

std::string RecipeWorkload::what_waits() const {
  if (!is_closing_) {
    const std::string work = unfinished_work();
    return work.empty() ? "the clients have not closed yet" : work;
  }
  if (changes_members()) {
    return "a change of the members goes on";
  }
  if (!chronicle_.sessions().empty()) {
    return fmt::format("session {:x} lives on without a client", chronicle_.sessions().begin()->first);
  }
  return chronicle_.has_passing_znodes() ? "an empty container is still there" : "";
}

void RecipeWorkload::try_write(NodeId at, std::function<void()> on_success) {
  probes_.try_write(*servers_[raw(at) - 1], std::move(on_success));
}

void RecipeWorkload::ask_all(NodeId /*leader*/, const std::vector<NodeId>& members) {
  for (const NodeId id : members) {
    visitors_.push_back(std::make_unique<Visitor>(around_.scheduler, *servers_[raw(id) - 1]));
  }
}

std::vector<std::string> RecipeWorkload::unanswered() const {
  return unanswered_of(visitors_);
}

void RecipeWorkload::add_to(Report& report) const {
  report.answered += stage_.answered;
  report.unanswered += stage_.unanswered;
  for (const auto& [goal, times] : stage_.goals) {
    report.goals[goal] += times;
  }
  report.goals["items set aside"] += checker_.items_set_aside();
  for (const auto& machine : machines_) {
    report.goals["replies lost"] += machine->driver.lost_replies();
  }
}

void RecipeWorkload::tell(const Machine& machine, std::string_view what) const {
  if (around_.trace.is_on()) {
    around_.trace.event(NodeId{}, "user", fmt::format("client {} {}", machine.number, what));
  }
}

}  // namespace quorate::sim
