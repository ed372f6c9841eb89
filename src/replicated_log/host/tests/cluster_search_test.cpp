#include <array>
#include <cstdlib>
#include <filesystem>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "replicated_log/host/member/start_stages.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "replicated_log/storage/testing/opaque_format.hpp"

namespace quorate::host {
namespace {

// Server 2 may belong to a running cluster, beside which --found would start a second one.
TEST(ClusterSearch, bootstraps_nothing_while_a_listed_server_of_an_older_release_runs) {
  std::array<char, 64> name{"/tmp/quorate-search-test-XXXXXX"};
  const std::string path = ::mkdtemp(name.data());
  storage::PosixDisk disk;
  auto directory = storage::DataDirectory::open(storage::testing::opaque_format, disk, {.data = path, .log = path},
                                                {.node = NodeId{1}, .incarnation_high = 5, .incarnation_low = 6});
  ASSERT_TRUE(directory && directory->begin_start(0));
  PeerOptions options{.node = NodeId{1}, .random = [] { return 7; }};
  options.cluster.is_told_to_found = true;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    options.cluster.servers.push_back(formats::ServerLine{.id = id, .addresses = {{"host", 1, 2}}});
  }
  ClusterSearch search(options, *directory, {});
  MonoTime now{1};
  const auto has_cluster_within_a_minute = [&] {
    std::vector<paxos::FoundingEnvelope> outgoing;
    for (const MonoTime end = after_ms(now, 60'000); now < end; now = after_ms(now, 100)) {
      EXPECT_TRUE(search.turn({}, now, outgoing));
    }
    return search.cluster() != nullptr;
  };
  search.set_incompatible(NodeId{2});
  EXPECT_FALSE(has_cluster_within_a_minute());
  search.set_incompatible(NodeId{});
  EXPECT_TRUE(has_cluster_within_a_minute()) << "a server that is stopped is absent";
  std::filesystem::remove_all(path);
}

}  // namespace
}  // namespace quorate::host
