#include "programs/server/config/admin_config.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <string>

#include "programs/server/config/config.hpp"

namespace quorate::server {
namespace {

// Describes each configured port as "host:port", with the suffixes "+commands", "+tls" or "+both". Returns "error" for
// an invalid configuration.
std::string http_ports_of(const std::string& lines) {
  const ConfigReading reading = read_config(
      {.file_name = "zoo.cfg", .file_text = "dataDir=/d\nclientPort=2181\n" + lines, .flags = {}, .read_file = {}});
  std::string text;
  for (const HttpPortConfig& port : reading.config.admin.ports) {
    using enum HttpPortConfig::Security;
    text +=
        fmt::format("{}{}:{}{}{}", text.empty() ? "" : " ", port.host, port.port, port.has_commands ? "+commands" : "",
                    port.security == plaintext ? "" : (port.security == tls ? "+tls" : "+both"));
  }
  return reading.is_usable() ? text : "error";
}

TEST(AdminConfig, the_admin_port_is_on_loopback_unless_it_is_told_otherwise) {
  EXPECT_EQ(http_ports_of(""), "127.0.0.1:8080+commands");
  EXPECT_EQ(http_ports_of("admin.serverAddress=\n"), "127.0.0.1:8080+commands");
  EXPECT_EQ(http_ports_of("admin.serverAddress=0.0.0.0\nadmin.serverPort=9\n"), ":9+commands");
  EXPECT_EQ(http_ports_of("admin.enableServer=false\nadmin.forceHttps=true\n"), "");
}

TEST(AdminConfig, a_published_admin_port_is_told_that_reads_need_a_login) {  // W-701
  const auto is_told = [](const std::string& lines) {
    const ConfigReading reading = read_config(
        {.file_name = "zoo.cfg", .file_text = "dataDir=/d\nclientPort=2181\n" + lines, .flags = {}, .read_file = {}});
    return std::ranges::any_of(reading.findings,
                               [](const Finding& each) { return each.text.contains("need a login"); });
  };
  EXPECT_TRUE(is_told("admin.serverAddress=0.0.0.0\n"));
  EXPECT_TRUE(is_told("admin.serverAddress=zk1\n"));
  EXPECT_FALSE(is_told(""));
  EXPECT_FALSE(is_told("admin.serverAddress=::1\n"));
  EXPECT_FALSE(is_told("admin.serverAddress=0.0.0.0\nadmin.enableServer=false\n"));
  EXPECT_FALSE(is_told("admin.serverAddress=0.0.0.0\nadmin.anonymousReads=true\n"));
}

TEST(AdminConfig, the_metrics_port_opens_for_the_provider_or_its_port) {
  const std::string off = "admin.enableServer=false\n";
  const std::string provider = "metricsProvider.className=org.apache.zookeeper.metrics.";
  EXPECT_EQ(http_ports_of(off + provider + "prometheus.PrometheusMetricsProvider\n"), ":7000");
  EXPECT_EQ(http_ports_of(off + "metricsProvider.httpPort=7\nmetricsProvider.httpHost=::1\n"), "::1:7");
  EXPECT_EQ(http_ports_of(off + provider + "Other\nmetricsProvider.httpPort=7\n"), "");
}

TEST(AdminConfig, a_key_that_asks_for_protection_is_honoured_or_stops_the_start) {
  const std::string store = "ssl.quorum.keyStore.location=/k.pem\n";
  EXPECT_EQ(http_ports_of("admin.forceHttps=true\n"), "error");
  EXPECT_EQ(http_ports_of("admin.needClientAuth=true\n"), "error");
  EXPECT_EQ(http_ports_of("metricsProvider.httpsPort=7\n"), "error");
  EXPECT_EQ(http_ports_of("admin.portUnification=true\n"), "127.0.0.1:8080+commands");
  EXPECT_EQ(http_ports_of(store + "admin.portUnification=true\n"), "127.0.0.1:8080+commands+both");
  EXPECT_EQ(http_ports_of(store + "admin.portUnification=true\nadmin.forceHttps=true\nmetricsProvider.httpsPort=7\n"),
            "127.0.0.1:8080+commands+tls :7+tls");
}

}  // namespace
}  // namespace quorate::server
