// Tests admin server output that a process test cannot provoke: odd bytes, long stalls and old quantiles.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <vector>

#include "zookeeper/admin/probes.hpp"
#include "zookeeper/admin/prometheus.hpp"

namespace quorate::admin {
namespace {

using ::testing::HasSubstr;

bool passes(Probe probe, const Vitals& vitals) {
  return run_probe(probe, vitals, {}, false).has_passed;
}

TEST(Probes, a_server_that_loads_is_alive_and_nothing_more) {
  const Vitals loading{.stalled_ms = 10 * stall_until_dead_ms};
  EXPECT_TRUE(passes(Probe::liveness, loading));
  EXPECT_FALSE(passes(Probe::startup, loading));
  const std::vector<std::string> excluded{"membership"};
  EXPECT_FALSE(run_probe(Probe::readiness, loading, excluded, false).has_passed);
  EXPECT_FALSE(run_probe(Probe::readiness, {.stage = Stage::running, .has_leader = true}, excluded, false).has_passed);
}

TEST(Probes, a_removed_server_fails_only_the_membership_check) {
  const Vitals removed{.stage = Stage::running, .has_started = true, .is_removed = true, .degradation = "drained"};
  EXPECT_THAT(run_probe(Probe::readiness, removed, {}, false).text, HasSubstr("[-]membership failed: removed"));
  const std::vector<std::string> excluded{"membership"};
  EXPECT_TRUE(run_probe(Probe::readiness, removed, excluded, false).has_passed);
}

TEST(Probes, a_stalled_loop_is_unready_long_before_it_is_dead) {
  Vitals vitals{.stage = Stage::running, .has_started = true, .is_caught_up = true, .has_leader = true};
  EXPECT_EQ(run_probe(Probe::readiness, vitals, {}, false).text, "ok\n");
  vitals.stalled_ms = stall_until_unready_ms + 1;
  EXPECT_THAT(run_probe(Probe::readiness, vitals, {}, false).text, HasSubstr("[-]event-loop failed: stalled for 5 s"));
  EXPECT_TRUE(passes(Probe::liveness, vitals));
  vitals.stalled_ms = stall_until_dead_ms + 1;
  EXPECT_FALSE(passes(Probe::liveness, vitals));
}

TEST(Prometheus, quantiles_forget_what_is_ten_minutes_old_and_counts_do_not) {
  Metrics metrics;
  PrometheusExporter exporter;
  const auto scrape = [&](std::int64_t steps) {
    Snapshot snapshot;
    snapshot.metrics = std::make_unique<Metrics>(metrics);
    const std::vector<std::string> wanted{"fsynctime", "quorate_fsync_duration_seconds_bucket"};
    return exporter.scrape(snapshot, {}, wanted, after_ms(MonoTime{}, steps * PrometheusExporter::window_step_ms));
  };
  metrics.log.flush_us.record(8000);
  metrics.log.flush_us.record(8000);
  EXPECT_THAT(scrape(0), HasSubstr("fsynctime{quantile=\"0.5\"} 8\nfsynctime_count 2\nfsynctime_sum 16\n"));
  EXPECT_THAT(scrape(1), HasSubstr("{quantile=\"0.5\"} 8\n"));
  metrics.log.flush_us.record(20);
  EXPECT_THAT(scrape(2), HasSubstr("{quantile=\"0.5\"} 0.02\nfsynctime_count 3\n"));
  EXPECT_THAT(scrape(3), HasSubstr("{quantile=\"0.5\"} NaN\nfsynctime_count 3\n"));
  EXPECT_THAT(scrape(3), HasSubstr("{le=\"0.005\"} 1\nquorate_fsync_duration_seconds_bucket{le=\"0.01\"} 3\n"));
  EXPECT_THAT(scrape(3), ::testing::Not(HasSubstr("znode_count")));
}

}  // namespace
}  // namespace quorate::admin
