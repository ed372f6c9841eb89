// Tests a sealer whose start and stop commands misbehave. The simulator tests sealers against a whole ensemble.

#include "zookeeper/migrate/live/sealer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::migrate {
namespace {

class ScriptedMachine final : public VoterHost {
 public:
  MonoTime now() override { return time; }
  Result<Ensemble> read_ensemble() override { return parse_ensemble("server.1=a:1:2"); }
  Result<bool> find_process() override { return is_running && is_visible; }
  Result<void> check_absence() override {
    return is_running ? failure(ErrorCode::refused, "something listens") : Result<void>();
  }
  Result<void> rehearse() override { return layout; }
  bool is_alive() override { return is_running; }
  Result<void> stop() override {
    is_running = is_running && !can_stop;
    return {};
  }
  bool is_stopping() override { return false; }
  Result<bool> has_ended() override { return !is_running; }
  Result<void> start() override {
    ++starts;
    return {};
  }
  Result<SealState> read_seal() override { return files; }
  Result<void> seal(const Seal& seal) override {
    files = {.is_sealed = true, .has_trace = true, .seal = seal};
    return {};
  }
  Result<void> unseal() override {
    files = {.has_trace = true};
    return {};
  }
  Result<void> forget_seal() override {
    files = {};
    return {};
  }
  Result<LogMatch> follow_log(wire::Stamp /*anchor*/) override { return LogMatch::same; }
  Result<LogPosition> measure_log(std::int64_t /*zxid*/) override { return LogPosition{.epoch = 1, .zxid = 7}; }
  Result<Remains> read_remains(std::int64_t /*zxid*/) override { return Remains{}; }

  MonoTime time{};
  SealState files;
  Result<void> layout;
  bool is_running = true;
  bool is_visible = true;
  bool can_stop = true;
  int starts = 0;
};

class SealersOrders : public ::testing::Test {
 protected:
  using Action = SealerOrder::Action;
  using Phase = wire::MigrationPhase;
  using Stage = SealerReport::Stage;

  // Each step takes 100 ms.
  Sealer::Next order(Phase phase, std::uint64_t attempt, Action action = Action::none) {
    sealer_.receive({.cluster_id = "c1", .phase = phase, .attempt = attempt, .action = action});
    Sealer::Next next = Sealer::Next::step;
    for (int steps = 0; steps < 1000 && (next == Sealer::Next::step || next == Sealer::Next::wait); ++steps) {
      machine_.time = after_ms(machine_.time, 100);
      next = sealer_.step();
    }
    return next;
  }
  Sealer::Next seal_and_stop() {
    order(Phase::following, 0);
    order(Phase::switching, 1, Action::seal);
    return order(Phase::switching, 1, Action::stop);
  }

  ScriptedMachine machine_;
  Sealer sealer_{machine_, 1, 9};
};

TEST_F(SealersOrders, seals_nothing_in_a_layout_that_cannot_work) {  // M-311
  machine_.layout = failure(ErrorCode::refused, "it would end together with ZooKeeper");
  seal_and_stop();
  EXPECT_EQ(sealer_.stage(), Stage::unready);
  EXPECT_TRUE(machine_.is_running && !machine_.files.has_trace);
}

TEST_F(SealersOrders, removes_the_seal_of_a_server_that_does_not_stop) {  // M-304, M-313
  machine_.can_stop = false;
  ASSERT_EQ(seal_and_stop(), Sealer::Next::report);
  EXPECT_EQ(sealer_.stage(), Stage::sealed);
  order(Phase::following, 1);
  EXPECT_FALSE(machine_.files.is_sealed);
  EXPECT_EQ(machine_.starts, 0);
  machine_.is_running = false;  // The stop takes effect after all.
  order(Phase::following, 1);
  EXPECT_EQ(machine_.starts, 1);
}

TEST_F(SealersOrders, reports_a_start_command_that_starts_nothing) {  // M-313
  seal_and_stop();
  order(Phase::following, 1);
  EXPECT_EQ(sealer_.report().aftermath, SealerReport::Aftermath::starting);
  machine_.time = after_ms(machine_.time, 31'000);
  order(Phase::following, 1);
  EXPECT_EQ(sealer_.report().aftermath, SealerReport::Aftermath::down);
  EXPECT_THAT(sealer_.trouble(), ::testing::HasSubstr("has not come back"));
  EXPECT_EQ(machine_.starts, 1);
  machine_.is_running = true;
  order(Phase::following, 1);
  EXPECT_EQ(sealer_.stage(), Stage::ready);
  EXPECT_EQ(sealer_.report().aftermath, SealerReport::Aftermath::none);
}

TEST_F(SealersOrders, claims_no_stop_after_the_take_over_without_evidence) {  // M-309, M-310
  machine_.is_visible = false;
  EXPECT_EQ(order(Phase::done, 1), Sealer::Next::gave_up);
  machine_.is_visible = true;
  machine_.can_stop = false;
  EXPECT_EQ(order(Phase::done, 1), Sealer::Next::gave_up);
  machine_.is_running = false;
  EXPECT_EQ(order(Phase::done, 1), Sealer::Next::finished);
}

TEST(SealersReport, of_another_version_is_refused) {
  const std::string bytes = encode_report({.server = 2, .position = {.zxid = 5}});
  EXPECT_EQ(decode_report(bytes)->position.zxid, 5);
  EXPECT_FALSE(decode_report("\1" + bytes.substr(1)));
}

}  // namespace
}  // namespace quorate::migrate
