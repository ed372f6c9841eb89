// Tests the guarantees that `repair`, `rescue` and `restore` share, on a standalone server with a damaged log.

#include <gtest/gtest.h>
#include <set>

#include "simulation/sim/incidents/incident_maker.hpp"
#include "simulation/sim/incidents/obedient_operator.hpp"
#include "simulation/sim/incidents/recovery_program.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"

namespace quorate::sim::incidents {
namespace {

class WayOn : public ::testing::Test {
 protected:
  WayOn() { EXPECT_TRUE(IncidentMaker(site, incident, oracle).make()); }

  bool repair() {
    return recovery::repair(site.environment(machine.disk), machine.paths(), true, true, {}).has_value();
  }
  Result<std::string> restore(bool sets_aside) {
    return recovery::restore(site.environment(machine.disk),
                             {.read_backup = [this] { return site.read_backup(); },
                              .to = {.paths = machine.paths(), .sets_aside = sets_aside},
                              .node = machine.id()});
  }
  // Starts the server, and returns the zxid of a first write, or nothing if it does not serve.
  std::optional<std::int64_t> serve() {
    machine.start();
    std::optional<std::int64_t> zxid;
    if (Client client(site); site.run(1000, [this] { return machine.takes_clients(); })) {
      const tree::Tree& tree = machine.member()->replica().tree();
      EXPECT_TRUE(tree.find(oracle.path_of(3)) && tree.find("/lock-1"));
      tree.sessions().for_each([&tree](const tree::Session& each) {
        EXPECT_TRUE(each.is_revoked() && (tree.ephemeral_count(each.id) > 0 || each.id == replica::lock_hold_session))
            << "only lock holders stay (R-439)";
      });
      zxid = client.connect(machine) ? client.create("/next", tree::CreateMode::persistent) : std::nullopt;
    }
    machine.stop();
    return zxid;
  }
  // Cuts the power at each disk operation of the command in turn. Then the server is started, or the command is
  // repeated.
  void interrupt_everywhere(const std::function<bool()>& command, std::uint64_t first,
                            const std::function<void()>& check) {
    const Disk original = machine.disk;
    for (std::uint64_t attempt = 2 * first;; ++attempt) {
      SCOPED_TRACE(attempt);
      machine.disk = original;
      machine.disk.crash_at(attempt / 2, /*takes_effect=*/true);
      if (command()) {
        return;
      }
      machine.lose_power();
      if (attempt % 2 == 0 || !serve()) {
        (void)command();
        ASSERT_TRUE(serve());
      }
      check();
    }
  }

  const Incident incident{
      .fates = {Fate::damaged_in_middle}, .voters = 1, .is_standalone = true, .has_log_directory = true};
  Site site{incident, 1, nullptr};
  Oracle oracle{site, incident};
  Machine& machine = site.machines.front();
};

TEST_F(WayOn, a_repair_can_be_interrupted_anywhere_and_keeps_the_old_log) {
  const std::size_t segments = machine.disk.count("datalog/log/", ".log");
  interrupt_everywhere(
      [this] { return repair(); }, 1,
      [&] {
        EXPECT_EQ(machine.disk.count("datalog/damaged/", ".log") + machine.disk.count("datalog/quarantine-", ".log"),
                  segments);
      });
}

TEST_F(WayOn, a_restore_can_be_interrupted_anywhere_and_no_empty_server_starts) {
  machine.disk.replace();
  ASSERT_TRUE(machine.disk.make_directory("data"));
  // The first operations make the mark durable. Until then, the command has not begun.
  interrupt_everywhere([this] { return restore(false).has_value(); }, 4,
                       [this] { EXPECT_EQ(machine.disk.count("data/restore.unfinished"), 0U); });
}

TEST_F(WayOn, setting_a_restored_directory_aside_can_be_interrupted_anywhere) {
  ASSERT_TRUE(restore(true));
  const auto set_aside = [this] { return recovery::set_aside(site.environment(machine.disk), machine.paths(), true); };
  const Disk original = machine.disk;
  std::uint64_t operation = 1;
  for (;; ++operation) {
    SCOPED_TRACE(operation);
    machine.disk = original;
    machine.disk.crash_at(operation, /*takes_effect=*/true);
    if (set_aside()) {
      break;
    }
    machine.lose_power();
    const auto again = set_aside();
    ASSERT_TRUE(again) << again.error().message;
    EXPECT_EQ(machine.disk.count("data/snapshots/"), 0U);
    EXPECT_GT(machine.disk.count("data/damaged", ".snapshot"), 0U);
  }
  EXPECT_GT(operation, 10U);
}

TEST_F(WayOn, a_full_disk_leaves_the_old_data_in_place) {
  const std::string identity = machine.disk.contents("data/identity");
  machine.disk.set_capacity(machine.disk.used_bytes() + 1000);
  EXPECT_FALSE(repair());
  EXPECT_EQ(machine.disk.contents("data/identity"), identity);
  machine.disk.set_capacity(UINT64_MAX);
  EXPECT_TRUE(repair() && serve());
}

TEST_F(WayOn, zxids_rise_from_restore_to_restore_and_stay_exact_in_json) {
  EXPECT_EQ(restore(false).error().code, ErrorCode::refused);
  std::int64_t last = 0;
  for (int round = 0; round < 4; ++round) {
    ASSERT_TRUE(restore(true));
    if (round == 1) {
      site.keep_backup(machine);  // The later rounds restore a cluster that was itself restored.
    }
    const std::int64_t zxid = serve().value();
    EXPECT_GT(zxid, std::exchange(last, zxid));
  }
  EXPECT_LT(last, std::int64_t{1} << 53);
}

TEST_F(WayOn, a_backup_of_another_cluster_replaces_data_only_with_consent) {
  const auto restore_foreign = [this](bool consents) {
    const auto read_foreign = [this] {
      Result<recovery::SavedState> state = site.read_backup();
      state->backup.source.high ^= 1U;
      state->backup.fingerprint ^= 1U;
      state->end.cluster = state->backup.source.high;
      return state;
    };
    return recovery::restore(site.environment(machine.disk),
                             {.read_backup = read_foreign,
                              .to = {.paths = machine.paths(), .sets_aside = true, .replaces_other_cluster = consents},
                              .node = machine.id()});
  };
  const auto identity = machine.disk.contents("data/identity");
  const Result<std::string> refused = restore_foreign(false);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.contains("add --yes")) << refused.error().message;
  EXPECT_EQ(machine.disk.contents("data/identity"), identity);
  EXPECT_EQ(machine.disk.count("data/restore.unfinished"), 0U);
  EXPECT_TRUE(restore_foreign(true));
  EXPECT_TRUE(restore_foreign(false)) << "the backup's cluster is now the ancestor";
}

TEST_F(WayOn, the_report_says_how_long_locks_stay_and_clients_must_wait) {
  const std::string report = restore(true).value();
  for (const char* const words :
       {"1 ephemeral znodes stay for their session timeouts (up to 40 s)",
        "assumes that the old cluster has stopped serving", "ephemeral znodes wait for 60 s"}) {
    EXPECT_TRUE(report.contains(words)) << report;
  }
}

TEST(ObedientOperator, keeps_the_writes_of_an_observer_beside_reverted_voters) {
  Plan plan;
  for (plan.seed = 4200; plan.seed < 4400; plan.seed += 21) {
    const Report report = run_incident(plan, nullptr);
    ASSERT_FALSE(report.violation) << "seed " << plan.seed << ": " << report.violation->words;
    EXPECT_TRUE(report.goals.contains("step choose")) << plan.seed;
    EXPECT_EQ(report.goals.at("incidents that lost writes"), 0U) << plan.seed;
  }
}

TEST(ObedientOperator, an_unmounted_voter_does_not_elect_a_backup_beside_an_intact_member) {
  Plan plan;
  plan.seed = 1997;  // The members are restored, unmounted and intact, with db.autocreate=false.
  const Report report = run_incident(plan, nullptr);
  EXPECT_FALSE(report.violation);
  EXPECT_EQ(report.goals.at("incidents that lost writes"), 0U);
}

TEST(ObedientOperator, an_unmounted_voter_does_not_elect_a_backup_while_a_member_is_silent) {
  const Incident incident{.fates = {Fate::restored, Fate::unmounted, Fate::stopped}, .voters = 3, .is_guarded = true};
  Site site(incident, 1, nullptr);
  Oracle oracle(site, incident);
  ASSERT_TRUE(IncidentMaker(site, incident, oracle).make());
  site.at(NodeId{1}).start();
  site.at(NodeId{2}).start();
  site.run(120'000);
  EXPECT_FALSE(site.at(NodeId{1}).takes_clients());
}

TEST(ObedientOperator, a_quorum_by_weight_goes_on_when_an_old_member_returns_to_a_rescued_cluster) {
  const Incident incident{.fates = {Fate::intact, Fate::intact, Fate::intact},
                          .voters = 3,
                          .is_guarded = true,
                          .groups = {{NodeId{1}, 1, 1}, {NodeId{2}, 1, 1}, {NodeId{3}, 1, 5}}};
  Site site(incident, 1, nullptr);
  Oracle oracle(site, incident);
  ASSERT_TRUE(IncidentMaker(site, incident, oracle).make());
  Machine& rescued = site.at(NodeId{1});
  Machine& heavy = site.at(NodeId{3});
  ASSERT_TRUE(
      recovery::rescue(site.environment(rescued.disk),
                       {.from = rescued.paths(), .to = {.paths = rescued.paths(), .sets_aside = true}, .act = true}));
  ASSERT_TRUE(recovery::set_aside(site.environment(heavy.disk), heavy.paths(), true));
  rescued.start();
  heavy.start();
  ASSERT_TRUE(site.settle());
  site.at(NodeId{2}).start();
  site.run(20'000);
  EXPECT_TRUE(heavy.takes_clients());
}

TEST(ObedientOperator, a_later_announcement_does_not_take_back_an_earlier_one) {
  const Incident incident{.fates = {Fate::gone}, .voters = 1, .is_standalone = true};
  Site site(incident, 1, nullptr);
  Oracle oracle(site, incident);
  ASSERT_TRUE(IncidentMaker(site, incident, oracle).make());
  ObedientOperator(site, oracle).work();
  oracle.read_loss("any write after entry 99 (zxid 0xfffffffffffff)");
  oracle.judge();
  EXPECT_GT(oracle.lost(), 0U);
  EXPECT_FALSE(site.judges.violation());
}

TEST(ObedientOperator, tells_forks_from_lags_and_repeats_lost_rules) {
  std::uint64_t repeated = 0;
  Plan plan;
  for (plan.seed = 7004; plan.seed < 7140; plan.seed += plan.seed % 7 == 6 ? 5U : 1U) {
    const Report report = run_incident(plan, nullptr);
    ASSERT_FALSE(report.violation) << "seed " << plan.seed << ": " << report.violation->words;
    repeated += report.goals.at("lost rules that were repeated");
  }
  EXPECT_GT(repeated, 20U);
}

TEST(ObedientOperator, a_rollback_keeps_the_restrictions_that_any_server_knew) {
  std::size_t disagreements = 0;
  Plan plan;
  for (plan.seed = 7003; plan.seed < 7300; plan.seed += 14) {
    const Report report = run_incident(plan, nullptr);
    ASSERT_FALSE(report.violation) << "seed " << plan.seed << ": " << report.violation->words;
    disagreements += report.goals.count("step go_on");
  }
  EXPECT_GT(disagreements, 0U);
}

TEST(ObedientOperator, a_repair_keeps_the_restrictions_that_only_the_journal_has) {
  const Incident incident{.fates = {Fate::damaged_in_middle}, .voters = 1, .is_standalone = true};
  std::size_t carried = 0;
  for (std::uint64_t seed = 1; seed <= 16; ++seed) {
    Site site(incident, seed, nullptr);
    Oracle oracle(site, incident);
    ASSERT_TRUE(IncidentMaker(site, incident, oracle).make());
    Machine& machine = site.machines.front();
    if (machine.disk.count("data/history/") == 0) {
      continue;
    }
    const auto report = recovery::repair(site.environment(machine.disk), machine.paths(), true, true, {});
    carried += report.value().text.contains("These are carried over") ? 1U : 0U;
    machine.start();
    ASSERT_TRUE(site.settle() && machine.takes_clients());
    oracle.restrictions().demand_all();
    EXPECT_EQ(oracle.restrictions().find_silent_gain(machine.member()->replica().tree()), std::nullopt) << seed;
  }
  EXPECT_GT(carried, 0U);
}

TEST(ObedientOperator, keeps_what_the_doctor_promises_beside_a_hung_disk) {
  std::size_t stops = 0;
  Plan plan;
  for (plan.seed = 7010; plan.seed < 7300; plan.seed += 28) {
    const Report report = run_incident(plan, nullptr);
    ASSERT_FALSE(report.violation) << "seed " << plan.seed << ": " << report.violation->words;
    stops += report.goals.count("step stop");
  }
  EXPECT_GT(stops, 0U);
}

TEST(ObedientOperator, a_rescue_reports_no_loss_that_the_journal_has_made_good) {
  const Incident incident{.fates = {Fate::damaged_in_middle}, .voters = 1, .is_standalone = true};
  std::size_t complete = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    Site site(incident, seed, nullptr);
    Oracle oracle(site, incident);
    ASSERT_TRUE(IncidentMaker(site, incident, oracle).make());
    Machine& machine = site.machines.front();
    if (machine.disk.count("data/history/") == 0) {
      continue;
    }
    const Result<std::string> report =
        recovery::rescue(site.environment(machine.disk), {.from = machine.paths(),
                                                          .to = {.paths = machine.paths(), .sets_aside = true},
                                                          .journal = "data/history",
                                                          .act = true});
    ASSERT_TRUE(report) << report.error().message;
    EXPECT_FALSE(report->contains("unknown number")) << *report;
    complete += report->contains("lost: nothing") ? 1U : 0U;
  }
  EXPECT_GT(complete, 0U);
}

TEST(ObedientOperator, keeps_production_beside_a_rehearsal) {
  std::size_t choices = 0;
  Plan plan;
  for (plan.seed = 4201; plan.seed < 4700; plan.seed += 42) {
    const Report report = run_incident(plan, nullptr);
    ASSERT_FALSE(report.violation) << "seed " << plan.seed << ": " << report.violation->words;
    EXPECT_EQ(report.goals.at("rehearsals"), 1U) << plan.seed;
    choices += report.goals.count("step choose");
  }
  EXPECT_GT(choices, 0U);
}

TEST(ObedientOperator, moves_swapped_volumes_back_and_keeps_the_cluster) {
  const Incident incident{.fates = {Fate::intact, Fate::intact, Fate::intact}, .voters = 3};
  Site site(incident, 1, nullptr);
  Oracle oracle(site, incident);
  ASSERT_TRUE(IncidentMaker(site, incident, oracle).make());
  const Disk first = site.machines[0].disk;
  site.machines[0].disk = site.machines[1].disk;
  site.machines[1].disk = first;
  for (Machine& machine : site.machines) {
    machine.start();
  }
  site.run(20'000);
  EXPECT_EQ(site.find_serving(), nullptr);
  const std::uint64_t cluster = site.machines.back().member()->cluster();
  ObedientOperator(site, oracle).work();
  oracle.judge();
  ASSERT_FALSE(site.judges.violation()) << site.judges.violation()->words;
  EXPECT_EQ(site.find_serving()->member()->cluster(), cluster);
}

TEST(ObedientOperator, holds_in_a_sample_of_incidents) {
  Plan plan;
  for (plan.seed = 1; plan.seed <= 200; ++plan.seed) {
    const Report report = run_incident(plan, nullptr);
    ASSERT_FALSE(report.violation) << "seed " << plan.seed << ": " << report.violation->words;
  }
}

}  // namespace
}  // namespace quorate::sim::incidents
