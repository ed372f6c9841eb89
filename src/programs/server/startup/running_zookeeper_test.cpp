#include "programs/server/startup/running_zookeeper.hpp"

#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace quorate::server {
namespace {

// ZooKeeper's files belong to this user, and the import runs as another one. A temporary directory stands for /proc.
class RunningZooKeeper : public ::testing::Test {
 protected:
  RunningZooKeeper() {
    EXPECT_NE(::mkdtemp(home.data()), nullptr);
    search = {.directories = {.data = home + "/data", .log = home + "/data"},
              .ports = {2181},
              .own_user = ::geteuid() + 1,
              .proc = home + "/proc"};
    put("/data/version-2/log.1", "");
    put("/copy/version-2/log.1", "");
  }
  ~RunningZooKeeper() override { std::filesystem::remove_all(home); }

  void put(const std::string& below_home, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(home + below_home).parent_path());
    std::ofstream(home + below_home) << text;
  }
  void run_zookeeper(const std::string& settings) const {
    put("/zoo.cfg", settings);
    put("/proc/77/cmdline",
        fmt::format("java{0}org.apache.zookeeper.server.quorum.QuorumPeerMain{0}{1}/zoo.cfg{0}", '\0', home));
  }
  void listen_as(std::uint32_t user) const {
    put("/proc/self/net/tcp6", fmt::format(" 0: 00:0885 00:0000 0A 0:0 00:0 0 {} 0 99\n", user));
  }

  std::string home = (std::filesystem::temp_directory_path() / "quorate-test-proc-XXXXXX").string();
  ZooKeeperSearch search;
};

TEST_F(RunningZooKeeper, its_process_is_found_by_either_directory) {
  EXPECT_EQ(find_running_zookeeper(search), "");
  run_zookeeper(fmt::format("dataDir={}/data/", home));
  EXPECT_THAT(find_running_zookeeper(search), ::testing::HasSubstr("as process 77"));
  run_zookeeper(fmt::format("dataDir={0}/copy\ndataLogDir={0}/data", home));
  EXPECT_THAT(find_running_zookeeper(search), ::testing::HasSubstr("as process 77"));
}

TEST_F(RunningZooKeeper, a_hidden_one_is_found_by_the_user_of_its_port) {
  listen_as(::geteuid() + 2);
  EXPECT_EQ(find_running_zookeeper(search), "");
  listen_as(::geteuid());
  EXPECT_THAT(find_running_zookeeper(search), ::testing::HasSubstr("listens on port 2181"));
}

TEST_F(RunningZooKeeper, a_copy_can_be_imported_beside_it) {
  listen_as(::geteuid());
  run_zookeeper(fmt::format("dataDir={}/copy", home));
  EXPECT_EQ(find_running_zookeeper(search), "");
}

}  // namespace
}  // namespace quorate::server
