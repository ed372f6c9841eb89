#include "programs/server/process/disconnect_cause.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::server {
namespace {

std::string cause_of(const DisconnectCause::Facts& facts) {
  DisconnectCause cause("/var/lib/quorate", 100);
  cause.update(facts);
  return cause.describe();
}

TEST(disconnect_cause, names_one_cause_with_its_values) {
  EXPECT_EQ(cause_of({.is_removed = true, .silence_us = 9'000'000}), "this server was removed from the cluster");
  EXPECT_EQ(cause_of({.is_disk_full = true, .silence_us = 2'500'000}), "no contact with a leader for 2.5 s");
  EXPECT_EQ(cause_of({.is_leader = true, .silence_us = 900'000}), "no contact with a majority of the voters for 0.9 s");
  EXPECT_EQ(cause_of({.is_disk_full = true, .silence_us = 100'000, .flush_us = 5'200'000}),
            "the log's disk is full (dataLogDir=/var/lib/quorate)");
  EXPECT_EQ(cause_of({.silence_us = 2'000'000, .flush_us = 5'200'000}),
            "log flush has taken 5.2 s (dataLogDir=/var/lib/quorate)");
  EXPECT_EQ(cause_of({.applied = Index{7}, .received = Index{7}, .durable = Index{7}, .committed = Index{9}}),
            "replication lags: this server has received entries up to 7 of 9");
  EXPECT_EQ(cause_of({.applied = Index{7}, .received = Index{9}, .durable = Index{7}, .committed = Index{9}}),
            "the log's disk lags: entries are flushed up to 7 of 9 (dataLogDir=/var/lib/quorate)");
  EXPECT_EQ(cause_of({.applied = Index{7}, .received = Index{9}, .durable = Index{9}, .committed = Index{9}}),
            "applying lags: this server has applied entries up to 7 of 9");
  EXPECT_EQ(cause_of({}), "the leader did not confirm in time that this server is up to date");
}

}  // namespace
}  // namespace quorate::server
