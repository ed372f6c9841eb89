// Tests that a cluster which was superseded does not serve, and that a new one holds locks back.

#include <algorithm>
#include <gtest/gtest.h>

#include "replicated_log/storage/directory/set_aside.hpp"
#include "simulation/sim/incidents/incident_maker.hpp"
#include "simulation/sim/incidents/obedient_operator.hpp"

namespace quorate::sim::incidents {
namespace {

// Servers that have run with clients and a backup, and are now stopped.
struct StoppedSite {
  explicit StoppedSite(std::vector<Fate> fates, std::size_t voters)
      : incident{.fates = std::move(fates), .voters = voters} {
    EXPECT_TRUE(IncidentMaker(site, incident, oracle).make());
    site.watch = [this] { oracle.watch(); };
  }

  Machine& at(std::uint64_t id) { return site.at(NodeId{id}); }
  void start_all() {
    for (Machine& machine : site.machines) {
      machine.start();
    }
  }
  void rescue_in_place(Machine& machine, bool waives_lock_hold = false) {
    recovery::TargetOptions to{.paths = machine.paths(), .sets_aside = true};
    to.waives_lock_hold = waives_lock_hold;
    EXPECT_TRUE(recovery::rescue(site.environment(machine.disk), {.from = machine.paths(), .to = to, .act = true}));
  }
  bool serves(Machine& machine) {
    return site.run(20'000, [&machine] { return machine.takes_clients(); });
  }
  bool grants_lock(Machine& machine, const std::string& path) {
    Client client(site);
    return client.connect(machine) && client.create(path, tree::CreateMode::ephemeral).has_value();
  }

  const Incident incident;
  Site site{incident, 1, nullptr};
  Oracle oracle{site, incident};
};

TEST(ObedientOperator, a_restored_quorum_waits_beside_a_second_restore_of_the_same_backup) {
  StoppedSite old({Fate::intact, Fate::intact, Fate::intact}, 3);
  const auto rescue_from_first_data = [&old, first = old.at(1).paths()](const storage::Paths& from) {
    EXPECT_TRUE(recovery::rescue(old.site.environment(old.at(1).disk),
                                 {.from = from, .to = {.paths = first, .sets_aside = true}, .act = true}));
  };
  rescue_from_first_data(old.at(1).paths());
  for (const std::uint64_t id : {2U, 3U}) {
    ASSERT_TRUE(recovery::set_aside(old.site.environment(old.at(id).disk), old.at(id).paths(), true));
  }
  old.start_all();
  ASSERT_TRUE(old.site.settle());
  for (Machine& machine : old.site.machines) {
    machine.stop();
  }
  rescue_from_first_data(storage::set_aside_paths(old.at(1).paths()));
  old.at(1).start(/*is_told_to_found=*/true);
  ASSERT_TRUE(old.serves(old.at(1)));
  old.start_all();
  EXPECT_FALSE(old.serves(old.at(2)));
}

TEST(ObedientOperator, an_old_quorum_waits_beside_its_replacement_and_then_joins_it) {
  StoppedSite old({Fate::intact, Fate::intact, Fate::intact}, 3);
  old.rescue_in_place(old.at(3));
  old.at(3).start(/*is_told_to_found=*/true);
  ASSERT_TRUE(old.serves(old.at(3)));
  const std::uint64_t cluster = old.at(3).member()->cluster();
  old.start_all();
  EXPECT_FALSE(old.serves(old.at(1)));
  old.at(3).stop();
  EXPECT_FALSE(old.serves(old.at(2))) << "what they have learned outlasts a restart of the replacement";
  old.at(3).start();
  ASSERT_TRUE(old.serves(old.at(3)));
  ObedientOperator(old.site, old.oracle).work();
  ASSERT_FALSE(old.site.judges.violation()) << old.site.judges.violation()->words;
  ASSERT_TRUE(old.serves(old.at(1)));
  EXPECT_EQ(old.at(1).member()->cluster(), cluster);
}

TEST(ObedientOperator, an_old_quorum_goes_on_once_its_replacement_is_set_aside) {
  StoppedSite old({Fate::intact, Fate::intact, Fate::intact}, 3);
  old.rescue_in_place(old.at(3));
  old.at(3).start(/*is_told_to_found=*/true);
  ASSERT_TRUE(old.serves(old.at(3)));
  old.start_all();
  old.site.run(5000);
  old.at(3).stop();
  ASSERT_TRUE(recovery::set_aside(old.site.environment(old.at(3).disk), old.at(3).paths(), true));
  old.at(3).start();
  EXPECT_TRUE(old.serves(old.at(1)));
}

TEST(ObedientOperator, restored_voters_wait_for_a_newer_voter_or_observer) {
  for (const std::size_t voters : {std::size_t{3}, std::size_t{2}}) {
    StoppedSite old({Fate::restored, Fate::restored, Fate::intact}, voters);
    old.start_all();
    EXPECT_FALSE(old.serves(old.at(1))) << voters;
    ObedientOperator(old.site, old.oracle).work();
    old.oracle.judge();
    ASSERT_FALSE(old.site.judges.violation()) << old.site.judges.violation()->words;
    EXPECT_EQ(old.oracle.lost(), 0U);
  }
}

TEST(ObedientOperator, a_new_cluster_holds_locks_back_unless_that_is_waived) {
  for (const bool is_waived : {false, true}) {
    StoppedSite old({Fate::intact, Fate::intact, Fate::intact}, 3);
    old.rescue_in_place(old.at(3), is_waived);
    old.at(3).start(/*is_told_to_found=*/true);
    ASSERT_TRUE(old.serves(old.at(3)));
    old.site.run(50'000);
    EXPECT_EQ(old.grants_lock(old.at(3), "/early"), is_waived);
    old.site.run(15'000);
    EXPECT_TRUE(old.grants_lock(old.at(3), "/late"));
  }
}

TEST(ObedientOperator, a_rescue_of_the_only_voter_loses_nothing_and_holds_no_locks_back) {
  StoppedSite old({Fate::intact}, 1);
  old.rescue_in_place(old.at(1));
  old.start_all();
  ASSERT_TRUE(old.serves(old.at(1)));
  EXPECT_TRUE(old.grants_lock(old.at(1), "/at-once"));
}

}  // namespace
}  // namespace quorate::sim::incidents
