#include "programs/cli/up/files.hpp"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <gtest/gtest.h>

namespace quorate::cli::up {
namespace {

TEST(Files, tell_how_many_servers_there_were) {
  std::array<char, 64> name{"/tmp/quorate-up-test-XXXXXX"};
  const std::string directory = ::mkdtemp(name.data());
  EXPECT_EQ(count_servers(directory), 0);  // Of whatever quorate serve may have left there.
  for (const int servers : {1, 3}) {
    const Wishes wishes{.directory = directory,
                        .servers = servers,
                        .peer_port = {},
                        .settings = {},
                        .first = find_first_server(directory)};
    const Result<Layout> layout = plan_layout(wishes, 0);
    ASSERT_TRUE(layout && write_files(*layout));
    EXPECT_EQ(count_servers(directory), servers);
  }
  std::filesystem::remove_all(directory + "/server2");  // It lost its disk, and the others will fill it.
  EXPECT_EQ(count_servers(directory), 3);
  std::filesystem::remove_all(directory + "/server3");
  EXPECT_EQ(count_servers(directory), 3);
  std::filesystem::remove_all(directory);
}

TEST(Files, a_new_cluster_gets_a_secret_and_an_old_one_stays_without) {
  std::array<char, 64> name{"/tmp/quorate-up-test-XXXXXX"};
  const std::string directory = ::mkdtemp(name.data());
  const std::string secret = directory + "/cluster-secret";
  const auto start = [&](bool provides, std::vector<std::string> settings = {}) {
    Layout layout =
        *plan_layout({.directory = directory, .servers = 3, .peer_port = {}, .settings = std::move(settings)}, 0);
    EXPECT_TRUE((!provides || provide_secret(layout, directory)) && write_files(layout));
    return config_text(layout, layout.servers[2]).contains("\nclusterSecretFile=" + secret + "\n");
  };
  EXPECT_TRUE(start(true));
  EXPECT_EQ(std::filesystem::status(secret).permissions() & std::filesystem::perms::others_all,
            std::filesystem::perms::none);
  std::filesystem::remove(secret);
  EXPECT_TRUE(start(true)) << "a lost secret is replaced";
  EXPECT_FALSE(start(true, {"sslQuorum=true"}));
  std::filesystem::remove(secret);
  EXPECT_FALSE(start(false));  // As an earlier release has left it.
  EXPECT_FALSE(start(true));
  std::filesystem::remove_all(directory);
}

TEST(Files, server_1_stays_where_it_is) {
  std::array<char, 64> name{"/tmp/quorate-up-test-XXXXXX"};
  const std::string directory = ::mkdtemp(name.data());
  for (const FirstServer first : {FirstServer::in_base, FirstServer::in_subdirectory}) {
    std::filesystem::remove_all(directory);
    EXPECT_EQ(find_first_server(directory), FirstServer::nowhere);
    const Result<Layout> layout =
        plan_layout({.directory = directory, .servers = 3, .peer_port = {}, .settings = {}, .first = first}, 0);
    ASSERT_TRUE(layout && write_files(*layout));
    EXPECT_EQ(layout->servers[0].directory, first == FirstServer::in_base ? directory : directory + "/server1");
    EXPECT_EQ(find_first_server(directory), first);
    EXPECT_EQ(count_servers(directory), 3);
  }
  std::filesystem::remove_all(directory + "/server1");
  std::filesystem::remove_all(directory + "/server3");
  EXPECT_EQ(count_servers(directory), 3);
  std::filesystem::remove_all(directory);
}

TEST(Files, that_a_full_disk_has_left_empty_are_written_anew) {
  std::array<char, 64> name{"/tmp/quorate-up-test-XXXXXX"};
  const std::string directory = ::mkdtemp(name.data());
  const Result<Layout> layout = plan_layout({.directory = directory, .servers = 1, .peer_port = {}, .settings = {}}, 0);
  ASSERT_TRUE(layout && write_files(*layout));
  for (const char* file : {"/myid", "/zoo.cfg"}) {
    std::filesystem::resize_file(directory + file, 0);
  }
  EXPECT_TRUE(write_files(*layout));
  EXPECT_GT(std::filesystem::file_size(directory + "/myid"), 0U);
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace quorate::cli::up
