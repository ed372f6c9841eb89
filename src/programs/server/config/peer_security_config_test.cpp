#include "programs/server/config/peer_security_config.hpp"

#include <algorithm>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "programs/server/config/config.hpp"
#include "support/base/prng.hpp"

namespace quorate::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

Result<std::string> peer_security_file(const std::string& path) {
  const std::string learner = "QuorumLearner { DigestLoginModule required username=\"a\" password=\"hunter2\"; };";
  const std::string server = "QuorumServer { DigestLoginModule required user_a=\"hunter2\"; };";
  const std::map<std::string, std::string> files = {
      {"/d/myid", "1"},
      {"secret", "0123456789abcdef\n"},
      {"short", "hunter2\n"},
      {"digest", server + learner},
      {"no-learner", server},
      {"no-users", "QuorumServer { DigestLoginModule required; };" + learner},
      {"no-password", server + "QuorumLearner { DigestLoginModule required username=\"a\"; };"},
      {"kerberos",
       "QuorumServer { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true; };" + learner}};
  const auto found = files.find(path);
  return found != files.end() ? Result<std::string>(found->second) : failure(ErrorCode::not_found, "cannot be read");
}

ConfigReading read_member(const std::string& lines, const std::string& servers = "server.1=a:1:2\nserver.2=b:1:2\n") {
  return read_config({.file_name = "zoo.cfg",
                      .file_text = "dataDir=/d\nclientPort=2181\n" + servers + lines,
                      .flags = {},
                      .read_file = peer_security_file});
}

TEST(ClusterSecrets, are_lines_of_text) {
  EXPECT_THAT(*parse_cluster_secrets("\xEF\xBB\xBF# f\xC3\xBCr 2027\r\n 0123456789abcdef \r\n\nfedcba9876543210"),
              ElementsAre("0123456789abcdef", "fedcba9876543210"));
  const std::string line = "0123456789abcdef\n";
  const std::string five_lines = line + line + line + line + line;
  for (const std::string& bad : {std::string(), std::string("\n# only a long comment\n"), line + "short",
                                 "-----BEGIN PRIVATE KEY-----\n" + line, five_lines, std::string(20'000, 'x')}) {
    EXPECT_FALSE(parse_cluster_secrets(bad)) << bad.substr(0, 40);
  }
}

std::string as_wide_text(std::string_view ascii) {
  std::string wide;
  for (const char c : ascii) {
    wide.append({c, '\0'});
  }
  return wide;
}

TEST(ClusterSecrets, are_the_same_with_any_byte_order_mark) {
  const std::string text = "# new\r\n0123456789abcdef\r\n";
  const std::string mark = "\xEF\xBB\xBF";
  EXPECT_THAT(parse_cluster_secrets("\xFF\xFE" + as_wide_text(text)).value(), ElementsAre("0123456789abcdef"));
  EXPECT_THAT(parse_cluster_secrets(text + mark + "# a comment that is long\n" + mark + "fedcba9876543210").value(),
              ElementsAre("0123456789abcdef", "fedcba9876543210"));
  EXPECT_THAT(parse_cluster_secrets(mark + mark + "0123456789abcdef").value(), ElementsAre(mark + "0123456789abcdef"));
  EXPECT_THAT(parse_cluster_secrets("\xFF\xFE" + as_wide_text("# only a long comment\n")).error().message,
              HasSubstr("holds no secret"));
}

TEST(ClusterSecrets, a_file_that_is_not_text_never_becomes_a_key) {  // S-306
  const std::string line = "0123456789abcdef\n";
  std::vector<std::string> files{"# Geheimnis f\xFCr den Cluster",
                                 "ein Geheimnis f\xFCr alle\r\n",
                                 "\x01\n" + line,
                                 line + "\x1A",
                                 as_wide_text(line),
                                 line + as_wide_text(line),
                                 "\xFF\xFE" + as_wide_text(line) + line,
                                 std::string(45, '\0'),
                                 "\xFF\xFE" + as_wide_text("\n") + "0123456789abcdefghijklm="};
  Prng prng(1);
  for (int round = 0; round < 500; ++round) {
    std::ranges::generate(files.emplace_back(32, '\0'), [&prng] { return static_cast<char>(prng.below(256)); });
  }
  for (const std::string& file : files) {
    const auto secrets = parse_cluster_secrets(file);
    ASSERT_FALSE(secrets) << file;
    EXPECT_THAT(secrets.error().message, HasSubstr("the same new file on every server")) << file;
  }
}

TEST(PeerSecurityConfig, a_client_address_may_be_spelled_in_two_ways) {
  const auto is_usable = [](const std::string& in_line, const std::string& address) {
    return read_member("clientPortAddress=" + address, "server.1=a:1:2;" + in_line + ":2181\nserver.2=b:1:2\n")
        .is_usable();
  };
  EXPECT_TRUE(is_usable("[::1]", "0:0:0:0:0:0:0:1"));
  EXPECT_TRUE(is_usable("zk1", "ZK1.example.com"));
  EXPECT_FALSE(is_usable("zk1", "zk10.example.com"));
  EXPECT_FALSE(is_usable("[::1]", "::2"));
}

TEST(PeerSecurityConfig, protection_that_cannot_be_honoured_stops_the_start) {
  const std::string sasl = "quorum.auth.enableSasl=true\n";
  const std::string jaas = sasl + "java.security.auth.login.config=";
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"clusterSecretFile=hunter2", "clusterSecretFile names cannot be read"},
      {"clusterSecretFile=", "clusterSecretFile is empty"},
      {"clusterSecretFile=short", "line 1 is shorter than 16 bytes"},
      {"clusterSecretFile=secret\nsslQuorum=true", "exclude each other"},
      {"sslQuorum=true", "ssl.quorum.keyStore.location"},
      {"quorum.auth.serverRequireSasl=true", "needs quorum.auth.enableSasl=true"},
      {"quorum.auth.learnerRequireSasl=true", "needs quorum.auth.enableSasl=true"},
      {jaas + "digest\nquorum.auth.serverRequireSasl=true", "needs quorum.auth.learnerRequireSasl=true"},
      {sasl, "needs a JAAS file"},
      {jaas + "no-learner", "QuorumLearner is missing"},
      {jaas + "no-users", "QuorumServer has no option"},
      {jaas + "no-password", "needs the options username and password"},
      {jaas + "kerberos", "must both use Kerberos"},
      {jaas + "digest\nquorum.auth.server.saslLoginContext=Other", "Other is missing"}};
  for (const auto& [lines, expected] : cases) {
    const ConfigReading reading = read_member(lines);
    std::string text;
    for (const Finding& finding : reading.findings) {
      text += describe(finding) + "\n";
    }
    EXPECT_FALSE(reading.is_usable()) << lines;
    EXPECT_THAT(text, HasSubstr(expected));
    EXPECT_THAT(text, Not(HasSubstr("hunter2")));
  }
}

TEST(PeerSecurityConfig, plaintext_needs_port_unification) {
  EXPECT_FALSE(read_member("clusterSecretFile=secret").config.peer_security_config->allows_plaintext);
  EXPECT_TRUE(
      read_member("clusterSecretFile=secret\nportUnification=true").config.peer_security_config->allows_plaintext);
}

TEST(PeerSecurityConfig, what_protects_nothing_still_starts) {
  for (const ConfigReading& reading : {read_member("portUnification=true"), read_member("quorum.auth.enableSasl=false"),
                                       read_member("sslQuorum=true\nquorum.auth.serverRequireSasl=true", "")}) {
    EXPECT_TRUE(reading.is_usable());
    EXPECT_EQ(reading.config.peer_security_config, nullptr);
  }
}

}  // namespace
}  // namespace quorate::server
