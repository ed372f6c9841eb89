// The seal and the logs, on real files. test/live_migration.py has real processes too.

#include "migrate/io/zookeeper_host.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>

#include "migrate/compression.hpp"
#include "migrate/source.hpp"
#include "migrate/testing/zookeeper_bytes.hpp"

namespace quorate::migrate {
namespace {

using ::testing::HasSubstr;
using LogMatch = VoterHost::LogMatch;

class SealersMachine : public ::testing::Test {
 protected:
  static std::string make_home() {
    std::string pattern = (std::filesystem::temp_directory_path() / "quorate-XXXXXX").string();
    return ::mkdtemp(pattern.data());
  }
  static std::string record(const std::string& transaction) {
    return jlong(adler(transaction)) + jtext(transaction) + "B";
  }
  static std::string records(std::int64_t first, std::int64_t last) {
    return first > last ? "" : record(numbered_create(first)) + records(first + 1, last);
  }

  void SetUp() override {
    std::filesystem::create_directory(home_ + "/version-2");
    write("acceptedEpoch", "7");
    write("currentEpoch", "6");
  }
  void TearDown() override { std::filesystem::remove_all(home_); }

  void write(const std::string& name, const std::string& bytes) {
    std::ofstream(home_ + "/version-2/" + name) << bytes;
  }
  void write_log(const std::string& name, const std::string& contents) {
    write(name, "ZKLG" + jint(2) + jlong(0) + contents + std::string(8192, '\0'));
  }
  std::string accepted_epoch() { return read_whole(home_ + "/version-2/acceptedEpoch", 1000).value_or("missing"); }

  const std::string home_ = make_home();
  ZooKeeperHost host_{{.server = 1,
                       .data_directory = home_,
                       .log_directory = home_,
                       .start_command = {},
                       .read_ensemble = {},
                       .say = [](const std::string& /*line*/) {}}};
};

TEST_F(SealersMachine, keeps_the_epoch_through_a_seal) {  // M-303
  ASSERT_TRUE(host_.seal({.cluster_id = "c1", .attempt = 3}));
  ASSERT_TRUE(host_.seal({.cluster_id = "c1", .attempt = 3}));
  EXPECT_THAT(accepted_epoch(), HasSubstr("must not start"));
  EXPECT_EQ(host_.read_seal()->seal.value_or(Seal{}).attempt, 3U);
  EXPECT_EQ(host_.read_remains(0)->accepted_epoch, 7U);
  ASSERT_TRUE(host_.unseal() && host_.unseal());
  EXPECT_EQ(accepted_epoch(), "7");
  EXPECT_TRUE(host_.read_seal()->has_trace);
  ASSERT_TRUE(host_.forget_seal());
  EXPECT_FALSE(host_.read_seal()->has_trace);
}

TEST_F(SealersMachine, leaves_an_epoch_that_has_overwritten_the_seal) {  // M-304
  ASSERT_TRUE(host_.seal({.cluster_id = "c1", .attempt = 3}));
  write("acceptedEpoch", "8");
  EXPECT_FALSE(host_.read_seal()->is_sealed);
  ASSERT_TRUE(host_.unseal());
  EXPECT_EQ(accepted_epoch(), "8");
}

TEST_F(SealersMachine, stays_sealed_under_a_restarted_sealer_until_the_abort) {  // M-307
  using enum wire::MigrationPhase;
  ASSERT_TRUE(host_.seal({.cluster_id = "c1", .attempt = 3}));
  const auto is_sealed_after = [this](const SealerOrder& order) {
    Sealer sealer(host_, 1, 99);
    sealer.receive(order);
    (void)sealer.step();
    return host_.read_seal()->is_sealed;
  };
  EXPECT_TRUE(is_sealed_after({.cluster_id = "c1", .phase = switching, .attempt = 3}));
  EXPECT_TRUE(is_sealed_after({.cluster_id = "c1", .phase = following, .attempt = 2}));  // From a deposed leader.
  EXPECT_TRUE(is_sealed_after({.cluster_id = "c2", .phase = following, .attempt = 3}));
  EXPECT_FALSE(is_sealed_after({.cluster_id = "c1", .phase = following, .attempt = 3}));
}

TEST_F(SealersMachine, recognizes_the_log_of_the_same_ensemble) {  // M-301
  write_log("log.1", records(1, 3));
  EXPECT_EQ(host_.follow_log({.zxid = 2, .time = 1002}), LogMatch::same);
  EXPECT_EQ(host_.follow_log({.zxid = 3, .time = 5}), LogMatch::differs);
  EXPECT_EQ(host_.follow_log({.zxid = 4, .time = 1004}), LogMatch::unknown);
  write_log("log.4", records(4, 4));
  EXPECT_EQ(host_.follow_log({.zxid = 9, .time = 1009}), LogMatch::same);
}

TEST_F(SealersMachine, reads_the_tail_across_files_up_to_a_torn_write) {  // M-304
  const std::string large = bare_transaction(4, 5, jtext("/n1") + jtext(std::string(600'000, 'x')) + jint(1));
  write_log("log.1", records(1, 3));
  ASSERT_EQ(host_.follow_log({.zxid = 2, .time = 1002}), LogMatch::same);
  write_log("log.4", record(large) + records(5, 5) + records(6, 6).substr(0, 40));
  EXPECT_EQ(host_.read_remains(2)->tail, jtext(numbered_create(3)) + jtext(large) + jtext(numbered_create(5)));
}

TEST_F(SealersMachine, reports_damage_that_may_hide_a_write) {  // M-304
  std::string contents = records(1, 3);
  contents[contents.size() / 2] ^= 1;
  write_log("log.1", contents);
  const Result<Remains> remains = host_.read_remains(0);
  ASSERT_FALSE(remains);
  EXPECT_THAT(remains.error().message, HasSubstr("is damaged"));
}

}  // namespace
}  // namespace quorate::migrate
