#include "programs/cli/up/layout.hpp"

#include <gtest/gtest.h>

#include "programs/server/config/config.hpp"

namespace quorate::cli::up {
namespace {

Layout plan(const Wishes& wishes, int found = 0) {
  Result<Layout> layout = plan_layout(wishes, found);
  EXPECT_TRUE(layout.has_value()) << (layout ? "" : layout.error().message);
  return layout.value_or(Layout{});
}

TEST(Layout, three_servers_take_zookeepers_ports_and_sibling_directories) {
  const Layout layout = plan({.directory = "/data", .servers = {}, .peer_port = {}, .settings = {}});
  ASSERT_EQ(layout.servers.size(), 3U);
  EXPECT_EQ(layout.servers[0].directory, "/data/server1");
  EXPECT_EQ(layout.servers[2].directory, "/data/server3");
  EXPECT_EQ(layout.servers[2].client_port, 2183);
  EXPECT_EQ(layout.servers[2].peer_port, 2890);
  EXPECT_EQ(layout.servers[2].election_port, 3890);
  EXPECT_EQ(connection_string(layout), "127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183");
}

TEST(Layout, each_server_has_an_admin_port_that_nothing_else_uses) {
  Wishes wishes{.directory = "/data", .servers = {}, .peer_port = {}, .settings = {}};
  EXPECT_EQ(plan(wishes).servers[2].admin_port, 8082);
  wishes.peer_port = 8081;
  EXPECT_EQ(plan(wishes).servers[0].admin_port, 8084);
  wishes.client_port = 65000;
  EXPECT_EQ(plan(wishes).servers[0].admin_port, 59101);
  wishes.admin_port = 65002;
  EXPECT_FALSE(plan_layout(wishes, 0));
}

TEST(Layout, a_cluster_keeps_its_size) {
  const Wishes wishes{.directory = "/data", .servers = {}, .peer_port = {}, .settings = {}};
  EXPECT_EQ(plan(wishes, 5).servers.size(), 5U);
  EXPECT_EQ(plan(wishes, 2).servers.size(), 2U);
  EXPECT_EQ(plan(wishes, 1).servers.size(), 1U);
  Wishes more = wishes;
  more.servers = 5;
  EXPECT_EQ(plan(more, 3).servers.size(), 5U);
  more.servers = 1;
  EXPECT_FALSE(plan_layout(more, 3));  // One of three would wait for a majority for ever.
  EXPECT_EQ(plan(more, 0).servers.size(), 1U);
}

TEST(Layout, what_cannot_be_is_refused_with_the_option_that_changes_it) {
  const auto complaint = [](int servers, std::uint16_t client_port, std::optional<std::uint16_t> peer_port) {
    const Result<Layout> layout = plan_layout(
        {.directory = "/data", .servers = servers, .client_port = client_port, .peer_port = peer_port, .settings = {}},
        0);
    return layout ? std::string() : layout.error().message;
  };
  EXPECT_NE(complaint(0, 2181, {}).find("--servers"), std::string::npos);
  EXPECT_NE(complaint(10, 2181, {}).find("--servers"), std::string::npos);
  EXPECT_NE(complaint(3, 65000, {}).find("--client-port"), std::string::npos);
  EXPECT_NE(complaint(3, 2181, 2183).find("--peer-port"), std::string::npos);
  EXPECT_EQ(complaint(3, 2181, 2184), "");
}

TEST(Layout, each_configuration_is_one_that_the_server_takes_without_a_word) {
  const Layout layout = plan({.directory = "/data", .servers = 3, .peer_port = {}, .settings = {"snapCount=7000"}});
  const std::string text = config_text(layout, layout.servers[1]);
  EXPECT_TRUE(text.starts_with(config_mark));
  EXPECT_NE(text.find("\nserver.3=127.0.0.1:2890:3890;127.0.0.1:2183\n"), std::string::npos);
  const Layout largest = plan({.directory = "/data", .servers = servers_max, .peer_port = {}, .settings = {}});
  const server::ConfigReading many =
      server::read_config({.file_name = "zoo.cfg",
                           .file_text = config_text(largest, largest.servers[0]),
                           .flags = {},
                           .read_file = [](const std::string&) { return Result<std::string>("1"); }});
  EXPECT_TRUE(many.is_usable()) << "more than can vote";
  Layout alone = plan({.directory = "/data", .servers = 1, .peer_port = {}, .settings = {"snapCount=7000"}});
  alone.super_digest = "super:abc=";
  const server::ConfigReading reading = server::read_config(
      {.file_name = "zoo.cfg", .file_text = config_text(alone, alone.servers[0]), .flags = {}, .read_file = {}});
  EXPECT_TRUE(reading.is_usable());
  for (const server::Finding& finding : reading.findings) {
    EXPECT_EQ(finding.severity, server::Finding::Severity::note) << server::describe(finding);
  }
  EXPECT_EQ(reading.config.snapshot_entries, 7000U);
  EXPECT_EQ(reading.config.data_directory, "/data");
  EXPECT_EQ(reading.config.super_digest, "super:abc=");
}

}  // namespace
}  // namespace quorate::cli::up
