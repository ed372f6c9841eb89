#include "simulation/lab/migration/back_run.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "simulation/lab/migration/back_cluster.hpp"
#include "simulation/lab/migration/run_base.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"
#include "support/base/text.hpp"
#include "zookeeper/replica/common/session_passwords.hpp"

namespace quorate::lab::migration {
namespace {

constexpr auto back_steps = std::to_array<std::string_view>(
    {"the proposed hand-out", "the stored hand-out", "the proposed freeze", "the stored freeze",
     "the mark of a retirement", "a sealer's record", "the seal of an export", "the installation",
     "the proposed release", "the stored release", "the unsealing of an export", "the first start",
     "the proposed recall", "the stored recall", "the recall's stop", "the proposed return to Quorate",
     "the stored return to Quorate", "the proposed end", "the stored end"});
constexpr auto back_states = std::to_array<std::string_view>(
    {"went back during the faults", "went back after an abort", "Quorate went on above ZooKeeper's epoch",
     "ZooKeeper wrote during a recall", "Quorate went on after the faults", "a member was cut off at the freeze"});

// What becomes of ZooKeeper when it is released.
enum class Fate : std::uint8_t {
  serves,
  cannot_start,
  serves_unnoticed,  // It elects a leader, but the sealers do not find out, and no client writes.
  writes_in_recall,  // Like serves_unnoticed, until clients write just when Quorate recalls it.
};

Protocol back_protocol() {
  Protocol protocol;
  protocol.name = "way back";
  protocol.has_fifo_links = true;
  protocol.create = [](World& world, const Setup& setup) -> Result<std::unique_ptr<Cluster>> {
    return std::make_unique<BackCluster>(world, setup.seed % 4 == 0 ? 5 : 3, setup.servers);
  };
  return protocol;
}

// One run: the clients, the operator and the faults.
class BackRun final : private RunBase {
 public:
  BackRun(const sim::Plan& plan, const sim::Trace::Sink& sink, Time start_us)
      : RunBase(plan, sink, back_protocol(), start_us) {}

  sim::Report play() {
    begin();
    const std::uint64_t steps_max = plan_.steps_max == 0 ? UINT64_MAX : plan_.steps_max;
    run_until(plan_.safety_us, [&] { return has_ended_ || steps_ >= steps_max; });
    simulation_.count("went back during the faults", has_ended_ ? 1 : 0);
    run_until(simulation_.now() + (has_ended_ ? seconds(1) : 0), [] { return false; });
    heal();
    if (random_.chance(1, 2)) {
      go_on_without_zookeeper();
    }
    fate_ = Fate::serves;
    may_begin_ = true;
    run_until(simulation_.now() + seconds(60), [this] { return is_complete(); });
    if (cluster().checks("M-607") && !is_complete()) {
      simulation_.violate("M-607", "after healing, the way back does not finish: " + obstacles());
    }
    simulation_.count("went back after an abort", cluster().mark(1).attempt > 1 ? 1 : 0);
    sim::Report result = report(back_steps, back_states);
    result.checks = cluster().counts();
    result.digest = checksum(stage().machines.front().snapshot, 0);
    return result;
  }

 private:
  BackCluster& cluster() { return static_cast<BackCluster&>(simulation_.cluster()); }
  Stage& stage() override { return cluster().stage(); }
  Id quorate_leader() override {
    for (Id number = 1; number <= stage().servers; ++number) {
      if (QuorateNode* const node = cluster().server(number);
          node != nullptr && node->back()->coordinator() != nullptr) {
        return number;
      }
    }
    return 0;
  }

  void begin() {
    ensure(simulation_.start().has_value(), "the nodes of the way back start");
    for (Id voter = 1; voter <= stage().voters; ++voter) {
      simulation_.crash(voter);
    }
    tell(0, "client", "another cluster goes back to ZooKeeper");
    crashes_per_thousand_ = random_.chance(1, 2) ? 10 : 60;
    has_supervisors_ = random_.chance(1, 2);
    setbacks_ = static_cast<std::uint64_t>(random_.between(0, 6));
    stage().on_step = [this](std::string_view step, Id voter) { after_step(step, voter); };
    stage().start_zookeeper = [this](Id voter) { start_zookeeper(voter); };
    stage().kill_zookeeper = [this](Id voter) { kill_zookeeper(voter); };
    for (int count = 0; count < 4; ++count) {
      add_client();
    }
    simulation_.after(ms(random_.between(500, 3000)), [this] { add_client(); });
    every(ms(5), ms(30), [this] { run_clients(); });
    every(ms(20), ms(100), [this] { operate(); });
    begin_faults();
  }

  void add_client() {
    cluster().clients().emplace_back(cluster().clients().size(), cluster().clients().size() % 2 == 0);
  }

  // The kill takes a moment, and only reaches the process at which it was aimed.
  void kill_zookeeper(Id voter) {
    stage().machines[voter - 1].is_starting = false;
    simulation_.after(random_.between(0, ms(20)), [this, voter, process = stage().machines[voter - 1].process] {
      if (stage().machines[voter - 1].process == process) {
        simulation_.crash(voter);
      }
    });
  }

  // After healing, clients only ping while the leader is overloaded. Otherwise a follower never catches up, and the way
  // back rightly refuses to begin.
  void run_clients() {
    const Id leader = is_healed_ ? quorate_leader() : 0;
    const bool is_overloaded = leader != 0 && cluster().server(leader)->has_throttled_backlog();
    simulation_.count("writes that waited for a throttled leader before the way back", is_overloaded ? 1 : 0);
    for (BackClient& client : cluster().clients()) {
      client.turn(simulation_.now(), has_faults() && random_.chance(1, 5), /*may_write=*/!is_overloaded);
      if (cluster().checks("M-606") && client.has_expired) {
        simulation_.violate("M-606", "Quorate has refused the live session " + hex_id(client.session));
      }
      const Id number = pick(stage().servers);
      if (client.needs_server() && simulation_.is_running(stage().server(number))) {
        client.connect(cluster().server(number)->back()->accept(), simulation_.now());
      }
    }
    if (fate_ == Fate::serves || (fate_ == Fate::writes_in_recall && is_recalled_)) {
      simulation_.request(cluster().leader() != 0 ? cluster().leader() : 1, false, "", false);
    }
  }

  // Once ZooKeeper has written, it must come up, because Quorate cannot go on.
  void apply_fate() {
    const bool has_written =
        std::ranges::any_of(stage().machines, [](const Machine& each) { return !each.disk.history.empty(); });
    if (has_written && fate_ != Fate::serves && (is_healed_ || random_.chance(1, 10))) {
      simulation_.count("ZooKeeper wrote during a recall", fate_ == Fate::writes_in_recall ? 1 : 0);
      fate_ = Fate::serves;
    }
    for (Machine& machine : stage().machines) {
      machine.cannot_start = fate_ == Fate::cannot_start;
      machine.hides_service = fate_ >= Fate::serves_unnoticed;
    }
  }

  void operate() {
    apply_fate();
    const Id number = quorate_leader();
    if (number == 0 || !simulation_.is_running(stage().server(number))) {
      return;
    }
    migrate::BackCoordinator& leader = *cluster().server(number)->back()->coordinator();
    const wire::WayBack& state = cluster().server(number)->replica().way_back();
    has_ended_ = has_ended_ || state.phase == wire::BackPhase::done;
    if (state.phase != wire::BackPhase::none) {
      if (has_faults() && random_.chance(1, 60)) {
        (void)leader.abort();
      }
    } else if (!leader.has_survey()) {
      leader.survey();
    } else if (may_begin_ && leader.begin({.timeout_ms = 800}, MonoTime{simulation_.now()})) {
      tell(stage().server(number), "client",
           fmt::format("the operator begins attempt {} to go back", state.attempt + 1));
      simulation_.count("Quorate went on above ZooKeeper's epoch", cluster().shown_zxid() > 0 ? 1 : 0);
      fate_ = has_faults() && state.attempt < setbacks_ ? static_cast<Fate>(random_.between(1, 3)) : Fate::serves;
      is_recalled_ = false;
      apply_fate();
    }
  }

  // Each seed aims one crash, so that a campaign also reaches the steps that come only once in a run.
  void after_step(std::string_view step, Id voter) {
    const auto position = static_cast<std::size_t>(std::ranges::find(back_steps, step) - back_steps.begin());
    ensure(position < back_steps.size(), "every step of the way back is among the goals");
    tell(voter == 0 ? 0 : stage().sealer(voter), "client", std::string(step));
    is_recalled_ = is_recalled_ || step == "the proposed recall";
    if (step == "the proposed freeze" && has_faults() && random_.chance(1, 4)) {
      simulation_.count("a member was cut off at the freeze", 1);
      isolate(stage().server(pick(stage().servers)), pick_length());
    }
    if (plan_.seed % back_steps.size() == position && !std::exchange(has_aimed_, true)) {
      crash_after(step, plan_.seed % victims.size(), voter);
    } else if (has_faults() && random_.chance(voter == 0 ? 2 * crashes_per_thousand_ : crashes_per_thousand_, 1000)) {
      crash_after(step, random_.below(victims.size()), voter);
    }
  }

  // M-608: if ZooKeeper can never start, Quorate must serve again, and take the derived passwords back.
  void go_on_without_zookeeper() {
    const Time since = simulation_.now();
    may_begin_ = false;
    fate_ = Fate::cannot_start;
    const auto has_gone_on = [this, since] {
      const Id number = quorate_leader();
      return number != 0 && std::ranges::all_of(cluster().clients(), [&](const BackClient& client) {
               const replica::Replica& leader = cluster().server(number)->replica();
               const SessionId id{client.session};
               return client.answered > since && leader.way_back().phase == wire::BackPhase::none &&
                      !replica::accepts_password(leader.tree().sessions(), id, wire::derived_password(client.session));
             });
    };
    run_until(since + seconds(30), [&] { return has_ended_ || has_gone_on(); });
    simulation_.count("Quorate went on after the faults", has_ended_ ? 0 : 1);
    if (!has_ended_ && cluster().checks("M-608") && !has_gone_on()) {
      simulation_.violate("M-608", "Quorate does not serve every client with a secret password again: " + obstacles());
    }
  }

  bool is_complete() {
    for (Id number = 1; number <= stage().servers; ++number) {
      if (!cluster().mark(number).is_final) {
        return false;
      }
    }
    for (Id voter = 1; voter <= stage().voters; ++voter) {
      if (!simulation_.is_up(voter) || zab_server(stage(), voter).delivered == 0) {
        return false;
      }
    }
    return true;
  }

  std::string obstacles() {
    const Id number = quorate_leader();
    if (number == 0) {
      return "no server of Quorate leads";
    }
    const migrate::BackCoordinator& leader = *cluster().server(number)->back()->coordinator();
    const wire::WayBack& state = cluster().server(number)->replica().way_back();
    std::string text =
        fmt::format("{}; {}; {}", name_of(state.phase), state.reason, leader.obstacle(MonoTime{simulation_.now()}));
    for (const migrate::Check& check : leader.checks({}, MonoTime{simulation_.now()})) {
      text += check.has_passed ? "" : "; " + check.text;
    }
    return text;
  }

  std::uint64_t crashes_per_thousand_ = 0;
  std::uint64_t setbacks_ = 0;  // The number of attempts in which ZooKeeper does not simply serve.
  Fate fate_ = Fate::serves;
  bool is_recalled_ = false;
  bool may_begin_ = true;
  bool has_aimed_ = false;
  bool has_ended_ = false;
};

}  // namespace

sim::Report run_way_back(const sim::Plan& plan, const sim::Trace::Sink& sink, std::int64_t start_us) {
  return BackRun(plan, sink, start_us).play();
}

}  // namespace quorate::lab::migration
