//

#include "replicated_log/host/disk/member_levels_file.hpp"

#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "replicated_log/storage/testing/opaque_format.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "simulation/sim/kernel/disk.hpp"

namespace quorate::sim {
namespace {

class HostRulesForLevels : public ::testing::Test {
 protected:
  static constexpr const char* path = "data/member-levels";

  // Opens the directory as a start whose counter is `start`.
  storage::DataDirectory begin(std::uint64_t start, std::uint64_t incarnation = 5) {
    auto opened = storage::DataDirectory::open(storage::testing::opaque_format, disk_, {.data = "data", .log = "data"},
                                               {.node = NodeId{1}, .incarnation_high = incarnation});
    EXPECT_TRUE(opened && opened->begin_start(start - 1));
    return std::move(opened).value();
  }

  Disk disk_;
  const std::vector<node::ReportedLevel> reports_{
      {.server = NodeId{2}, .incarnation = {.high = 6, .low = 7}, .level = 13},
      {.server = NodeId{3}, .incarnation = {.high = 8, .low = 9}, .level = 11, .pin = 11, .birth = 4}};
};

TEST_F(HostRulesForLevels, the_sample_of_version_1_is_read_and_a_damaged_one_is_not) {
  using namespace std::string_literals;
  const std::string sample =
      "QML1\060\054\316\300\262\007\011\270"
      "\5\0\0\0\0\0\0\0\12\0\0\0\0\0\0\0"
      "\2\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0\15\0\0\0\0\0\0\0\0\0"
      "\3\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0\11\0\0\0\0\0\0\0\13\13\4\0\0\0\0\0\0\0"s;
  const storage::DataDirectory directory = begin(10);
  EXPECT_TRUE(host::renew_member_levels(directory, 0).empty());
  ASSERT_TRUE(storage::write_whole_file(disk_, "data", "member-levels", sample));
  EXPECT_EQ(host::renew_member_levels(directory, 10), reports_);
  EXPECT_EQ(disk_.contents(path), sample);
  for (std::size_t offset = 0; offset < sample.size(); ++offset) {
    disk_.corrupt(path, offset, 1);
    EXPECT_TRUE(host::renew_member_levels(directory, 10).empty()) << offset;
    disk_.corrupt(path, offset, 1);
  }
}

TEST_F(HostRulesForLevels, reports_outlast_restarts_but_not_a_run_of_an_older_release) {
  ASSERT_TRUE(host::write_member_levels(begin(10), reports_));
  EXPECT_EQ(host::renew_member_levels(begin(20), 10), reports_);
  EXPECT_EQ(host::renew_member_levels(begin(30), 10), reports_) << "start 20 did not open the log";
  EXPECT_EQ(host::renew_member_levels(begin(40), 30), reports_);
  EXPECT_TRUE(host::renew_member_levels(begin(60), 50).empty()) << "start 50 did not keep the file";
}

TEST_F(HostRulesForLevels, the_file_of_another_incarnation_is_not_read) {
  ASSERT_TRUE(host::write_member_levels(begin(10), reports_));
  ASSERT_TRUE(disk_.remove("data/identity"));
  EXPECT_TRUE(host::renew_member_levels(begin(1, 6), 0).empty());
}

TEST_F(HostRulesForLevels, a_full_disk_leaves_no_outdated_reports) {
  const storage::DataDirectory directory = begin(10);
  ASSERT_TRUE(host::write_member_levels(directory, reports_));
  disk_.set_capacity(disk_.used_bytes());
  EXPECT_FALSE(host::write_member_levels(directory, std::span(reports_).first(1)));
  EXPECT_EQ(disk_.count(path), 0U);
}

}  // namespace
}  // namespace quorate::sim
