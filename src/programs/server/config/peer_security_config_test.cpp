#include "programs/server/config/peer_security_config.hpp"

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

TEST(ClusterSecrets, are_lines_of_text_or_a_whole_binary_file) {
  EXPECT_THAT(*parse_cluster_secrets("\xEF\xBB\xBF# f\xC3\xBCr 2027\r\n 0123456789abcdef \r\n\nfedcba9876543210"),
              ElementsAre("0123456789abcdef", "fedcba9876543210"));
  for (const char* binary : {"\x01\n23456789abcdef\n", "\xFF\n23456789abcdef\n"}) {
    EXPECT_THAT(*parse_cluster_secrets(binary), ElementsAre(binary));
  }
  const std::string line = "0123456789abcdef\n";
  const std::string five_lines = line + line + line + line + line;
  for (const std::string& bad : {std::string(), std::string("\n# only a long comment\n"), line + "short",
                                 "-----BEGIN PRIVATE KEY-----\n" + line, five_lines, std::string(20'000, 'x')}) {
    EXPECT_FALSE(parse_cluster_secrets(bad)) << bad.substr(0, 40);
  }
}

std::string as_wide_text(std::string_view ascii, std::size_t width = 2, bool is_big_endian = false) {
  std::string wide;
  for (const char c : ascii) {
    wide += is_big_endian ? std::string(width - 1, '\0') + c : c + std::string(width - 1, '\0');
  }
  return wide;
}

TEST(ClusterSecrets, are_the_same_in_every_encoding_and_keep_the_secret_of_earlier_releases) {
  const std::string text = "# new\r\n0123456789abcdef\r\n";
  for (const std::string& file :
       {"\xFF\xFE" + as_wide_text(text), as_wide_text(text), "\xFE\xFF" + as_wide_text(text, 2, true),
        as_wide_text(text, 2, true), "# f\xFCr 2027\r\n" + text}) {
    EXPECT_THAT(parse_cluster_secrets(file).value(), ElementsAre("0123456789abcdef", file));
  }
  const std::string mark = "\xEF\xBB\xBF";
  EXPECT_THAT(parse_cluster_secrets(text + mark + "# a comment that is long\n" + mark + "fedcba9876543210").value(),
              ElementsAre("0123456789abcdef", "fedcba9876543210", mark + "fedcba9876543210"));
}

TEST(ClusterSecrets, wide_text_that_cannot_be_used_is_named) {
  const std::string line = "0123456789abcdef\n";
  for (const std::string& file : {"\xFF\xFE" + as_wide_text("hunter2-short\n"), "\xFF\xFE" + as_wide_text(line) + line,
                                  line + as_wide_text(line)}) {
    EXPECT_THAT(parse_cluster_secrets(file).error().message, HasSubstr("UTF-16"));
  }
  EXPECT_THAT(parse_cluster_secrets(as_wide_text(line, 4)).error().message, HasSubstr("UTF-32"));
}

TEST(ClusterSecrets, random_bytes_that_begin_as_utf16_stay_one_secret) {
  using namespace std::string_literals;
  const std::string rest = "\x9C\x41\xD3\xD8\x7E\x11\xA4\x5B\xE0\x0A\x33\xC7\x8F\x62\x19\xB5";
  for (const std::string& start : {"a\0"s, "\0a"s, "\xFF\xFE"s, "\xFF\xFE\0\0"s}) {
    EXPECT_THAT(parse_cluster_secrets(start + rest).value(), ElementsAre(start + rest));
  }
}

TEST(ClusterSecrets, text_without_a_secret_is_refused_in_every_encoding) {  // S-306
  using namespace std::string_literals;
  const std::string comment = "# Geheimnis f\xFCr den Cluster";
  const std::string cyrillic = "\xD1\xE5\xEA\xF0\xE5\xF2 \xEA\xEB\xE0\xF1\xF2\xE5\xF0\xE0";
  const std::string chinese = "\xC6\x96\xA4\x7F\xC6\x5B\xA5\x94\xC6\x96\xA4\x7F\xC6\x5B\xA5\x94";  // UTF-16
  const std::vector<std::pair<std::string, std::string>> cases = {
      {comment, "holds no secret"},
      {"\r\n  " + comment + "\r\n\r\n#0123456789abcdef\r\n", "holds no secret"},
      {"\xEF\xBB\xBF" + comment + "\n", "holds no secret"},
      {"# " + cyrillic, "holds no secret"},
      {"# f\xFCr sp\xE4ter erg\xE4nzen\0\n"s, "holds no secret"},
      {"#" + cyrillic + "\n", "holds no secret"},
      {"##\t" + cyrillic, "holds no secret"},
      {"# " + cyrillic + "\r\n\x1A", "holds no secret"},
      {"\xFF\xFE\r\0\n\0#\0"s + chinese, "holds no secret"},
      {"ge\xE4ndert\nbitte \xE4ndern\n", "line 1 is shorter"},
      {"\xE4ndern            \n\n", "line 1 is shorter"},
      {"# the secret of the cluster\f\n", "holds no secret"},
      {"# the secret of the cluster\r\n\x1A", "holds no secret"},
      {"\xFF\xFE#\0"s + chinese, "holds no secret"},
      {"\xFF\xFE\0\0#\0\0\0\xC6\x96\0\0\xA4\x7F\0\0"s, "UTF-32"},
      {comment + "\nchangeme\n", "line 2 is shorter"},
      {"# the secret\ngeh\xE9im\n", "line 2 is shorter"},
      {"friendlyName: M\xFCller GmbH\n-----BEGIN CERTIFICATE-----\n0123456789abcdef\n", "PEM"},
      {std::string(45, '\0'), "only zero bytes"}};
  for (const auto& [file, expected] : cases) {
    const auto secrets = parse_cluster_secrets(file);
    ASSERT_FALSE(secrets) << file;
    EXPECT_THAT(secrets.error().message, HasSubstr(expected)) << file;
  }
}

TEST(ClusterSecrets, latin1_text_with_a_secret_keeps_the_reading_of_earlier_releases) {  // S-306
  const std::string phrase = "ein Geheimnis f\xFCr alle\r\n";
  EXPECT_THAT(parse_cluster_secrets(phrase).value(), ElementsAre("ein Geheimnis f\xC3\xBCr alle", phrase));
  const std::string with_short_line = "# f\xFCr 2027\n0123456789abcdef\nshort\n";
  EXPECT_THAT(parse_cluster_secrets(with_short_line).value(), ElementsAre(with_short_line));
}

TEST(ClusterSecrets, random_bytes_that_begin_as_a_comment_stay_a_secret) {  // S-306
  Prng prng(1);
  for (int round = 0; round < 500; ++round) {
    std::string file = "#";
    while (file.size() < 32) {
      file.push_back(static_cast<char>(prng.below(256)));
    }
    EXPECT_THAT(parse_cluster_secrets(file).value(), ElementsAre(file));
  }
}

TEST(PeerSecurityConfig, a_client_address_may_be_spelled_in_two_ways) {  // R-808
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
