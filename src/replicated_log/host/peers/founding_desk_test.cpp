// What a data directory's past means for the founding of a cluster.

#include "replicated_log/host/startup/founding_desk.hpp"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <string>

#include "replicated_log/storage/posix_disk.hpp"
#include "replicated_log/storage/testing/opaque_format.hpp"

namespace quorate::host {
namespace {

// Whether a server that is told to found does so, though none of the others answers.
bool founds_alone(const std::string& directory) {
  storage::PosixDisk disk;
  auto opened =
      storage::DataDirectory::open(storage::testing::opaque_format, disk, {.data = directory, .log = directory},
                                   {.node = NodeId{1}, .incarnation_high = 5, .incarnation_low = 6});
  EXPECT_TRUE(opened && opened->begin_start(0));
  PeerOptions config{.random = [] { return 7; }};
  config.node = NodeId{1};
  config.cluster.is_told_to_found = true;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    config.cluster.servers.push_back(formats::ServerLine{.id = id, .addresses = {{"host", 1, 2}}});
  }
  FoundingDesk desk(config, *opened, {});
  for (std::int64_t ms = 0; ms < 30'000; ms += 100) {
    EXPECT_TRUE(desk.turn(after_ms(MonoTime{1}, ms)));
  }
  return desk.cluster() != nullptr;
}

TEST(founding_desk, who_has_set_data_aside_founds_nothing) {
  std::array<char, 64> name{"/tmp/quorate-founding-test-XXXXXX"};
  const std::string directory = ::mkdtemp(name.data());
  EXPECT_TRUE(founds_alone(directory + "/new"));
  std::filesystem::create_directories(directory + "/old/damaged");
  std::ofstream(directory + "/old/damaged/identity") << "whose cluster may still be there";
  EXPECT_FALSE(founds_alone(directory + "/old"));
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace quorate::host
